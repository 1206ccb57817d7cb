/*
 * The tables of `muster`'s commands, and the helpers that several cmd_*.c share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_H
#define CMD_H

#include <stdio.h>

#include "cli.h"
#include "protocol/methods.h"

/* Each is at the end of the file that has its functions, and ends with an empty row. */
extern const struct cli_command access_commands[];
extern const struct cli_command affected_commands[];
extern const struct cli_command alert_commands[];
extern const struct cli_command delivery_commands[];
extern const struct cli_command api_token_commands[];
extern const struct cli_command appliance_commands[];
extern const struct cli_command archive_commands[];
extern const struct cli_command audit_commands[];
extern const struct cli_command backup_commands[];
extern const struct cli_command backup_copy_commands[];
extern const struct cli_command backup_list_commands[];
extern const struct cli_command backup_save_commands[];
extern const struct cli_command blocklist_commands[];
extern const struct cli_command case_left_commands[];
extern const struct cli_command case_progress_commands[];
extern const struct cli_command removal_commands[];
extern const struct cli_command case_report_commands[];
extern const struct cli_command casebook_commands[];
extern const struct cli_command certificate_commands[];
extern const struct cli_command cloud_commands[];
extern const struct cli_command cloudserviceconfig_commands[];
extern const struct cli_command cluster_commands[];
extern const struct cli_command completion_commands[];
extern const struct cli_command contain_commands[];
extern const struct cli_command credentials_commands[];
extern const struct cli_command describe_commands[];
extern const struct cli_command digest_commands[];
extern const struct cli_command directory_commands[];
extern const struct cli_command doctor_commands[];
extern const struct cli_command domain_commands[];
extern const struct cli_command entry_commands[];
extern const struct cli_command export_commands[];
extern const struct cli_command follow_commands[];
extern const struct cli_command gap_commands[];
extern const struct cli_command import_commands[];
extern const struct cli_command indicator_commands[];
extern const struct cli_command join_commands[];
extern const struct cli_command key_commands[];
extern const struct cli_command members_commands[];
extern const struct cli_command m365_commands[];
extern const struct cli_command mailbox_commands[];
extern const struct cli_command node_commands[];
extern const struct cli_command node_report_commands[];
extern const struct cli_command notify_commands[];
extern const struct cli_command pivot_commands[];
extern const struct cli_command quarantine_commands[];
extern const struct cli_command records_commands[];
extern const struct cli_command recover_commands[];
extern const struct cli_command recovery_key_commands[];
extern const struct cli_command registration_commands[];
extern const struct cli_command report_commands[];
extern const struct cli_command resume_commands[];
extern const struct cli_command retention_commands[];
extern const struct cli_command saved_commands[];
extern const struct cli_command settings_commands[];
extern const struct cli_command setup_commands[];
extern const struct cli_command sso_commands[];
extern const struct cli_command status_commands[];
extern const struct cli_command story_commands[];
extern const struct cli_command token_commands[];
extern const struct cli_command triage_commands[];
extern const struct cli_command try_commands[];
extern const struct cli_command user_commands[];
extern const struct cli_command version_commands[];
extern const struct cli_command watch_commands[];

/* Shows one answer; `compact` is a line for a stream. The exit code. */
typedef int cmd_show(struct cli *cli, const void *result, bool compact);

/* A read that may be watched: once, or with --watch again and again until interrupted, over the
 * same screen on a terminal, as lines elsewhere. `result` has the size of the method's result. */
int cmd_read(struct cli *cli, enum rpc_method method, void *result, cmd_show *words);

/* Whether every row is wanted: with `--limit all`, and in a CSV file that has no --limit. */
bool cmd_wants_all(const struct cli *cli);

/* Read --limit into `*out`: 0 if it is not given, or the largest page if a CSV file gets every row. False after a
 * complaint about the usage. */
bool cmd_read_page_size(const struct cli *cli, uint64_t *out);

/* Append a page's rows of `row_size` bytes to `rows`, which begins empty and grows only here. */
void cmd_append_rows(struct cli *cli, struct codec_list *rows, struct codec_list page,
                     size_t row_size);

/* Progress of something long, on stderr: over the same line on a terminal, otherwise as a line,
 * if it is another text than the last time. `last` has room for CMD_PROGRESS_SIZE. */
#define CMD_PROGRESS_SIZE 200
void cmd_progress(char last[CMD_PROGRESS_SIZE], const char *format, ...) PRINTF_LIKE(2, 3);
void cmd_progress_end(const char last[CMD_PROGRESS_SIZE]);

void cmd_pause(uint64_t pause_ms);

/* Append a file, or stdin for "-". It stops above `size_max`, which the caller then refuses in its own words. */
MUST_USE struct status cmd_read_input(const char *path, size_t size_max, struct buffer *out);

/* Read a file of CA certificates into `room`, which also takes a zero byte after them. */
MUST_USE struct status cmd_read_ca(const char *path, char *room, size_t room_size,
                                   struct slice *out);

MUST_USE struct status cmd_write_all(int fd, struct slice bytes);

#endif

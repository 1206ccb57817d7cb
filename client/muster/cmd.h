/*
 * The tables of `muster`'s commands, and the helpers that several cmd_*.c share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_H
#define CMD_H

#include <stdio.h>

#include "cli.h"

/* Each is at the end of the file that has its functions, and ends with an empty row. */
extern const struct cli_command access_commands[];
extern const struct cli_command alert_commands[];
extern const struct cli_command api_token_commands[];
extern const struct cli_command proxy_commands[];
extern const struct cli_command affected_commands[];
extern const struct cli_command triage_commands[];
extern const struct cli_command appliance_commands[];
extern const struct cli_command archive_commands[];
extern const struct cli_command casebook_commands[];
extern const struct cli_command certificate_commands[];
extern const struct cli_command cloud_commands[];
extern const struct cli_command cloudserviceconfig_commands[];
extern const struct cli_command cluster_commands[];
extern const struct cli_command credentials_commands[];
extern const struct cli_command directory_commands[];
extern const struct cli_command doctor_commands[];
extern const struct cli_command domain_commands[];
extern const struct cli_command entry_commands[];
extern const struct cli_command remedy_commands[];
extern const struct cli_command contain_commands[];
extern const struct cli_command indicator_commands[];
extern const struct cli_command export_commands[];
extern const struct cli_command follow_commands[];
extern const struct cli_command import_commands[];
extern const struct cli_command inspect_commands[];
extern const struct cli_command join_commands[];
extern const struct cli_command key_commands[];
extern const struct cli_command node_commands[];
extern const struct cli_command notify_commands[];
extern const struct cli_command operator_commands[];
extern const struct cli_command pivot_commands[];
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
extern const struct cli_command snapshot_commands[];
extern const struct cli_command status_commands[];
extern const struct cli_command story_commands[];
extern const struct cli_command token_commands[];
extern const struct cli_command try_commands[];

/* Shows one answer; `compact` is a line for a stream. The exit code. */
typedef int cmd_show(struct cli *cli, const void *result, bool compact);

/* A read that may be watched: once, or with --watch again and again until interrupted, over the
 * same screen on a terminal, as lines elsewhere. `result` has the size of the method's result. */
int cmd_read(struct cli *cli, enum rpc_method method, void *result, cmd_show *words);

/* Progress of something long, on stderr: over the same line on a terminal, otherwise as a line,
 * if it is another text than the last time. `last` has room for CMD_PROGRESS_SIZE. */
#define CMD_PROGRESS_SIZE 200
void cmd_progress(char last[CMD_PROGRESS_SIZE], const char *format, ...) PRINTF_LIKE(2, 3);
void cmd_progress_end(const char last[CMD_PROGRESS_SIZE]);

void cmd_pause(uint64_t pause_ms);

/* Read a file of CA certificates into `room`, which also takes a zero byte after them. */
MUST_USE struct status cmd_read_ca(const char *path, char *room, size_t room_size,
                                   struct slice *out);

/* After a crash the file has its old bytes or the new ones. */
MUST_USE struct status cmd_replace_file(const char *path, struct slice bytes);

/* Until a node that left a cluster stands alone and can be asked again. */
void cmd_await_return(struct cli *cli);

/* What a reset throws away, on stderr. */
void cmd_print_discarded(struct cli *cli, const struct rpc_discarded *discarded);

struct rpc_retention;

/* A line for each plan to delete records. */
void cmd_print_plans(struct cli *cli, const struct rpc_retention *retention, FILE *out);

/* A line for each struct rpc_resumed_setting. */
void cmd_print_resumed_settings(struct cli *cli, const struct codec_list *settings, FILE *out);

/* Parts of `cluster status` that other commands show, too. */
void cmd_print_registration_line(struct cli *cli, const struct rpc_registration *registration);
void cmd_print_export_line(struct cli *cli, const struct rpc_export *export, bool page);
void cmd_print_retention_line(struct cli *cli, const struct rpc_retention *retention);
void cmd_print_balance(const struct rpc_export *export);
size_t cmd_count_members(const struct codec_list *members); /* Without those that were removed. */

/* How much the node that answered knows; the rest of its status is zero, and must not be shown. Only a
 * leader hears the other members. A suspended node knows nothing of leader, quorum, log and cloud. If it
 * has no readable state either, it knows only its own problems. */
bool cmd_told_by_leader(const struct rpc_cluster_status *status);
bool cmd_is_suspended(const struct rpc_cluster_status *status);
bool cmd_has_state(const struct rpc_cluster_status *status);
void cmd_print_backup_line(struct cli *cli, const struct rpc_backup *backup);

/* The line on open alerts, if there are any; and the problems that are not shown as alerts instead. */
void cmd_print_alerts_line(struct cli *cli, const struct rpc_cluster_status *status);
struct codec_list cmd_problems_shown(struct cli *cli, const struct rpc_cluster_status *status);

void cmd_print_problems(struct cli *cli, const struct codec_list *problems);

#endif

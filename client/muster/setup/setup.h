/*
 * What the parts of `muster setup` share.
 *
 * Setup is a list of steps (cmd_setup.c). Each compares what is there with what is wanted, and announces a difference by
 * setup_will(). The list is walked twice: first as the plan, in which nothing changes, then in earnest. Setup keeps no
 * record of its progress, so a run after an interruption or a failure finds what is left to do in the same way.
 *
 * A wanted value comes from an option or a question; else from the cluster, which keeps those that are alike on all
 * hosts; else it is the default.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SETUP_H
#define SETUP_H

#include "cli/cli.h"
#include "protocol/schema/retention.h"
#include "protocol/setup_messages.h"
#include "protocol/snapshot.h"

#define SETUP_FOLDER "/etc/muster"
#define SETUP_OFF "off"
#define SETUP_RPC_PORT "7670"
#define SETUP_PEER_PORT "7671"

/* What the cluster has. All zero for one that is yet to be formed. */
struct setup_cluster {
    struct rpc_cluster_status status;
    struct rpc_setup stored;
    union list_of_rpc_operator users;
    union list_of_rpc_retention_kind retention;
};

/* Texts live in the arena of `cli`. An answer to a question is set there like an option. */
struct setup {
    struct cli *cli;
    bool is_plan;
    /* Changes that this walk has announced. */
    size_t change_count;
    /* This run has begun a change; with --check, the plan has one. */
    bool is_changed;
    /* Every step is done, whatever the doctor finds afterwards. */
    bool is_complete;
    /* An option had no effect, because it belongs into a file that somebody wrote. */
    bool has_ignored;
    struct secret token; /* Empty without --join. */
    struct secret password;
    struct secret proxy_password;
    /* That of --restore, or the one that was entered to confirm `shown_key`. */
    struct secret recovery_key;
    struct slice shown_key;
    struct snapshot_header backup;
    /* This run has restored that backup. */
    bool has_restored;
    /* Where this run failed to copy a backup; NULL if it did not. */
    const char *failed_copy;
    /* Why this host's last mail, such as the test, was not sent; NULL if it was, or if there was none. */
    const char *mail_failure;
    /* Of the token. */
    char token_id[2 * sizeof((struct join_token){0}).id + 1];
    char token_cluster[2 * RPC_CLUSTER_ID_SIZE + 1];
    char token_address[128];
    /* By the node's own word; all zero if it does not answer. */
    struct rpc_cluster_status node;
    /* It calls itself a member of the token's cluster, which has removed it or was restored without it. */
    bool is_left_behind;
    /* The plan cannot see the cluster: this host has not joined it yet, or its node has data and does not answer. */
    bool is_blind;
    struct setup_cluster cluster;
    /* This host's IP address; NULL if none was found. */
    const char *host;
    /* Where the page is served; NULL if it is not. */
    const char *page_url;
    /* It differs if the hosts share a name, which may not lead to them yet. */
    const char *host_page_url;
    /* The names that all hosts share for the page, with commas; empty if there are none. */
    struct slice page_names;
};

/* A step. The exit code; a failure has been explained. */
typedef int setup_step(struct setup *setup);

/* Whether an answer can work on this host and in this cluster. */
typedef struct status setup_check(struct setup *setup);

/* ---- setup.c ---- */

/* Announce a change. True if it is to be made now, false in the plan. */
bool setup_will(struct setup *setup, const char *format, ...) PRINTF_LIKE(2, 3);

/* Without memory it ends the program, which is as safe as any interruption. */
char *setup_text(struct setup *setup, const char *format, ...) PRINTF_LIKE(2, 3);

/* 0, or the exit code of the failure after explaining it. */
int setup_result(const struct setup *setup, struct status status);

/* Another call of the tool, to the same node, with --yes. Give it back by setup_end_call(). */
struct cli setup_begin_call(const struct setup *setup, const char *words, const char *argument);
int setup_end_call(struct cli *call, int exit_code);

/* Run such a call. The exit code. */
int setup_run(const struct setup *setup, const char *words, const char *argument);

/* The next item of a list with commas, which is then shorter. False at its end. */
bool setup_next_item(struct slice *list, struct slice *item);

/* ---- setup_answers.c ---- */

int setup_check_options(struct setup *setup);
int setup_ask(struct setup *setup); /* At a terminal, for what is not known. */

int setup_confirm(struct setup *setup); /* The exit code; 0 to go on. */

/* Read a secret from the option's file, or ask for it until `check` accepts it. The exit code. */
int setup_ask_secret(struct setup *setup, const char *option, const char *prompt,
                     struct secret *out, setup_check *check);

/* What is alike on all hosts: the options on top of what the cluster has. The exit code. */
int setup_shared(struct setup *setup, struct rpc_setup *out);

/* ---- setup_node.c ---- */

int setup_look_at_host(struct setup *setup); /* Fills `node` and `host`. */
bool setup_is_joining(const struct setup *setup);
bool setup_has_cluster(const struct setup *setup);
bool setup_has_data(void);
bool setup_wrote_config(struct setup *setup);
MUST_USE struct status setup_await_node(struct setup *setup);
setup_step setup_node;
setup_step setup_membership;

/* Revoke the token of --join if this host was a member already. A failure is only a warning. */
void setup_revoke_spare_token(struct setup *setup);

/* ---- setup_proxy.c ---- */

setup_step setup_read_proxy_password;
/* The proxy's lines for musterd.conf: those of the options, or else those that `config` has. */
const char *setup_compose_proxy(struct setup *setup, const char *config);
/* A change stops musterd. */
MUST_USE struct status setup_write_proxy_login(struct setup *setup, bool *is_changed);
setup_step setup_remove_proxy_login;

/* ---- setup_restore.c ---- */

int setup_open_backup(struct setup *setup); /* Fills `backup` and `recovery_key`. */
setup_step setup_restore;

/* ---- setup_cluster.c ---- */

MUST_USE struct status setup_look_at_cluster(struct setup *setup, struct connection_error *error);
bool setup_has_admin(const struct setup *setup);
bool setup_has_retention(const struct setup *setup, const char *kind);
int setup_read_password(struct setup *setup);
MUST_USE struct status setup_check_zones(const struct setup *setup, struct slice gateways);
setup_check setup_check_retention;
setup_check setup_check_admin;

setup_step setup_store_answers;
setup_step setup_retention;
setup_step setup_admin;

/* ---- setup_secrets.c ---- */

/* `config` is the text of musterd.conf. A change stops musterd, which removes its own copy at its next start. */
MUST_USE struct status setup_write_root_secret(struct setup *setup, const char *config,
                                               bool *is_changed);

/* Remember where a recovery key lies, so that `muster status` can warn until it is gone. The exit code. */
int setup_note_key(struct setup *setup, const char *path);
/* The recovery key's path, while its file is there; otherwise NULL. */
const char *setup_find_key(struct setup *setup);
setup_step setup_recovery_key;

/* ---- setup_services.c ---- */

struct setup_duty {
    const char *unit;
    /* Setup would enable it. */
    bool is_wanted;
    /* Setup would change its file, because the cluster's answers have changed. */
    bool is_outdated;
};
#define SETUP_DUTIES_MAX 8

/* The units that setup looks after, and their count; 0 if setup did not make this host. It needs no leader. */
size_t setup_list_duties(struct cli *cli, struct setup_duty out[SETUP_DUTIES_MAX]);

setup_check setup_check_gateways;
setup_step setup_syslog;
setup_step setup_page;
setup_step setup_notices;

/* ---- setup_backup.c ---- */

#define SETUP_COPY_PATH SETUP_FOLDER "/copy.conf"
/* muster-snapshot.service and muster-copy.service leave these after a failure, and remove them after a success. */
#define SETUP_BACKUP_FAILED_PATH "/var/lib/muster-copy/backup-failed"
#define SETUP_COPY_FAILED_PATH "/var/lib/muster-copy/copy-failed"

/* The text of that file; NULL if backups are not to be copied. */
const char *setup_compose_copy(struct setup *setup, const struct rpc_setup *answers);
setup_step setup_backup;
void setup_explain_failed_copy(struct setup *setup);

#endif

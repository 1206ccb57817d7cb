/*
 * The hosts, as `muster doctor` shows them: the problems that `muster status` has of them, and what is well here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "cli/cli_output.h"
#include "doctor.h"
#include "notify/notice_channel.h"
#include "protocol/methods.h"
#include "setup/setup_unit.h"

/* The subject and code of a finding, by the code of its problem. */
static const struct {
    const char *problem;
    const char *subject;
    const char *code;
} names[] = {
    {"services_stopped", "service", "stopped"}, {"setup_unfinished", "service", "missing"},
    {"host_silent", "service", "problem"},      {"settings_unapplied", "settings", "outdated"},
    {"notices_fail", "notices", "problem"},     {"notices_refused", "notices", "problem"},
};

static bool mentions(const struct rpc_problem *problem, const char *words)
{
    return problem->what.size > 0 &&
           memmem(problem->what.data, problem->what.size, words, strlen(words)) != NULL;
}

static void add_problem(struct doctor *doctor, const struct rpc_problem *problem)
{
    const char *subject = "backup";
    const char *code = "problem";
    for (size_t i = 0; i < COUNT(names); i++) {
        if (slice_equal(problem->code, slice_of(names[i].problem))) {
            subject = names[i].subject;
            code = names[i].code;
        }
    }
    /* Programs know these two findings by the names that 0.4.0 gave them. */
    if (strcmp(code, "outdated") == 0 && mentions(problem, SETUP_SYSLOG_UNIT)) {
        subject = "syslog";
    } else if (mentions(problem, NOTICE_NO_SENDMAIL)) {
        code = "no-sendmail";
    }
    doctor_add_problem(doctor, subject, code, problem);
}

static void add_ok(struct doctor *doctor, const char *subject, struct slice what)
{
    doctor_add(doctor, subject, DOCTOR_OK, "ok", what, (struct slice){0});
}

static void add_facts(struct doctor *doctor, const struct rpc_host *host)
{
    const struct rpc_channel *channels = host->channels.items;
    char ago[OUTPUT_TEXT_SIZE];
    size_t count = 0;
    for (size_t i = 0; i < host->services.count; i++) {
        count += slice_equal(host->services.items[i].state, slice_of(SERVICE_STATE_RUNNING));
    }
    if (count > 0 && count == host->services.count) {
        add_ok(doctor, "services", doctor_text(doctor, "%zu on this host, all running", count));
    }
    if (host->backup_at_ms != 0 && !host->backup_failed) {
        add_ok(doctor, "backup",
               doctor_text(doctor, "this host saved one %s", output_ago(host->backup_at_ms, ago)));
    }
    for (size_t i = 0; i < host->channels.count; i++) {
        const uint64_t at_ms = channels[i].sent_at_ms;
        if (channels[i].failing || channels[i].reason.size > 0) {
            continue;
        }
        const struct slice what =
            doctor_text(doctor, "by %.*s: this host %s%s", SLICE_ARG(channels[i].name),
                        at_ms != 0 ? "sent one " : "has not had to send one",
                        at_ms != 0 ? output_ago(at_ms, ago) : "");
        doctor_add(doctor, "notices", at_ms != 0 ? DOCTOR_OK : DOCTOR_UNKNOWN, "ok", what,
                   (struct slice){0});
    }
}

/* Every member knows of every host, so this needs no leader. */
void doctor_look_at_host(struct doctor *doctor)
{
    struct cli *cli = doctor->cli;
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    const bool was_stale = cli->stale;
    cli->stale = true;
    const struct status asked =
        cli_try(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &status, &error);
    cli->stale = was_stale;
    if (failed(asked)) {
        return; /* Why stands with the cluster. */
    }
    const struct rpc_member *members = status.members.items;
    const struct rpc_problem *problems = status.problems.items;
    doctor->group = "host";
    for (size_t i = 0; i < status.members.count; i++) {
        if (members[i].self) {
            add_facts(doctor, &members[i].host);
        }
    }
    for (size_t i = 0; i < status.problems.count; i++) {
        if (slice_equal(problems[i].about, slice_of(PROBLEM_ABOUT_HOST))) {
            add_problem(doctor, &problems[i]);
        }
    }
}

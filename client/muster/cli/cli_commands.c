/*
 * The order of the commands, and looking up a command or one of its options.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/array.h"
#include "cli.h"
#include "cmd.h"

/* In the order of the help. */
static const struct cli_command *const tables[] = {
    setup_commands,
    try_commands,
    status_commands,
    members_commands,
    join_commands,
    cluster_commands,
    settings_commands,
    certificate_commands,
    recover_commands,
    resume_commands,
    recovery_key_commands,
    key_commands,
    token_commands,
    registration_commands,
    credentials_commands,
    cloud_commands,
    appliance_commands,
    entry_commands,
    records_commands,
    story_commands,
    pivot_commands,
    blocklist_commands,
    quarantine_commands,
    domain_commands,
    triage_commands,
    casebook_commands,
    contain_commands,
    case_left_commands,
    case_progress_commands,
    removal_commands,
    case_report_commands,
    affected_commands,
    indicator_commands,
    report_commands,
    delivery_commands,
    alert_commands,
    watch_commands,
    follow_commands,
    import_commands,
    gap_commands,
    export_commands,
    retention_commands,
    archive_commands,
    backup_save_commands,
    backup_list_commands,
    backup_commands,
    backup_copy_commands,
    user_commands,
    audit_commands,
    directory_commands,
    access_commands,
    node_commands,
    saved_commands,
    node_report_commands,
    doctor_commands,
    notify_commands,
    version_commands,
    describe_commands,
    digest_commands,
    completion_commands,
    cloudserviceconfig_commands,
    api_token_commands,
    sso_commands,
    mailbox_commands,
    m365_commands,
};

const struct cli_command *cli_command_at(size_t index)
{
    for (size_t i = 0; i < COUNT(tables); i++) {
        size_t count = 0;
        while (tables[i][count].words != NULL) {
            count++;
        }
        if (index < count) {
            return &tables[i][index];
        }
        index -= count;
    }
    return NULL;
}

const struct cli_command *cli_command_find(const char *words)
{
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        if (strcmp(cli_command_at(i)->words, words) == 0) {
            return cli_command_at(i);
        }
    }
    return NULL;
}

const struct cli_option *cli_option_at(const struct cli_command *command, size_t index)
{
    for (size_t i = 0; command->options != NULL && command->options[i].name != NULL; i++) {
        if (i == index) {
            return &command->options[i];
        }
    }
    return NULL;
}

const struct cli_option *cli_option_find(const struct cli_command *command, const char *name)
{
    for (size_t i = 0; cli_option_at(command, i) != NULL; i++) {
        if (strcmp(command->options[i].name, name) == 0) {
            return &command->options[i];
        }
    }
    return NULL;
}

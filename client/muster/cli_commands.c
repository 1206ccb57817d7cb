/*
 * The options that commands of `muster` may take, and the order of the commands. Help texts and
 * completions are made from these and from the table at the end of each cmd_*.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli.h"
#include "cmd.h"

const struct cli_option_row cli_options[CLI_OPTION_COUNT] = {
    [CLI_CHECK] = {"check", NULL, "Show what would happen; change nothing"},
    [CLI_FORCE] = {"force", NULL, "The node is lost: remove it without contacting it"},
    [CLI_FORCE_UNTESTED] = {"force", NULL, "With --replace: do not test the new API client first"},
    [CLI_TOKEN_FILE] = {"token-file", "FILE", "Read the token from FILE, or from stdin if it is -"},
    [CLI_PASSWORD_FILE] = {"password-file", "FILE",
                           "Read the password from FILE, or from stdin if it is -"},
    [CLI_FOR] = {"for", "NODE", "Allow only the node with this name to use it"},
    [CLI_TTL] = {"ttl", "SPAN", "Lifetime: 90s, 15m, 2h, 7d (default 1h)"},
    [CLI_LEAVE] = {"leave", NULL, "Leave the test data in the cloud, to look at it in the portal"},
    [CLI_REGION] = {"region", "REGION", "AMERICAS, EUROPE or APJC"},
    [CLI_CLIENT_ID] = {"client-id", "ID", "ID of the API client, as the cloud's portal shows it"},
    [CLI_REPLACE] = {"replace", NULL, "Replace what exists already"},
    [CLI_WAIT] = {"wait", NULL, "Show progress until it is done (default)"},
    [CLI_NO_WAIT] = {"no-wait", NULL, "Do not wait for the outcome, or for new records"},
    [CLI_MODE] = {"mode", "MODE", "Must be \"machine\" in a cluster"},
    [CLI_THROUGH] =
        {"through", "WAY",
         "Registration method. appliance: in the appliance's own interface; connector: through its "
         "connector program; relay: the cloud queries the cluster at --url"},
    [CLI_URL] = {"url", "URL", "Public URL of muster-web's relay"},
    [CLI_MACHINE] = {"machine", "NODE", "Must be the node that you are connected to"},
    [CLI_SINCE] = {"since", "TIME",
                   "Start at TIME: 2026-01-31 or \"2026-01-31 08:00\" (local time), "
                   "2026-01-31T08:00:00Z, or 2h for two hours ago"},
    [CLI_UNTIL] = {"until", "TIME", "Up to TIME, or to the end of a day"},
    [CLI_BEFORE] = {"before", "SEQUENCE", "Next page: rows before this one"},
    [CLI_AFTER] = {"after", "SEQUENCE", "Next page: rows after this one"},
    [CLI_LIMIT] = {"limit", "COUNT",
                   "Maximum number of rows (default 100, of a top list 10); for a search as CSV "
                   "also `all`"},
    [CLI_FROM] = {"from", "SEQUENCE", "Begin after the record with this number (default 0: all)"},
    [CLI_POSITION_FILE] = {"position-file", "FILE",
                           "Resume at the position in FILE, and keep it up to date"},
    [CLI_ONLY] = {"only", "threats", "Send only threats (recommended)"},
    [CLI_REASON] = {"reason", "TEXT", "Reason, shown in the status or the audit log"},
    [CLI_DAYS] = {"days", "COUNT", "Lifetime in days (default 365)"},
    [CLI_DIRECTORY] = {"directory", "FOLDER",
                       "Write the files to FOLDER (default: the current one)"},
    [CLI_DEEP] = {"deep", NULL, "Read all data again instead of using the running digest"},
    [CLI_WATCH] = {"watch", NULL, "Repeat every two seconds"},
    [CLI_MAIL] = {"mail", "ADDRESS", "Send mail through sendmail; separate addresses with commas"},
    [CLI_RUN] = {"run", "COMMAND", "Run this shell command, with the notice on its stdin"},
    [CLI_SYSLOG] = {"syslog", NULL, "Write to syslog, with the facility daemon"},
    [CLI_DELAY] = {"delay", "SPAN", "How long a problem, or its end, must last (default 2m)"},
    [CLI_ALONE] = {"alone", NULL,
                   "Report even if this node is not the leader (if no other node sends notices)"},
    [CLI_STATE_FILE] = {"state-file", "FILE", "Keep track of reported problems in FILE"},
    [CLI_KEEP] = {"keep", "COUNT", "When saving to a folder, keep only the newest COUNT snapshots"},
    [CLI_KEEP_IN] = {"keep", "FOLDER", "Keep the data in FOLDER, and add to what is there"},
    [CLI_LOG_SERIAL] = {"serial", "SERIAL",
                        "Serial number for logs that do not name their appliance"},
    [CLI_TIMEZONE] = {"timezone", "NAME",
                      "Zone for times that have none: +09:00, or esa1=Asia/Tokyo,esa2=UTC"},
    [CLI_FORCE_TIMEZONE] = {"force-timezone", "NAME",
                            "The same, but it overrides the log's header and a syslog relay"},
    [CLI_YES] = {"yes", NULL, "Do not ask for confirmation; required without a terminal"},
    [CLI_RECOVERY_KEY_FILE] = {"recovery-key-file", "FILE",
                               "Read the recovery key from FILE, or from stdin if it is -"},
    [CLI_CONFIG] = {"config", "FILE", "Configuration of musterd, checked if it is not running"},
    [CLI_EXIT_CODE] = {"exit-code", NULL,
                       "For a monitor: exit with 1 if there is a failure, and 7 for warnings"},
    [CLI_SETUP_JOIN] = {"join", "-|FILE|TOKEN",
                        "Join a cluster; with -, the token is asked for or read from stdin"},
    [CLI_SETUP_CLUSTER] = {"cluster", "NAME", "Form a cluster, with this host as its first member"},
    [CLI_SETUP_HOST] = {"host", "ADDRESS", "IP address at which the other hosts reach this one"},
    [CLI_SETUP_SERIAL] = {"serial", "SERIAL",
                          "Only if this host is an appliance: its serial number"},
    [CLI_SETUP_SYSLOG] = {"syslog", "tcp:PORT,udp:PORT|off",
                          "Receive mail logs here (default tcp:514, once there is a gateway)"},
    [CLI_SETUP_GATEWAY] = {"gateway", "HOST=SERIAL",
                           "Add a gateway that sends syslog; HOST= removes it. Can be repeated"},
    [CLI_SETUP_PAGE] = {"page", "PORT|off", "Serve the web page on this port (default 8443)"},
    [CLI_SETUP_CERTIFICATE] =
        {"page-certificate", "FILE",
         "Certificate of the page, with its chain (default: a self-signed one)"},
    [CLI_SETUP_KEY] = {"page-key", "FILE", "Private key of that certificate"},
    [CLI_SETUP_ADMIN] = {"admin", "NAME", "Add this administrator; the password is asked for"},
    [CLI_SETUP_KEEP_MAIL] = {"keep-mail", "DAYS|forever", "Retention of mail records"},
    [CLI_SETUP_KEEP_WEB] = {"keep-web", "DAYS|forever", "Retention of allowed web requests"},
    [CLI_SETUP_NOTIFY] = {"notify", "ADDRESS|off",
                          "Mail notices there; separate several by commas"},
    [CLI_SETUP_RECOVERY_KEY] =
        {"recovery-key", "FILE",
         "Write the first recovery key here (default /root/muster-recovery.key)"},
    [CLI_ACTOR] = {"actor", "TEXT", "Only changes by users whose name contains TEXT: anna, root"},
    [CLI_METHOD] = {"method", "NAME",
                    "Only this command, as shown in the COMMAND column: member_admit"},
    [CLI_KEEP_RECORDS] = {"keep-records", NULL,
                          "Submit this node's own unexported records to the cluster"},
    [CLI_FORGET] = {"forget", NULL,
                    "The portal has already deleted the device: do not contact the cloud"},
    [CLI_HAND_OVER] = {"hand-over", "NODE", "Make NODE the registered machine first"},
    [CLI_SERIAL] = {"serial", "SERIAL", "Only what the appliance with this serial number handled"},
    [CLI_AGAIN] = {"again", NULL, "Query the cloud even if a verdict is cached"},
    [CLI_CLOUD] = {"cloud", NULL, "Also check with Cisco XDR; the text is sent to the cloud"},
    [CLI_ALL] = {"all", NULL, "Include removed members"},
    [CLI_BY] = {"by", "WHAT", "Order by messages (default), threats, or blocked web requests"},
    [CLI_ARCHIVE_URL] = {"url", "URL", "https URL of OpenSearch; separate its nodes with commas"},
    [CLI_ARCHIVE_USER] = {"user", "NAME", "User in OpenSearch; its password is asked for"},
    [CLI_ARCHIVE_CA] = {"archive-ca", "FILE", "CA of OpenSearch (default: the system's CAs)"},
    [CLI_ENTRY_HOST] = {"host", "HOST[:PORT]", "Address of the appliance's SSH service"},
    [CLI_ENTRY_SERIAL] = {"serial", "SERIAL", "Serial number that the appliance must show"},
    [CLI_ENTRY_USER] = {"user", "NAME", "User on the appliance (default muster)"},
    [CLI_ENTRY_MACHINE] = {"machine", "HOST",
                           "Its host name in a cluster of appliances (default: that of --host)"},
    [CLI_HOST_KEY] = {"host-key", "SHA256:...", "Pin this host key, not the one that it shows"},
    [CLI_SHA1] = {"sha1", NULL, "Allow SHA-1, which old releases need"},
    [CLI_NEW_KEY] = {"new-key", NULL, "Replace muster's key, for all appliances"},
    [CLI_ENTRY_CLUSTER] = {"cluster", "NAME",
                           "The same for all appliances that share their configuration"},
    [CLI_REST_URL] =
        {"rest-url", "URL",
         "https://HOST[:PORT], and /sma for a management appliance; asks for a password"},
    [CLI_REST_USER] = {"rest-user", "NAME", "User for the REST API (default: that of --user)"},
    [CLI_REST_CERTIFICATE] = {"rest-pin", "sha256//...",
                              "Pin this key of its certificate instead of the one that it shows"},
    [CLI_REST_CA] = {"rest-ca", "FILE", "Verify its certificate with this CA instead of a pin"},
    [CLI_REST] = {"rest", NULL, "Exit with 0 if listing and releasing would work there"},
    [CLI_TRANSCRIPT] = {"transcript", NULL, "Print the dialogue with the appliance"},
    [CLI_UNCHECKED] = {"unchecked", "REASON",
                       "Join even if muster cannot read the appliance; the reason is audited"},
    [CLI_DIRECTORY_URL] = {"url", "URL",
                           "ldaps://HOST, or ldap://HOST for StartTLS; commas between servers"},
    [CLI_DIRECTORY_CA] = {"directory-ca", "FILE", "CA of the servers (default: the system's CAs)"},
    [CLI_DIRECTORY_USER] = {"user", "DN",
                            "Account that muster searches with; its password is asked for"},
    [CLI_DIRECTORY_BASE] = {"base", "DN", "Entry below which the users are"},
    [CLI_DIRECTORY_ATTRIBUTE] =
        {"attribute", "NAME",
         "Attribute with the name to sign in with (default uid or sAMAccountName)"},
    [CLI_DIRECTORY_FILTER] = {"filter", "FILTER", "LDAP filter that users must match as well"},
    [CLI_ACTIVE_DIRECTORY] = {"active-directory", NULL,
                              "Use sAMAccountName, follow nested groups, refuse disabled accounts"},
    [CLI_ADMINS] = {"admins", "GROUP", "Group whose members get the role admin"},
    [CLI_OPERATORS] = {"operators", "GROUP", "Group whose members get the role operator"},
    [CLI_VIEWERS] = {"viewers", "GROUP", "Group whose members get the role viewer"},
    [CLI_HELPDESK] = {"helpdesk", "GROUP", "Group whose members get the role helpdesk"},
    [CLI_RECHECK] = {"recheck", "SPAN",
                     "How often signed-in users are looked up again (default 60s)"},
    [CLI_FROM_HEADER] = {"from-header", NULL,
                         "The address is that of the From header, not the envelope sender"},
    [CLI_HELD_SENDER] = {"sender", "TEXT", "Only mail whose sender contains TEXT"},
    [CLI_HELD_RECIPIENT] = {"recipient", "TEXT", "Only mail whose recipient contains TEXT"},
    [CLI_HELD_GENERATION] = {"generation", "N",
                             "From `search -o json`: refuse if the gateway was replaced"},
    [CLI_ACCESS_ACTOR] = {"actor", "TEXT", "Only users whose name contains TEXT"},
    [CLI_ACCESS_ACTION] =
        {"action", "ACTION",
         "Only sign-in, refused, search, open, report, download, relay or review"},
    [CLI_DRY_RUN] = {"dry-run", NULL,
                     "Show what would happen; change nothing (default without --yes)"},
    [CLI_TITLE] = {"title", "TEXT", "The new title"},
    [CLI_DESCRIPTION] = {"description", "TEXT", "The new description"},
    [CLI_TLP] = {"tlp", "TLP", "Visibility in the cloud: white, green, amber or red"},
    [CLI_TYPE] = {"type", "TYPE", "Type of the values, if their form does not reveal it: email"},
    [CLI_REMOVE] = {"remove", "NOTE", "Remove this note"},
    [CLI_CSV] = {"csv", NULL, "Write CSV instead of JSON"},
    [CLI_IN_CLOUD] = {"in-cloud", NULL, "Also delete its copy in the cloud"},
};

/* In the order of the help. */
static const struct cli_command *const tables[] = {
    setup_commands,        try_commands,          status_commands,      join_commands,
    cluster_commands,      settings_commands,     certificate_commands, recover_commands,
    resume_commands,       recovery_key_commands, key_commands,         token_commands,
    registration_commands, credentials_commands,  cloud_commands,       appliance_commands,
    entry_commands,        records_commands,      story_commands,       pivot_commands,
    remedy_commands,       domain_commands,       casebook_commands,    affected_commands,
    report_commands,       follow_commands,       import_commands,      export_commands,
    retention_commands,    archive_commands,      snapshot_commands,    operator_commands,
    directory_commands,    access_commands,       node_commands,        saved_commands,
    doctor_commands,       notify_commands,       inspect_commands,     cloudserviceconfig_commands,
    api_token_commands,    proxy_commands,
};

const struct cli_command *cli_command_at(size_t index)
{
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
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

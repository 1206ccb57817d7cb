/*
 * The part of `muster setup` for this host's proxy to Cisco XDR.
 *
 * --cloud-proxy replaces the address and the login together, so that no proxy gets the password of another. Only the
 * user muster may read the login: its group, which reads setup's other files, includes the feeds and the web server.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "setup.h"
#include "setup_file.h"
#include "setup_unit.h"

#define LOGIN_PATH SETUP_FOLDER "/cloud-proxy.login"

static struct status check_password(struct setup *setup)
{
    const struct slice password = secret_slice(&setup->proxy_password);
    return slice_has(password, "\n") ? fail(STATUS_INVALID, "the proxy's password must be one line")
                                     : OK;
}

int setup_read_proxy_password(struct setup *setup)
{
    const struct cli *cli = setup->cli;
    const bool has_user = cli_has(cli, "--cloud-proxy-user");
    if (!has_user && !cli_has(cli, "--cloud-proxy-password-file")) {
        return 0;
    }
    if (!has_user || !slice_begins(cli_value(cli, "--cloud-proxy"), "http")) {
        return cli_usage(cli, "a login needs both --cloud-proxy URL and --cloud-proxy-user NAME");
    }
    return setup_ask_secret(setup, "--cloud-proxy-password-file", "Password for the proxy",
                            &setup->proxy_password, check_password);
}

const char *setup_compose_proxy(struct setup *setup, const char *config)
{
    const char *url = cli_text(setup->cli, "--cloud-proxy");
    bool has_login = setup->proxy_password.size > 0;
    if (url == NULL) {
        url = setup_file_value(setup, config, "cloud_proxy");
        has_login = strstr(config, LOGIN_PATH) != NULL;
    }
    if (url == NULL || strcmp(url, SETUP_OFF) == 0) {
        return "";
    }
    return setup_text(setup, "cloud_proxy = \"%s\"\n%s", url,
                      has_login ? "cloud_proxy_login_file = \"" LOGIN_PATH "\"\n" : "");
}

struct status setup_write_proxy_login(struct setup *setup, bool *is_changed)
{
    if (setup->proxy_password.size == 0) {
        return OK;
    }
    const struct passwd *owner = getpwnam("muster");
    if (owner == NULL) {
        return fail(STATUS_NOT_FOUND, "there is no user muster\nRun systemd-sysusers.");
    }
    const char *text = setup_text(setup, "%s\n%.*s\n", cli_text(setup->cli, "--cloud-proxy-user"),
                                  SLICE_ARG(secret_slice(&setup->proxy_password)));
    struct setup_file file;
    struct stat facts;
    *is_changed = failed(setup_file_read(setup, LOGIN_PATH, &file)) ||
                  strcmp(file.text, text) != 0 || stat(LOGIN_PATH, &facts) != 0 ||
                  facts.st_uid != owner->pw_uid;
    if (!*is_changed || !setup_will(setup, "write the proxy's login to " LOGIN_PATH)) {
        return OK;
    }
    struct status status = setup_unit_control(setup, "stop", "musterd");
    if (!failed(status)) {
        status = file_write(LOGIN_PATH, slice_of(text));
    }
    if (!failed(status) && chown(LOGIN_PATH, owner->pw_uid, 0) != 0) {
        status = fail_errno(errno, "give " LOGIN_PATH " to the user muster");
    }
    return status;
}

/* A musterd.conf that somebody wrote may still name the file. */
int setup_remove_proxy_login(struct setup *setup)
{
    if (cli_has(setup->cli, "--cloud-proxy") && setup->proxy_password.size == 0 &&
        setup_wrote_config(setup) && access(LOGIN_PATH, F_OK) == 0 &&
        setup_will(setup, "remove " LOGIN_PATH) && unlink(LOGIN_PATH) != 0) {
        return setup_result(setup, fail_errno(errno, "remove " LOGIN_PATH));
    }
    return 0;
}

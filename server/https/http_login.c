/*
 * The header of a Basic login, and the file with the proxy's login.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "http_login.h"

#include <openssl/evp.h>
#include <sys/stat.h>

#include "base/text.h"
#include "base/typed_text.h"

#define FILE_SIZE_MAX ((size_t)16384)

struct status http_login_line(const char *prefix, struct slice user, struct slice password,
                              struct secret *out)
{
    const size_t size = user.size + 1 + password.size;
    const struct status status = secret_reserve(out, strlen(prefix) + (size + 2) / 3 * 4 + 1);
    if (failed(status)) {
        return status;
    }
    struct buffer plain = {0};
    buffer_append(&plain, user.data, user.size);
    buffer_append(&plain, ":", 1);
    buffer_append(&plain, password.data, password.size);
    (void)EVP_EncodeBlock((uint8_t *)stpcpy(out->pages, prefix), (uint8_t *)plain.data, (int)size);
    secret_wipe_buffer(&plain);
    return OK;
}

static struct status parse_login(struct slice text, struct secret *out)
{
    const struct slice user = slice_take_until(&text, "\n");
    const struct slice password = slice_take_until(&text, "\n");
    if (user.size == 0 || slice_has(user, ":") || password.size == 0) {
        return fail(STATUS_INVALID,
                    "the file must have two lines: the user, without ':', then the password");
    }
    return http_login_line("Proxy-Authorization: Basic ", user, password, out);
}

struct status http_login_read(const char *path, struct http_proxy *proxy)
{
    struct stat file;
    if (stat(path, &file) == 0 && S_ISREG(file.st_mode) && (file.st_mode & S_IRWXO) != 0) {
        return fail(STATUS_INVALID, "others may use %s: chmod 0600 it", path);
    }
    struct buffer text = {0};
    buffer_reserve(&text, 2 * FILE_SIZE_MAX); /* A buffer that grows leaves copies behind. */
    struct status status = typed_text_read(path, FILE_SIZE_MAX, &text);
    if (!failed(status)) {
        status = parse_login(buffer_slice(&text), &proxy->login);
    }
    proxy->header.data = proxy->login.pages;
    secret_wipe_buffer(&text);
    return status;
}

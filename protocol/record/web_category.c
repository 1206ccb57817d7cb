/*
 * Common categories of the proxy. Logs have their abbreviation after "IW_". The names are our own short
 * forms. Cisco's list ("URL Category Descriptions" in the proxy's user guide) was not available: the pairs come from
 * third parties' scripts, and IW_saas is known from a log, without its name. Other categories are shown as codes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/text.h"
#include "protocol/record_result.h"

enum { CODE, NAME };

static const char *const rows[][2] = {
    {"IW_adlt", "adult content"},
    {"IW_adv", "advertising"},
    {"IW_busi", "business"},
    {"IW_chat", "chat"},
    {"IW_comp", "computers"},
    {"IW_csec", "computer security"},
    {"IW_edu", "education"},
    {"IW_fnnc", "finance"},
    {"IW_gamb", "gambling"},
    {"IW_game", "games"},
    {"IW_gov", "government"},
    {"IW_hack", "hacking"},
    {"IW_hlth", "health"},
    {"IW_infr", "infrastructure"},
    {"IW_job", "job search"},
    {"IW_mail", "web mail"},
    {"IW_news", "news"},
    {"IW_park", "parked domains"},
    {"IW_porn", "pornography"},
    {"IW_saas", "software services"},
    {"IW_shop", "shopping"},
    {"IW_snet", "social networks"},
    {"IW_sprt", "sports"},
    {"IW_srch", "search engines"},
    {"IW_swup", "software updates"},
    {"IW_trvl", "travel"},
    {"IW_vid", "video streaming"},
};

static struct slice translate(struct slice text, size_t from, size_t to)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (slice_is_caseless(text, rows[i][from])) {
            return slice_of(rows[i][to]);
        }
    }
    return (struct slice){0};
}

struct slice web_category_name(struct slice code)
{
    return translate(code, CODE, NAME);
}

struct slice web_category_code(struct slice name)
{
    return translate(name, NAME, CODE);
}

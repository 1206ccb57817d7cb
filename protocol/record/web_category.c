/*
 * The proxy's URL categories. Logs have an abbreviation, and the appliance's pages a name. The table in Cisco's user
 * guide was not available: the pairs come from public test scripts for the appliance, and from logs. The names were
 * compared with a recorded answer of its API. Categories that are missing here, and a site's own, are shown and found
 * as they are logged.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "protocol/record_result.h"

/* Releases up to 0.7.0 had short names of their own, by which searches go on finding a category. */
enum { CODE, NAME, SHORT_NAME };

static const char *const rows[][3] = {
    {"IW_adlt", "Adult", "adult content"},
    {"IW_adv", "Advertisements", "advertising"},
    {"IW_art", "Arts", ""},
    {"IW_aud", "Streaming Audio", ""},
    {"IW_busi", "Business and Industry", "business"},
    {"IW_cell", "Mobile Phones", ""},
    {"IW_chat", "Chat and Instant Messaging", "chat"},
    {"IW_comm", "Online Communities", ""},
    {"IW_comp", "Computers and Internet", "computers"},
    {"IW_csec", "Computer Security", ""},
    {"IW_date", "Dating", ""},
    {"IW_drug", "Illegal Drugs", ""},
    {"IW_edu", "Education", ""},
    {"IW_fash", "Fashion", ""},
    {"IW_filt", "Filter Avoidance", ""},
    {"IW_fnnc", "Finance", ""},
    {"IW_food", "Dining and Drinking", ""},
    {"IW_free", "Freeware and Shareware", ""},
    {"IW_fts", "File Transfer Services", ""},
    {"IW_gamb", "Gambling", ""},
    {"IW_game", "Games", ""},
    {"IW_gov", "Government and Law", "government"},
    {"IW_hack", "Hacking", ""},
    {"IW_hate", "Hate Speech", ""},
    {"IW_hlth", "Health and Nutrition", "health"},
    {"IW_ilac", "Illegal Activities", ""},
    {"IW_infr", "Infrastructure and Content Delivery Networks", ""},
    {"IW_job", "Job Search", ""},
    {"IW_kids", "Safe for Kids", ""},
    {"IW_ling", "Lingerie and Swimsuits", ""},
    {"IW_lotr", "Lotteries", ""},
    {"IW_mail", "Web-based Email", "web mail"},
    {"IW_natr", "Nature", ""},
    {"IW_news", "News", ""},
    {"IW_ngo", "Non-governmental Organizations", ""},
    {"IW_nsn", "Non-sexual Nudity", ""},
    {"IW_osb", "Online Storage and Backup", ""},
    {"IW_p2p", "Peer File Transfer", ""},
    {"IW_park", "Parked Domains", ""},
    {"IW_plag", "Cheating and Plagiarism", ""},
    {"IW_pnet", "Professional Networking", ""},
    {"IW_porn", "Pornography", ""},
    {"IW_ref", "Reference", ""},
    {"IW_rest", "Real Estate", ""},
    {"IW_saas", "SaaS and B2B", "software services"},
    {"IW_sci", "Science and Technology", ""},
    {"IW_scty", "Society and Culture", ""},
    {"IW_shop", "Shopping", ""},
    {"IW_snet", "Social Networking", "social networks"},
    {"IW_socs", "Social Science", ""},
    {"IW_sprt", "Sports and Recreation", "sports"},
    {"IW_srch", "Search Engines and Portals", "search engines"},
    {"IW_swup", "Software Updates", ""},
    {"IW_trad", "Online Trading", ""},
    {"IW_tran", "Web Page Translation", ""},
    {"IW_trns", "Transportation", ""},
    {"IW_trvl", "Travel", ""},
    {"IW_vid", "Streaming Video", "video streaming"},
    {"IW_voip", "Internet Telephony", ""},
    {"IW_weap", "Weapons", ""},
    {"IW_whst", "Web Hosting", ""},
};

static struct slice translate(struct slice text, size_t from, size_t to)
{
    for (size_t i = 0; text.size > 0 && i < COUNT(rows); i++) {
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
    const struct slice code = translate(name, NAME, CODE);
    return code.size > 0 ? code : translate(name, SHORT_NAME, CODE);
}

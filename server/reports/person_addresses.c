/*
 * The spellings of a name, each of which search_similar.h looks for: "Jörg O'Neil" is also "jorg oneil" and
 * "joerg oneil". If none is found, the name may be half typed, and is taken for the beginning of an address.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "person_addresses.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "message_sample.h"
#include "protocol/record_outcome.h"
#include "search_similar.h"

/* For each address. One lookup in the index decides. */
#define LOOKING_MS_MAX 500U

_Static_assert(SEARCH_SIMILAR_MAX <= RPC_PERSON_ADDRESSES_MAX,
               "an answer takes all that are found");

enum spelling { SPELLING_TYPED, SPELLING_PLAIN, SPELLING_DOUBLED, SPELLING_COUNT };

/* Folded letters, and what an address has in their place in the second and third spelling. */
static const char *const letters[][SPELLING_COUNT] = {
    {"ä", "a", "ae"},       {"öø", "o", "oe"},     {"ü", "u", "ue"},     {"å", "a", "aa"},
    {"æ", "ae", "ae"},      {"àáâãāăą", "a", "a"}, {"çćč", "c", "c"},    {"ďđð", "d", "d"},
    {"èéêëēėęě", "e", "e"}, {"ğ", "g", "g"},       {"ìíîïīı", "i", "i"}, {"łľ", "l", "l"},
    {"ñńň", "n", "n"},      {"òóôõōő", "o", "o"},  {"ř", "r", "r"},      {"śšşș", "s", "s"},
    {"ťţț", "t", "t"},      {"ùúûūůű", "u", "u"},  {"ýÿ", "y", "y"},     {"źżž", "z", "z"},
    {"'’", "", ""},         {".", " ", " "},
};

static struct slice spell_letter(struct slice letter, enum spelling spelling)
{
    for (size_t i = 0; spelling != SPELLING_TYPED && i < COUNT(letters); i++) {
        if (memmem(letters[i][0], strlen(letters[i][0]), letter.data, letter.size) != NULL) {
            return slice_of(letters[i][spelling]);
        }
    }
    return letter;
}

static struct slice spell(struct report *report, struct slice name, enum spelling spelling)
{
    const unsigned char *bytes = name.data;
    struct buffer text = {0};
    for (size_t at = 0, end = 1; at < name.size; at = end++) {
        /* The further bytes of a letter in UTF-8. */
        while (end < name.size && (bytes[end] & 0xC0U) == 0x80U) {
            end++;
        }
        buffer_print(&text, "%.*s",
                     SLICE_ARG(spell_letter((struct slice){bytes + at, end - at}, spelling)));
    }
    return report_keep_text(report, &text);
}

/* Whether a domain, or the part of an address before the "@", has each word of the name. For an address one word is
 * too few: people share it. */
static bool spells_out(struct slice address, struct slice name)
{
    const struct slice mailbox = slice_before_any(address, "@");
    char words[RECORD_KEY_SIZE_MAX + 1] = "";
    char *rest = NULL;
    size_t count = 0;
    (void)slice_to_text(name, words, sizeof words);
    for (const char *word = strtok_r(words, " ,", &rest); word != NULL;
         word = strtok_r(NULL, " ,", &rest)) {
        if (memmem(mailbox.data, mailbox.size, word, strlen(word)) == NULL) {
            return false;
        }
        count++;
    }
    return count > 1 || !slice_has(address, "@");
}

static struct rpc_search all_mail(void)
{
    return (struct rpc_search){.key = slice_of(record_key_kind_name(RECORD_KEY_CLASS)),
                               .value = slice_of("mail")};
}

static void find_parts(struct report *report, struct slice name, struct similar_values *out)
{
    char dotted[RECORD_KEY_SIZE_MAX + 1] = "";
    (void)slice_to_text(name, dotted, sizeof dotted);
    for (char *at = strchr(dotted, ' '); at != NULL; at = strchr(at, ' ')) {
        *at = '.';
    }
    const struct rpc_search beginning = {.key = slice_of(record_key_kind_name(RECORD_KEY_MAILBOX)),
                                         .value = slice_of(dotted)};
    const struct rpc_search mail = all_mail();
    search_similar_to_value(report, &beginning, beginning.value, out);
    if (out->count == 0) {
        search_similar_to_value(report, &mail, beginning.value, out);
    }
}

static bool has_accepted(const struct message_record *message, struct slice address)
{
    for (size_t i = 0; i < message->outcomes.count; i++) {
        const struct message_outcome *outcome = &message->outcomes.items[i];
        if (message_disposition_is(outcome->disposition, MESSAGE_REJECTED) &&
            slice_equal_caseless(outcome->recipient, address)) {
            return false;
        }
    }
    return true;
}

/* An address that the gateway has always rejected is nobody's. True, too, if the time runs out. */
static bool is_recipient(struct report *report, struct slice address)
{
    struct search_choice choice = {RECORD_KEY_RECIPIENT, address};
    struct search_plan plan = search_plan_all((struct period){0}, "");
    search_plan_add(&plan, (struct search_term){.choices = &choice, .count = 1});
    report->end_at_ms = clock_monotonic_ms() + LOOKING_MS_MAX;
    return message_sample_take(report, plan, (struct message_test){has_accepted, address})
               .is_found ||
           clock_monotonic_ms() >= report->end_at_ms;
}

static bool is_wanted(struct report *report, const struct rpc_person *person, struct slice value)
{
    return memchr(value.data, '@', value.size) != NULL &&
           (!person->recipients || is_recipient(report, value));
}

static bool is_new_spelling(const struct slice spellings[SPELLING_COUNT], enum spelling at)
{
    return at == SPELLING_TYPED || !slice_equal(spellings[at], spellings[at - 1]);
}

/* Returns whether the whole name has exactly one address. */
static bool find_anywhere(struct report *report, const struct slice spellings[SPELLING_COUNT],
                          struct similar_values *out)
{
    const struct rpc_search mail = all_mail();
    const bool is_word = !slice_has(spellings[SPELLING_TYPED], " ");
    for (enum spelling at = SPELLING_TYPED; at < SPELLING_COUNT; at++) {
        if (!is_new_spelling(spellings, at)) {
            continue;
        }
        search_similar_to_name(report, &(struct rpc_search){0}, spellings[at], out);
        /* The index has only the beginnings of recipients, so a surname is looked for in the newest mail. */
        if (is_word) {
            search_similar_to_word(report, &mail, spellings[at], out);
        }
    }
    const bool is_only = out->count == 1;
    if (out->count == 0 || is_word) {
        find_parts(report, spellings[SPELLING_PLAIN], out);
    }
    return is_only;
}

struct rpc_person_addresses person_addresses_find(struct report *report,
                                                  const struct rpc_person *person)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice folded = {0};
    struct slice spellings[SPELLING_COUNT];
    struct similar_values found = {0};
    if (!record_key_normalise(RECORD_KEY_USER, person->name, room, &folded)) {
        return (struct rpc_person_addresses){0};
    }
    const struct rpc_search own_mail = {.key = slice_of(record_key_kind_name(RECORD_KEY_RECIPIENT)),
                                        .value = person->to};
    for (enum spelling at = SPELLING_TYPED; at < SPELLING_COUNT; at++) {
        spellings[at] = spell(report, folded, at);
        if (person->to.size > 0 && is_new_spelling(spellings, at)) {
            search_similar_to_sender(report, &own_mail, spellings[at], &found);
        }
    }
    const bool has_written = found.count > 0;
    const bool is_only = has_written ? !found.is_partial : find_anywhere(report, spellings, &found);
    struct slice *addresses = arena_alloc(&report->arena, found.count, sizeof *addresses);
    struct rpc_person_addresses answer = {.addresses.items = addresses};
    for (size_t i = 0; i < found.count; i++) {
        const struct slice value = found.items[i].value;
        if (has_written || is_wanted(report, person, value)) {
            addresses[answer.addresses.count++] = value;
        }
    }
    for (size_t i = 0; is_only && answer.addresses.count == 1 && i < SPELLING_COUNT; i++) {
        answer.sure = answer.sure || spells_out(addresses[0], spellings[i]);
    }
    return answer;
}

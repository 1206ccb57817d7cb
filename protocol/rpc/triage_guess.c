/*
 * The guesses of a triage in words, for the terminal and the report of a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/triage.h"

static const struct triage_guess_words rows[] = {
    {"by_subject", "the mail was identified without its Message-ID or MID", NULL},
    {"quoted", "the quoted mail was examined", "for the one around it, give its headers alone"},
    {"several", "several messages fit equally; the nearest in time was taken", NULL},
    {"holds_another", "the mail quotes or holds another, which was not examined", NULL},
    {"own_sender",
     "the sender is one of yours. If this is a report or a victim's answer, the mail in it was not "
     "examined",
     "give that mail's .eml file or headers"},
    {"short_history", "the logs begin less than a week earlier, so common things may seem new",
     NULL},
    {"same_subject", "the wave rests on the subject of a familiar sender", NULL},
    {"same_sender", "other mail of its sender, domain or Reply-To may belong to the wave",
     "--use sender or sender_subject takes that in"},
    {"subject_outside", "other mail with this subject may belong to the wave",
     "--use subject takes that in"},
    {"malware_outside", "mail outside the wave shares a file that may be malware",
     "--use with that file's SHA-256 takes it in"},
    {"unlogged",
     "the log lacks this mail's link or file, so copies from other senders may be missing",
     "try --use subject, or --ignore the link if it is your own banner's"},
    {"set_aside", "a new link or file seems harmless, so its mail and clicks are left out",
     "--use takes it in"},
    {"carried",
     "a link carries another, and the logs do not show which is malicious, so messages and clicks "
     "may be missing",
     "--use with the malicious host takes them in"},
    {"left_out", "known senders' other mail with the same link or file is left out", NULL},
    {"content_only", "some messages share only a link or file with this mail, and may be unrelated",
     NULL},
    {"began_earlier", "the wave may have begun earlier, so mail and clicks may be missing",
     "try an earlier --since"},
    {"no_links", "the bait may be a familiar or unlogged link, so clicks may be missing", NULL},
    {"no_web", "no web request of the period is stored, so clicks are unknown", NULL},
    {"wrapped", "who requested only a link's wrapper may have been warned off", NULL},
    {"reply_to", "messages without a logged Reply-To are assumed to have this mail's", NULL},
    {"automatic", "a reply may be automatic, or not delivered", NULL},
    {"cut", "the mail has more links, files or parts than were examined", NULL},
};

const struct triage_guess_words *triage_guess_words_find(struct slice code)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (slice_equal(code, slice_of(rows[i].code))) {
            return &rows[i];
        }
    }
    return NULL;
}

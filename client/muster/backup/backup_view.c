/*
 * The lines of a backup's header.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup_view.h"

#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"

int backup_view_header(struct cli *cli, const struct snapshot_header *header)
{
    struct column columns[] = {
        {"cluster", "cluster", COLUMN_TEXT},
        {"cluster id", "cluster_id", COLUMN_TEXT},
        {"lineage", "lineage", COLUMN_TEXT},
        {"entry", "index", COLUMN_TEXT},
        {"term", "term", COLUMN_TEXT},
        {"taken", "taken_at_ms", COLUMN_TIME},
        {"on", "node", COLUMN_TEXT},
        {"by muster", "version", COLUMN_TEXT},
        {"members", "members", COLUMN_COUNT},
        {"records produced", "produced", COLUMN_COUNT},
        {"not exported", "pending", COLUMN_COUNT},
        {"size of the state", "image_size", COLUMN_COUNT},
        {"digest", "digest", COLUMN_TEXT},
        {"cluster key", "key_epoch", COLUMN_TEXT},
        {"folder for pieces", "piece_folder", COLUMN_TEXT},
    };
    int exit_code = 0;
    if (output_json(cli, &snapshot_header_codec, header, &exit_code)) {
        return exit_code;
    }
    size_t count = COUNT(columns) - (header->pieces == 0);
    /* A cluster that has never exported a record does not use the export. */
    if (header->pending == header->produced) {
        output_hide(cli, "pending", columns, &count);
    }
    exit_code = output_facts(cli, &snapshot_header_codec, header, columns, count);
    const struct snapshot_recipient *keys = header->recovery_keys.items;
    for (size_t i = 0; i < header->recovery_keys.count; i++) {
        (void)printf("%s%s%s", i == 0 ? "Sealed to the recovery key " : ", ",
                     output_safe(&cli->arena, keys[i].id),
                     i + 1 == header->recovery_keys.count ? ".\n" : "");
    }
    return exit_code;
}

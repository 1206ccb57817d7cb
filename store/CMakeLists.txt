add_room(store
    SOURCES command.c command_fields.c command_fields_records.c refusal.c seal.c keyring.c
            mix.c head.c txn.c txn_scan.c rows.c record_row.c action_row.c audit.c
            search_block.c search_row.c search_run.c search_time.c search_index.c search_stretch.c search_walk.c
            packed_keys.c key_filter.c key_memo.c run_filter.c search_tail.c unflushed.c
            apply.c apply_audit.c apply_cluster.c apply_member.c apply_recovery.c apply_key.c sealed_rows.c apply_registration.c apply_deregistration.c apply_credential.c apply_records.c
            apply_export.c apply_action.c store.c reader.c digest.c checkpoint.c verify.c verify_child.c scrub.c image.c query_cluster.c query_records.c query_audit.c
            query_search.c query_count.c query_story.c query_action.c
            case_row.c case_difference.c case_step.c case_change.c apply_casebook.c apply_case_cloud.c query_casebook.c
    DOOR    command.h command_table.h seal.h store.h
    USES    base
    NEEDS   PkgConfig::LMDB OpenSSL::Crypto Threads::Threads)

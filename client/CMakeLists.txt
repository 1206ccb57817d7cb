add_room(client
    SOURCES
        protocol/csv.c
        protocol/join_proof.c
        protocol/join_token.c
        protocol/network.c
        protocol/protocol.c
        protocol/protocol_casebook.c
        protocol/protocol_cluster.c
        protocol/protocol_common.c
        protocol/protocol_pivot.c
        protocol/protocol_records.c
        protocol/protocol_recovery.c
        protocol/protocol_report.c
        protocol/protocol_service.c
        protocol/record.c
        protocol/record_answer.c
        protocol/record_class.c
        protocol/record_derived.c
        protocol/record_fold.c protocol/record_inherit.c
        protocol/record_form.c
        protocol/record_key.c
        protocol/record_outcome.c
        protocol/record_verdict.c
        protocol/recovery_key.c
        protocol/rpc_error.c
        protocol/rpc_frame.c
        protocol/rpc_level.c
        protocol/snapshot_file.c
        protocol/unicode_fold.c
        ctim/ctim_casebook.c
        ctim/ctim_report.c
        ctim/json_write.c
        ctim/kept_back.c
        ctim/sighting.c
        connection/connection.c
        connection/json_params.c
        connection/json_view.c
        connection/known_nodes.c
        connection/reply.c
        connection/rpc_request.c
        connection/transport.c
        connection/witnesses.c
        inputs/access.c
        inputs/access_line.c
        inputs/access_w3c.c
        inputs/cef.c
        inputs/cef_line.c
        inputs/encoded_words.c
        inputs/input.c
        inputs/line_log.c
        inputs/line_reader.c
        inputs/log_checkpoint.c
        inputs/log_files.c
        inputs/log_folder.c
        inputs/log_follow.c
        inputs/log_kind.c
        inputs/log_unpack.c
        inputs/mail_appliances.c
        inputs/mail_connections.c
        inputs/mail_content.c
        inputs/mail_context.c
        inputs/mail_draft.c
        inputs/mail_facts.c
        inputs/mail_logs.c
        inputs/mail_logs_connection.c
        inputs/mail_logs_event.c
        inputs/mail_logs_file.c
        inputs/mail_logs_frame.c
        inputs/mail_logs_message.c
        inputs/mail_logs_time.c
        inputs/mail_memory.c
        inputs/mail_messages.c
        inputs/mail_origin.c
        inputs/mail_outcomes.c
        inputs/mail_samples.c
        inputs/number_map.c
        inputs/observables.c
        inputs/pasted.c
        inputs/scanner.c
        inputs/mail_parts.c
        inputs/syslog.c
        inputs/text_scan.c
        inputs/time_zone.c
        feed/feed_batch.c
        feed/feed_link.c
    DOOR
        cases.h
        cluster_key.h
        connection.h
        csv.h
        ctim_casebook.h
        json_params.h
        json_view.h
        json_write.h
        pivot.h
        mail_report.h
        method_table.h
        protocol.h
        record.h
        recovery.h
        rpc_frame.h
        sighting.h
        snapshot.h
    USES base
    NEEDS OpenSSL::SSL PkgConfig::JANSSON PkgConfig::ZLIB)

add_program(muster
    SOURCES
        muster/cli.c
        muster/cli_ask.c
        muster/cli_commands.c
        muster/cli_completion.c
        muster/cli_help.c
        muster/cli_output.c
        muster/cli_pasted.c
        muster/cmd.c
        muster/cmd_casebook.c
        muster/cmd_cluster.c
        muster/cmd_credentials.c
        muster/cmd_doctor.c
        muster/cmd_export.c
        muster/cmd_follow.c
        muster/cmd_inspect.c
        muster/cmd_join.c
        muster/cmd_key.c
        muster/cmd_notify.c
        muster/cmd_operator.c
        muster/cmd_records.c
        muster/cmd_pivot.c
        muster/cmd_recover.c
        muster/cmd_registration.c
        muster/cmd_report.c
        muster/cmd_saved.c
        muster/cmd_settings.c
        muster/cmd_snapshot.c
        muster/cmd_status.c
        muster/cmd_story.c
        muster/doctor_cluster.c
        muster/doctor_outside.c
        muster/muster_main.c
        muster/notice_channel.c
        muster/notices.c
        muster/snapshot_folder.c
        muster/way.c
    USES client
    NEEDS PkgConfig::SMARTCOLS)

add_program(muster-feed
    SOURCES
        feed/feed_main.c
        feed/feed_options.c
        feed/feed_summary.c
        feed/feed_unnamed.c
        feed/syslog_server.c
        feed/syslog_spool.c
        feed/syslog_tls.c
    USES client
    NEEDS PkgConfig::JANSSON PkgConfig::UV Threads::Threads)

# The page is built by npm, which fetches its packages. Without npm or a network, muster-web lacks
# only the page, and serves a note at "/". The placeholder file is dated 1970, so that the next build tries again.
find_program(NPM npm)
set(page ${CMAKE_CURRENT_SOURCE_DIR}/web/page)
option(WEB_PAGE "Build the web page into muster-web" ON)
set(page_files web/web_no_page.c)
if(WEB_PAGE AND NPM AND EXISTS ${page}/make_page.sh)
    set(page_files ${CMAKE_CURRENT_BINARY_DIR}/page_files.c)
    file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS ${page}/src/* ${page}/*.json ${page}/*.mjs)
    add_custom_command(OUTPUT ${page_files}
        COMMAND sh -c "\"$1\" \"$2\" \"$3\" || { echo 'muster-web: the page was not built' >&2; cp \"$4\" \"$3\"; touch -d @1 \"$3\"; }"
            page ${page}/make_page.sh ${CMAKE_CURRENT_BINARY_DIR}/page ${page_files}
            ${CMAKE_CURRENT_SOURCE_DIR}/web/web_no_page.c
        DEPENDS ${page_sources} ${page}/make_page.sh ${page}/index.html
        VERBATIM)
endif()
add_program(muster-web
    SOURCES
        web/web_api.c
        web/web_certificate.c
        web/web_events.c
        web/web_file.c
        web/web_guests.c
        web/web_hosts.c
        web/web_main.c
        web/web_metrics.c
        web/web_node.c
        web/web_relay.c
        web/web_server.c
        ${page_files}
    USES client
    NEEDS PkgConfig::MICROHTTPD PkgConfig::JANSSON OpenSSL::Crypto Threads::Threads)
target_include_directories(muster-web PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/web)

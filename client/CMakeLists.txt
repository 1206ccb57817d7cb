add_room(client
    SOURCES
        connection/connection.c
        connection/json_params.c
        connection/json_view.c
        connection/known_nodes.c
        connection/mail_reader.c
        connection/reply.c
        connection/rpc_request.c
        connection/transport.c
        connection/witnesses.c
        parse/access_line.c
        parse/access_w3c.c
        parse/cef_line.c
        parse/encoded_words.c
        parse/html_escapes.c
        parse/line_kind.c
        parse/line_reader.c
        parse/log_kind.c
        parse/mail_appliances.c
        parse/mail_logs_connection.c
        parse/mail_logs_event.c
        parse/mail_logs_file.c
        parse/mail_logs_frame.c
        parse/mail_logs_link.c
        parse/mail_logs_message.c
        parse/siem_csv.c
        parse/siem_json.c
        parse/siem_line.c
        parse/siem_row.c
        parse/syslog.c
        parse/text_scan.c
        parse/time_zone.c
        parse/utf16.c
        assemble/access.c
        assemble/cef.c
        assemble/input.c
        assemble/line_log.c
        assemble/mail_zones.c
        assemble/mail_clock.c
        assemble/mail_connections.c
        assemble/mail_content.c
        assemble/mail_context.c
        assemble/mail_draft.c
        assemble/mail_facts.c
        assemble/mail_logs.c
        assemble/mail_logs_time.c
        assemble/mail_memory.c
        assemble/mail_messages.c
        assemble/mail_origin.c
        assemble/mail_outcomes.c
        assemble/mail_roster.c
        assemble/mail_samples.c
        assemble/number_map.c
        assemble/scanner.c
        tail/log_checkpoint.c
        tail/log_contents.c
        tail/log_ends.c
        tail/log_files.c
        tail/log_folder.c
        tail/log_follow.c
        tail/log_layers.c
        tail/log_scratch.c
        tail/log_stage.c
        tail/log_survey.c
        tail/log_unpack.c
        tail/siem_sort.c
        tail/zip_end.c
        feed/feed_batch.c
        feed/feed_link.c
        feed/feed_old.c
    DOOR connection.h json_params.h json_view.h mail_reader.h
    USES base protocol
    NEEDS OpenSSL::SSL PkgConfig::ARCHIVE PkgConfig::JANSSON PkgConfig::ZLIB)

add_program(muster
    SOURCES
        muster/appliance_label.c
        muster/audit_text.c
        muster/cli.c
        muster/cli_aliases.c
        muster/cli_ask.c
        muster/cli_commands.c
        muster/cli_completion.c
        muster/cli_help.c
        muster/cli_output.c
        muster/cli_pasted.c
        muster/cli_search.c
        muster/cli_terms.c
        muster/cli_wrap.c
        muster/cmd.c
        muster/cmd_access.c
        muster/cmd_affected.c
        muster/cmd_appliance.c
        muster/cmd_archive.c
        muster/cmd_casebook.c
        muster/cmd_cloud.c
        muster/cmd_cluster.c
        muster/cmd_credentials.c
        muster/cmd_directory.c
        muster/cmd_alert.c
        muster/cmd_api_token.c
        muster/cmd_proxy.c
        muster/cmd_doctor.c
        muster/cmd_domain.c
        muster/cmd_entry.c
        muster/cmd_remedy.c
        muster/cmd_contain.c
        muster/cmd_indicators.c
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
        muster/cmd_resume.c
        muster/cmd_retention.c
        muster/cmd_saved.c
        muster/cmd_settings.c
        muster/cmd_setup.c
        muster/cmd_snapshot.c
        muster/cmd_status.c
        muster/cmd_story.c
        muster/cmd_triage.c
        muster/cmd_try.c
        muster/doctor_cluster.c
        muster/doctor_host.c
        muster/doctor_outside.c
        muster/muster_main.c
        muster/notice_channel.c
        muster/notice_webhook.c
        muster/notices.c
        muster/outside_server.c
        muster/result_text.c
        muster/setup.c
        muster/setup_address.c
        muster/setup_answers.c
        muster/setup_certificate.c
        muster/setup_cluster.c
        muster/setup_file.c
        muster/setup_node.c
        muster/setup_services.c
        muster/setup_unit.c
        muster/snapshot_folder.c
        muster/stranded.c
        muster/try_programs.c
        muster/try_read.c
        muster/try_sources.c
        muster/way.c
    USES client
    NEEDS PkgConfig::SMARTCOLS ${CMAKE_DL_LIBS})

# A hostile mail meets GMime in this program alone. `muster` and `muster-web` start it.
add_library(mime STATIC mime/mime_date.c mime/mime_html.c mime/mime_mail.c mime/mime_text.c)
target_link_libraries(mime PUBLIC protocol PRIVATE client room_flags PkgConfig::GMIME)
target_include_directories(mime PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
set_property(TARGET mime PROPERTY ROOM_FOLDERS ${CMAKE_CURRENT_SOURCE_DIR}/mime)

add_executable(muster-mime mime/mime_main.c)
target_link_libraries(muster-mime PRIVATE mime client room_flags)
target_link_options(muster-mime PRIVATE -pie)
install(TARGETS muster-mime RUNTIME DESTINATION libexec/muster)
add_dependencies(muster muster-mime)

add_program(muster-feed
    SOURCES
        feed/feed_losses.c
        feed/feed_mixture.c
        feed/feed_main.c
        feed/feed_options.c
        feed/feed_report.c
        feed/feed_stdin.c
        feed/feed_summary.c
        feed/feed_unnamed.c
        feed/syslog_losses.c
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
    # A problem or refusal that the page cannot word does fail the build.
    add_custom_command(OUTPUT ${page_files}
        COMMAND node ${page}/check_codes.mjs ${PROJECT_SOURCE_DIR}
        COMMAND sh -c "\"$1\" \"$2\" \"$3\" || { echo 'muster-web: the page was not built' >&2; cp \"$4\" \"$3\"; touch -d @1 \"$3\"; }"
            page ${page}/make_page.sh ${CMAKE_CURRENT_BINARY_DIR}/page ${page_files}
            ${CMAKE_CURRENT_SOURCE_DIR}/web/web_no_page.c
        DEPENDS ${page_sources} ${page}/make_page.sh ${page}/index.html
            ${PROJECT_SOURCE_DIR}/server/health/problem_table.h ${PROJECT_SOURCE_DIR}/store/apply/refusal.c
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
        web/web_openapi.c
        web/web_params.c
        web/web_proxy.c
        web/web_relay.c
        web/web_server.c
        web/web_triage.c
        ${page_files}
    USES client
    NEEDS PkgConfig::MICROHTTPD PkgConfig::JANSSON OpenSSL::Crypto Threads::Threads)
add_dependencies(muster-web muster-mime)
target_include_directories(muster-web PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/web)

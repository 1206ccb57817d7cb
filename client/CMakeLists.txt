add_room(client
    SOURCES
        connection/connection.c
        connection/json_params.c
        connection/json_view.c
        connection/known_nodes.c
        connection/reply.c
        connection/rpc_request.c
        connection/transport.c
        connection/witnesses.c
        parse/access_agent.c
        parse/access_line.c
        parse/access_w3c.c
        parse/cef_line.c
        parse/charset.c
        parse/encoded_words.c
        parse/html_escapes.c
        parse/line_cuts.c
        parse/line_kind.c
        parse/gateway_list.c
        parse/line_reader.c
        parse/log_kind.c
        parse/mail_appliances.c
        parse/mail_logs_connection.c
        parse/mail_logs_cut.c
        parse/mail_logs_event.c
        parse/mail_logs_file.c
        parse/mail_logs_frame.c
        parse/mail_logs_link.c
        parse/mail_logs_message.c
        parse/siem_column.c
        parse/siem_csv.c
        parse/siem_json.c
        parse/siem_line.c
        parse/siem_row.c
        parse/siem_text.c
        parse/siem_time.c
        parse/syslog.c
        parse/text_scan.c
        parse/time_zone.c
        parse/utf16.c
        assemble/access.c
        assemble/cef.c
        assemble/input.c
        assemble/line_log.c
        assemble/mail_zones.c
        assemble/mail_claim.c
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
        tail/log_codec.c
        tail/log_contents.c
        tail/log_ends.c
        tail/log_files.c
        tail/log_folder.c
        tail/log_follow.c
        tail/log_layers.c
        tail/log_rotation.c
        tail/log_scratch.c
        tail/log_stage.c
        tail/log_survey.c
        tail/log_unpack.c
        tail/member_name.c
        tail/siem_hosts.c
        tail/siem_sort.c
        tail/zip_end.c
        feed/feed_batch.c
        feed/feed_clocks.c
        feed/feed_gaps.c
        feed/feed_gaps_file.c
        feed/feed_link.c
        feed/feed_old.c
        feed/feed_senders.c
        feed/feed_shifts.c
        feed/feed_unread.c
        feed/syslog_losses.c
    DOOR connection.h json_params.h json_view.h
    USES base protocol
    NEEDS OpenSSL::SSL PkgConfig::ARCHIVE PkgConfig::JANSSON PkgConfig::ZLIB PkgConfig::LZMA PkgConfig::ZSTD BZip2::BZip2)

# All of `muster` but its main(), so that a test can read command lines.
add_library(tool STATIC
    muster/cli/cli.c
    muster/cli/cli_aliases.c
    muster/cli/cli_ask.c
    muster/cli/cli_commands.c
    muster/cli/cli_completion.c
    muster/cli/cli_help.c
    muster/cli/cli_manual.c
    muster/cli/cli_notes.c
    muster/cli/cli_output.c
    muster/cli/cli_parse.c
    muster/cli/cli_pasted.c
    muster/cli/cli_progress.c
    muster/cli/cli_search.c
    muster/cli/cli_slips.c
    muster/cli/cli_terms.c
    muster/cli/cli_wrap.c
    muster/cli/cmd.c
    muster/cli/cmd_completion.c
    muster/cli/outside_server.c
    muster/cli/status_view.c
    muster/try/cmd_try.c
    muster/try/try_programs.c
    muster/try/try_read.c
    muster/try/try_sources.c
    muster/try/try_summary.c
    muster/site/cmd_appliance.c
    muster/site/cmd_appliance_login.c
    muster/site/cmd_archive.c
    muster/site/cmd_domain.c
    muster/site/cmd_m365.c
    muster/site/cmd_retention.c
    muster/access/cmd_access.c
    muster/access/cmd_api_token.c
    muster/access/cmd_audit.c
    muster/access/cmd_directory.c
    muster/access/cmd_sso.c
    muster/access/cmd_user.c
    muster/cloud/cloud_lines.c
    muster/cloud/cmd_cloud.c
    muster/cloud/cmd_credentials.c
    muster/cloud/cmd_export.c
    muster/cloud/cmd_registration.c
    muster/cloud/way.c
    muster/investigate/appliance_label.c
    muster/investigate/cmd_alert.c
    muster/investigate/cmd_delivery.c
    muster/investigate/cmd_case.c
    muster/investigate/cmd_case_contain.c
    muster/investigate/cmd_case_left.c
    muster/investigate/cmd_case_progress.c
    muster/investigate/cmd_removal.c
    muster/investigate/contain_choice.c
    muster/investigate/contain_question.c
    muster/investigate/contain_view.c
    muster/investigate/email_view.c
    muster/investigate/text_defang.c
    muster/investigate/remedy_progress.c
    muster/investigate/cmd_case_report.c
    muster/investigate/cmd_blocklist.c
    muster/investigate/cmd_mailbox.c
    muster/investigate/cmd_pivot.c
    muster/investigate/cmd_quarantine.c
    muster/investigate/cmd_records_follow.c
    muster/investigate/cmd_records_import.c
    muster/investigate/cmd_records_gap.c
    muster/investigate/cmd_records_search.c
    muster/investigate/cmd_records_show.c
    muster/investigate/cmd_report.c
    muster/investigate/cmd_report_affected.c
    muster/investigate/cmd_report_indicators.c
    muster/investigate/cmd_triage.c
    muster/investigate/cmd_watch.c
    muster/investigate/import_expiry.c
    muster/investigate/remedy_call.c
    muster/investigate/result_text.c
    muster/cluster/cmd_cluster.c
    muster/cluster/cmd_cluster_certificates.c
    muster/cluster/cmd_cluster_join.c
    muster/cluster/cmd_cluster_key.c
    muster/cluster/cmd_cluster_members.c
    muster/cluster/cmd_cluster_recover.c
    muster/cluster/cmd_cluster_recovery_key.c
    muster/cluster/cmd_cluster_resume.c
    muster/cluster/cmd_cluster_settings.c
    muster/cluster/cmd_cluster_token.c
    muster/cluster/cmd_describe.c
    muster/cluster/cmd_digest.c
    muster/cluster/cmd_node.c
    muster/cluster/cmd_node_saved.c
    muster/cluster/cmd_status.c
    muster/cluster/cmd_version.c
    muster/cluster/stranded.c
    muster/notify/alert_webhook.c
    muster/notify/cmd_notify.c
    muster/notify/notice_channel.c
    muster/notify/notice_curl.c
    muster/notify/notice_sender.c
    muster/notify/notice_smtp.c
    muster/notify/notice_webhook.c
    muster/notify/notices.c
    muster/backup/cmd_backup.c
    muster/backup/cmd_backup_copy.c
    muster/backup/cmd_backup_list.c
    muster/backup/cmd_backup_save.c
    muster/backup/backup_file.c
    muster/backup/backup_room.c
    muster/backup/backup_save.c
    muster/backup/backup_view.c
    muster/backup/copy_ledger.c
    muster/backup/copy_ledger_file.c
    muster/backup/copy_packs.c
    muster/backup/copy_plan.c
    muster/backup/copy_prune.c
    muster/backup/copy_survey.c
    muster/backup/draft_file.c
    muster/backup/kept_backups.c
    muster/backup/night_copy.c
    muster/backup/night_folder.c
    muster/backup/pack_prune.c
    muster/backup/pack_writer.c
    muster/backup/piece_index.c
    muster/backup/read_back_log.c
    muster/backup/sftp_copy.c
    muster/backup/sftp_link.c
    muster/backup/sftp_login.c
    muster/backup/snapshot_fetch.c
    muster/backup/snapshot_folder.c
    muster/backup/snapshot_proof.c
    muster/setup/cmd_setup.c
    muster/setup/setup.c
    muster/setup/setup_address.c
    muster/setup/setup_answers.c
    muster/setup/setup_backup.c
    muster/setup/setup_certificate.c
    muster/setup/setup_cluster.c
    muster/setup/setup_file.c
    muster/setup/setup_node.c
    muster/setup/setup_proxy.c
    muster/setup/setup_restore.c
    muster/setup/setup_secrets.c
    muster/setup/setup_services.c
    muster/setup/setup_unit.c
    muster/doctor/cmd_doctor.c
    muster/doctor/cmd_node_report.c
    muster/doctor/doctor_cluster.c
    muster/doctor/doctor_host.c
    muster/doctor/doctor_outside.c
    muster/doctor/doctor_report.c)
target_link_libraries(tool PUBLIC client PRIVATE room_flags PkgConfig::JANSSON ${CMAKE_DL_LIBS})
target_include_directories(tool PUBLIC muster PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})

add_program(muster SOURCES muster/muster_main.c USES tool)

# A hostile mail meets GMime, libgsf and gumbo in this program alone. `muster` and `muster-web` start it.
add_library(mime STATIC mime/mime_block.c mime/mime_container.c mime/mime_date.c mime/mime_header.c mime/mime_html.c
    mime/mime_mail.c mime/mime_outlook.c mime/mime_parse.c mime/mime_prose.c mime/mime_quote.c
    mime/mime_rtf.c
    mime/mime_source.c mime/mime_text.c)
target_link_libraries(mime PUBLIC protocol PRIVATE client room_flags PkgConfig::GMIME PkgConfig::GSF
    PkgConfig::GUMBO)
target_include_directories(mime PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
set_property(TARGET mime PROPERTY ROOM_FOLDERS ${CMAKE_CURRENT_SOURCE_DIR}/mime)

add_executable(muster-mime mime/mime_main.c mime/mime_sandbox.c)
target_link_libraries(muster-mime PRIVATE mime client room_flags)
target_link_options(muster-mime PRIVATE -pie)
install(TARGETS muster-mime RUNTIME DESTINATION libexec/muster)
add_dependencies(muster muster-mime)

add_program(muster-feed
    SOURCES
        feed/feed_admission.c
        feed/feed_kept.c
        feed/feed_losses.c
        feed/feed_mixture.c
        feed/feed_main.c
        feed/feed_offsets.c
        feed/feed_options.c
        feed/feed_report.c
        feed/feed_stdin.c
        feed/feed_summary.c
        feed/feed_unnamed.c
        feed/syslog_server.c
        feed/syslog_spool.c
        feed/syslog_tls.c
    USES client
    NEEDS PkgConfig::JANSSON PkgConfig::UV Threads::Threads)

add_executable(rpc_doc web/rpc_doc.c)
target_link_libraries(rpc_doc PRIVATE protocol room_flags)

# The page's types, for its build and its tests. An unchanged text keeps its date.
add_executable(page_types web/page_types.c)
target_link_libraries(page_types PRIVATE client room_flags)
set(types ${CMAKE_CURRENT_BINARY_DIR}/types.ts)
add_custom_command(OUTPUT ${types}
    COMMAND page_types > ${types}.new
    COMMAND ${CMAKE_COMMAND} -E copy_if_different ${types}.new ${types}
    DEPENDS page_types
    VERBATIM)
add_custom_target(types_ts ALL DEPENDS ${types})

# The page is built by npm, which fetches its packages. Without the page, muster-web serves a note at "/".
option(WEB_PAGE "Build the web page and the manual into muster-web" ON)
set(page_files web/web_no_page.c)
if(WEB_PAGE)
    find_program(NPM npm)
    if(NOT NPM)
        message(FATAL_ERROR "npm is missing, and the web page needs it. Install it (deploy/packages build), "
            "or leave the page out with -DWEB_PAGE=OFF.")
    endif()
    find_program(MKDOCS mkdocs)
    if(NOT MKDOCS)
        message(FATAL_ERROR "mkdocs is missing, and the manual needs it. Install it (deploy/packages build), "
            "or leave the page and the manual out with -DWEB_PAGE=OFF.")
    endif()
    set(manual ${CMAKE_CURRENT_BINARY_DIR}/manual)
    file(GLOB_RECURSE manual_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/* web/manual/*)
    # An unchanged text keeps its date, so that a change in the library does not build the manual again.
    set(rpc_page ${CMAKE_CURRENT_BINARY_DIR}/rpc.md)
    add_custom_command(OUTPUT ${rpc_page}
        COMMAND rpc_doc --fields > ${rpc_page}.new
        COMMAND ${CMAKE_COMMAND} -E copy_if_different ${rpc_page}.new ${rpc_page}
        DEPENDS rpc_doc
        VERBATIM)
    add_custom_command(OUTPUT ${manual}/sections.json
        COMMAND ${CMAKE_COMMAND} -E env PYTHONDONTWRITEBYTECODE=1 RPC_PAGE=${rpc_page}
            ${MKDOCS} build --quiet --config-file ${PROJECT_SOURCE_DIR}/mkdocs.yml --site-dir ${manual}
        DEPENDS ${manual_sources} ${rpc_page} ${PROJECT_SOURCE_DIR}/mkdocs.yml
        VERBATIM)
    set(page ${CMAKE_CURRENT_SOURCE_DIR}/web/page)
    set(page_files ${CMAKE_CURRENT_BINARY_DIR}/page_files.c)
    file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS ${page}/src/* ${page}/*.json ${page}/*.mjs)
    add_custom_command(OUTPUT ${page_files}
        COMMAND ${page}/make_page.sh ${CMAKE_CURRENT_BINARY_DIR}/page ${page_files} ${manual} ${types}
        DEPENDS ${page_sources} ${page}/make_page.sh ${page}/index.html ${page}/icon.svg
            ${CATALOGUE_SOURCES} ${manual}/sections.json ${types}
        VERBATIM)
endif()
add_custom_target(page DEPENDS ${page_files})
add_dependencies(page types_ts)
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
add_dependencies(muster-web muster-mime page)
target_include_directories(muster-web PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/web)

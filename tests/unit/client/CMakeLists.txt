# Programs of this folder.
add_library(merge_harness STATIC merge_harness.c)
target_include_directories(merge_harness PUBLIC ${PROJECT_SOURCE_DIR}/server)
target_link_libraries(merge_harness PUBLIC server test_support PRIVATE room_flags)
add_unit_test(client mail_padding_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client message_merge_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client mail_logs_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client mail_story_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client mail_line_test run ci)
add_unit_test(client cef_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client cli_test run ci NEEDS tool)
add_unit_test(client connection_test run ci NEEDS Threads::Threads)
set(message_values ${PROJECT_SOURCE_DIR}/tests/unit/protocol)
add_unit_test(client json_params_test run ci SOURCES ${message_values}/message_values.c)
add_unit_test(client json_view_test run ci SOURCES ${message_values}/message_values.c NEEDS PkgConfig::JANSSON)
target_include_directories(json_params_test PRIVATE ${message_values})
target_include_directories(json_view_test PRIVATE ${message_values})
add_unit_test(client log_follow_test run ci)
add_unit_test(client log_folder_test run ci NEEDS PkgConfig::ZLIB)
add_unit_test(client siem_test run ci)
add_unit_test(client log_shapes_test run ci SOURCES mail_logs_harness.c)
add_unit_test(client syslog_test run ci)
add_unit_test(client access_test run ci)
add_unit_test(client log_meaning_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client log_facts_test run ci SOURCES mail_logs_harness.c)
add_unit_test(client log_strays_test run ci SOURCES mail_logs_harness.c)
add_unit_test(client scanner_test run ci SOURCES mail_logs_harness.c NEEDS merge_harness)
add_unit_test(client web_metrics_test run ci SOURCES ${PROJECT_SOURCE_DIR}/client/web/web_metrics.c NEEDS Threads::Threads)
target_include_directories(web_metrics_test PRIVATE ${PROJECT_SOURCE_DIR}/client/web)
add_unit_test(client web_server_test run ci
    SOURCES
        ${PROJECT_SOURCE_DIR}/client/web/web_certificate.c
        ${PROJECT_SOURCE_DIR}/client/web/web_hosts.c
        ${PROJECT_SOURCE_DIR}/client/web/web_guests.c
        ${PROJECT_SOURCE_DIR}/client/web/web_server.c
    NEEDS PkgConfig::MICROHTTPD OpenSSL::Crypto Threads::Threads)
target_include_directories(web_server_test PRIVATE ${PROJECT_SOURCE_DIR}/client/web)
add_unit_test(client web_certificate_test run ci SOURCES ${PROJECT_SOURCE_DIR}/client/web/web_certificate.c)
target_include_directories(web_certificate_test PRIVATE ${PROJECT_SOURCE_DIR}/client/web)

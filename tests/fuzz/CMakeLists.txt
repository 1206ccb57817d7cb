# Fuzzers: programs of libFuzzer (clang), built with `cmake --preset fuzz` only. The rooms' code is
# compiled with coverage counters so that the fuzzer sees where its inputs lead.
#
#   add_fuzzer(consensus peer_message_fuzz NEEDS PkgConfig::RAFT)
#
# makes the program from <name>.c, which may see the private headers of the room, and a test that
# runs it for a moment. For longer: tests/fuzz/long. What it is for stands in docs/developers/testing.md.
function(add_fuzzer room name)
    cmake_parse_arguments(PARSE_ARGV 2 fuzzer "" "" "SOURCES;NEEDS")
    if(NOT FUZZERS)
        return()
    endif()
    add_executable(${name} ${name}.c fuzz_input.c ${fuzzer_SOURCES})
    target_include_directories(${name} PRIVATE $<TARGET_PROPERTY:${room},ROOM_FOLDERS>
        ${PROJECT_SOURCE_DIR}/base ${PROJECT_SOURCE_DIR}/tests/unit/support
        ${PROJECT_SOURCE_DIR}/tests/unit/${room})
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${name} PRIVATE ${room} room_flags ${fuzzer_NEEDS})
    add_check(fuzz.${name} - all SLOTS 4
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_for.sh 5 $<TARGET_FILE:${name}> ${PROJECT_BINARY_DIR}/findings)
    add_dependencies(fuzzers ${name})
endfunction()

if(FUZZERS)
    add_custom_target(fuzzers) # All of them, and nothing else.
    add_check(explore.fuzz - all COST 300 SLOTS 16 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/long 5)
    foreach(room base store consensus protocol client mime tool server)
        target_compile_options(${room} PRIVATE -fsanitize=fuzzer-no-link)
    endforeach()
endif()

add_fuzzer(base msgpack_fuzz SOURCES fuzz_value.c NEEDS PkgConfig::MSGPACK)
add_fuzzer(base text_fuzz)
add_fuzzer(protocol coded_fuzz)
add_fuzzer(base tls_chain_fuzz)
add_fuzzer(base x509_fuzz NEEDS OpenSSL::Crypto)
set(unit ${PROJECT_SOURCE_DIR}/tests/unit)
set(store_sources
    fuzz_store.c fuzz_value.c ${unit}/store/store_fixture.c ${unit}/store/store_script.c
    ${unit}/support/scratch.c)
add_fuzzer(store command_fuzz SOURCES ${store_sources} NEEDS PkgConfig::LMDB PkgConfig::CMOCKA)
add_fuzzer(store store_rows_fuzz SOURCES ${store_sources} NEEDS PkgConfig::LMDB PkgConfig::CMOCKA)
add_fuzzer(store record_block_fuzz NEEDS PkgConfig::LMDB PkgConfig::ZSTD)
add_fuzzer(consensus wal_fuzz
    SOURCES ${unit}/support/sim_disk.c
    NEEDS PkgConfig::RAFT PkgConfig::UV)
add_fuzzer(consensus batch_fuzz)
add_fuzzer(consensus peer_message_fuzz NEEDS PkgConfig::RAFT)
add_fuzzer(protocol join_token_fuzz)
add_fuzzer(client rpc_frame_fuzz SOURCES fuzz_value.c NEEDS PkgConfig::JANSSON)
add_fuzzer(client checkpoint_fuzz)
add_fuzzer(protocol snapshot_fuzz SOURCES fuzz_value.c)
add_fuzzer(client mail_logs_fuzz NEEDS server)
if(FUZZERS)
    target_include_directories(mail_logs_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/server)
endif()
add_fuzzer(protocol pasted_fuzz)
add_fuzzer(protocol indicators_fuzz)
add_fuzzer(protocol withheld_fuzz)
add_fuzzer(protocol search_text_fuzz)
add_fuzzer(protocol link_fuzz)
add_fuzzer(protocol roster_fuzz)
add_fuzzer(client syslog_fuzz)
add_fuzzer(client siem_fuzz NEEDS PkgConfig::JANSSON)
add_fuzzer(client log_stage_fuzz)
set(notice ${PROJECT_SOURCE_DIR}/client/muster/notify/notice)
add_fuzzer(client notice_fuzz
    SOURCES ${notice}_curl.c ${notice}_smtp.c
        ${PROJECT_SOURCE_DIR}/client/muster/investigate/text_defang.c
    NEEDS PkgConfig::CURL)
add_fuzzer(client relay_fuzz
    SOURCES ${PROJECT_SOURCE_DIR}/client/web/web_relay.c
    NEEDS PkgConfig::JANSSON Threads::Threads)
add_fuzzer(server cloud_answer_fuzz
    SOURCES fuzz_json.c
    NEEDS PkgConfig::JANSSON PkgConfig::CURL)
add_fuzzer(server graph_wire_fuzz NEEDS PkgConfig::JANSSON PkgConfig::CURL)
add_fuzzer(server probe_fuzz NEEDS PkgConfig::JANSSON PkgConfig::CURL)
add_fuzzer(server bundle_fuzz SOURCES fuzz_json.c fuzz_value.c NEEDS PkgConfig::JANSSON)
add_fuzzer(server archive_fuzz NEEDS PkgConfig::JANSSON)
add_fuzzer(server dialogue_fuzz)
add_fuzzer(server imap_text_fuzz)
add_fuzzer(server term_fuzz)
add_fuzzer(server gateway_reply_fuzz)
add_fuzzer(client packs_fuzz NEEDS tool)
add_fuzzer(client sftp_fuzz NEEDS tool)
add_fuzzer(server pieces_fuzz)
add_fuzzer(server sealed_fuzz NEEDS OpenSSL::Crypto)
if(FUZZERS)
    target_compile_definitions(sealed_fuzz PRIVATE GOLDEN_FOLDER="${unit}/server/golden")
endif()
add_fuzzer(server config_fuzz)
add_fuzzer(server access_files_fuzz NEEDS PkgConfig::JANSSON)
add_fuzzer(server node_file_fuzz NEEDS PkgConfig::UV)
add_fuzzer(server join_answer_fuzz
    SOURCES fuzz_value.c
    NEEDS PkgConfig::UV PkgConfig::CURL PkgConfig::JANSSON)
add_fuzzer(mime outlook_fuzz NEEDS -Wl,--wrap=gsf_infile_msole_new)
add_fuzzer(mime reported_mail_fuzz)

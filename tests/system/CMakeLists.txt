find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Files that programs print are kept in the tree, and up to date.
add_executable(rpc_doc rpc_doc.c)
target_link_libraries(rpc_doc PRIVATE protocol room_flags)
set(generated ${CMAKE_CURRENT_SOURCE_DIR}/generated_test.sh)
add_test(NAME system.rpc_doc
    COMMAND ${generated} ${PROJECT_SOURCE_DIR}/docs/rpc.md $<TARGET_FILE:rpc_doc>)
add_executable(page_types page_types.c)
target_link_libraries(page_types PRIVATE client room_flags)
add_test(NAME system.page_types
    COMMAND ${generated} ${PROJECT_SOURCE_DIR}/client/web/page/src/wire/types.ts $<TARGET_FILE:page_types>)
add_test(NAME system.configuration_doc
    COMMAND ${generated} ${PROJECT_SOURCE_DIR}/docs/configuration.md $<TARGET_FILE:musterd> --print-markdown)
add_executable(refusal_doc refusal_doc.c)
target_link_libraries(refusal_doc PRIVATE store room_flags)
add_test(NAME system.refusal_doc
    COMMAND ${generated} --from "## Refusals" ${PROJECT_SOURCE_DIR}/docs/troubleshooting.md
        $<TARGET_FILE:refusal_doc>)

# The cloud's workers with a real store, against the simulated cloud.
add_library(cloud_world STATIC cloud_world.c)
target_include_directories(cloud_world PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}
    $<TARGET_PROPERTY:server,ROOM_FOLDERS>)
target_compile_definitions(cloud_world PRIVATE SIM_PATH="$<TARGET_FILE:muster-cloudsim>")
target_link_libraries(cloud_world
    PUBLIC server test_support PkgConfig::CURL PkgConfig::JANSSON PkgConfig::UV
    PRIVATE room_flags)
add_dependencies(cloud_world muster-cloudsim)

add_executable(cloud_adapter_test cloud_adapter_test.c)
target_link_libraries(cloud_adapter_test PRIVATE cloud_world room_flags)
add_test(NAME system.cloud_adapter_test COMMAND cloud_adapter_test)
set_tests_properties(system.cloud_adapter_test PROPERTIES TIMEOUT 1200 LABELS "long;released" COST 60)

add_executable(cloud_pivot_test cloud_pivot_test.c)
target_link_libraries(cloud_pivot_test PRIVATE cloud_world room_flags)
add_test(NAME system.cloud_pivot_test COMMAND cloud_pivot_test)
set_tests_properties(system.cloud_pivot_test PROPERTIES TIMEOUT 1200 LABELS "long;released" COST 10)
add_executable(casebook_cloud_test casebook_cloud_test.c)
target_link_libraries(casebook_cloud_test PRIVATE cloud_world room_flags)
add_test(NAME system.casebook_cloud COMMAND casebook_cloud_test)
set_tests_properties(system.casebook_cloud PROPERTIES TIMEOUT 1200 LABELS "long;released" COST 95)
add_executable(connector_rows_test connector_rows_test.c)
target_compile_definitions(connector_rows_test
    PRIVATE CONNECTOR_PATH="${PROJECT_SOURCE_DIR}/tests/connectorsim/connectorsim.py" PYTHON_PATH="${Python3_EXECUTABLE}")
target_link_libraries(connector_rows_test PRIVATE cloud_world room_flags)
add_test(NAME system.connector_rows_test COMMAND connector_rows_test)
set_tests_properties(system.connector_rows_test PROPERTIES TIMEOUT 1200 LABELS "long;released" COST 30)

if(FAULTS)
    add_executable(cloud_torture_test cloud_torture_test.c)
    target_link_libraries(cloud_torture_test PRIVATE cloud_world room_flags)
    add_test(NAME system.cloud_torture COMMAND cloud_torture_test)
    set_tests_properties(system.cloud_torture PROPERTIES TIMEOUT 1200 LABELS long COST 20)

    add_executable(registration_rows_test registration_rows_test.c)
    target_link_libraries(registration_rows_test PRIVATE cloud_world room_flags)
    add_test(NAME system.registration_rows_test COMMAND registration_rows_test)
    set_tests_properties(system.registration_rows_test PROPERTIES TIMEOUT 1200 LABELS long COST 45)
endif()

# Real nodes and the simulated cloud: name, time-out in seconds of a quiet machine. They mostly wait, so several run
# at once, each with ports and networks of its own (testenv/cluster.py).
#   QUICK      tests/run --quick runs it, too
#   RELEASED   it runs on what is built as it is released: it feeds much, or needs many processes, which sanitizers slow
#              down, and asks for right answers; the same code runs sanitized in others
#   COST       about how long it takes, for the longest is begun first
function(add_system_test name timeout_s)
    cmake_parse_arguments(PARSE_ARGV 2 test "QUICK;RELEASED" "COST" "")
    add_python_test(system.${name} ${name}_test.py)
    math(EXPR timeout_s "${timeout_s} * 4")
    math(EXPR own_timeout_s "${timeout_s} - 40") # To end by itself, and say where it stood.
    set(labels)
    if(NOT test_QUICK)
        list(APPEND labels long)
    endif()
    if(test_RELEASED)
        list(APPEND labels released)
    endif()
    set_tests_properties(system.${name} PROPERTIES
        TIMEOUT ${timeout_s} COST "${test_COST}" LABELS "${labels}"
        ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=${own_timeout_s}")
endfunction()

add_system_test(feed 300 QUICK COST 20)
add_system_test(cloudsim 300 QUICK COST 10)
add_system_test(muster 300 QUICK COST 10)
add_system_test(status_text 120 QUICK COST 2)
add_system_test(notify 150 QUICK COST 5)
add_system_test(follow 150 QUICK COST 5)
add_system_test(harness 120 QUICK COST 5)
add_system_test(outcomes 600 COST 10)
add_system_test(damage 480 COST 90)
add_system_test(kill 600 RELEASED COST 100)
if(FAULTS)
    add_system_test(kill_points 240 COST 45)
    add_system_test(signal 120 COST 20)
    add_system_test(join_kills 240 COST 35)
    add_system_test(remedy 300 COST 30)
    add_system_test(batch 400 COST 60)
    add_system_test(appliance 400 COST 120)
endif()
add_system_test(partition 240 QUICK COST 30)
add_system_test(refusal 300 RELEASED COST 90)
add_system_test(removal 180 COST 20)
add_system_test(connector 240 COST 90)
add_executable(gateway_call gateway_call.c)
target_include_directories(gateway_call PRIVATE $<TARGET_PROPERTY:server,ROOM_FOLDERS>)
target_link_libraries(gateway_call PRIVATE server PkgConfig::CURL PkgConfig::JANSSON room_flags)
add_system_test(appliance_rest 120 COST 15)
add_system_test(appliance_setup 180 COST 45)
add_system_test(appliance_guards 120 COST 25)
add_system_test(appliance_silent 300 COST 8)
add_system_test(cloud_check 240 COST 15)
add_system_test(relay 300 COST 30)
add_system_test(registration 240 COST 30)
add_system_test(chaos 300 RELEASED COST 60)
add_system_test(twenty 600 RELEASED COST 100)
add_system_test(forged_join 180 COST 50)
add_system_test(join_addresses 180 COST 25)
add_system_test(setup 240 COST 70)
add_system_test(canary 180 RELEASED COST 40)
add_system_test(bad_input 420 COST 120)
add_system_test(flood 180 RELEASED COST 20)
add_system_test(recover 300 RELEASED COST 100)
add_system_test(hints 300 RELEASED COST 110)
add_system_test(catchup 420 RELEASED COST 100)
add_system_test(backlog 240 RELEASED COST 20)
add_system_test(upgrade 300 RELEASED COST 40)
add_system_test(rotate 240 COST 30)
add_system_test(backup 240 RELEASED COST 25)
add_system_test(stranded 180 RELEASED COST 20)
add_system_test(security 240 COST 20)
add_system_test(disk 480 RELEASED COST 100)
add_system_test(doctor 240 COST 65)
add_system_test(admission 240 COST 50)
add_system_test(audit 180 QUICK COST 5)
add_system_test(access 180 COST 10)
add_system_test(directory 180 COST 10)
add_system_test(alert 120 COST 30)
add_system_test(api 180 COST 10)
add_system_test(named_errors 120 COST 5)
add_system_test(helpdesk 180 COST 20)
add_system_test(proxy 180 COST 5)
add_system_test(web 180 QUICK COST 20)
add_system_test(pivot 180 QUICK COST 10)
add_system_test(casebook 180 QUICK COST 10)
add_system_test(phishing 180 RELEASED COST 10)
add_system_test(contain 240 RELEASED COST 60)
add_system_test(own_actions 240 COST 20)
add_system_test(indicators 180 RELEASED COST 5)
add_system_test(cloudsim_casebook 120 QUICK COST 1)
add_system_test(try 180 COST 5)
add_system_test(try_disk 60 QUICK COST 1)
add_system_test(page 180 QUICK COST 15)
add_system_test(notes 180 QUICK COST 5)
add_system_test(report 180 QUICK COST 5)
add_system_test(search 180 QUICK COST 25)
add_system_test(compress 180 QUICK COST 5)
add_system_test(keys 60 QUICK COST 2)
add_system_test(discard 180 QUICK COST 10)
add_system_test(restore 180 QUICK COST 20)
add_system_test(retention 180 COST 50)
add_system_test(hourly 180 QUICK COST 10)
add_system_test(withheld 180 QUICK COST 10)
add_system_test(storage 240 RELEASED COST 20)
add_system_test(logs 240 QUICK COST 10)
add_system_test(syslog_relay 120 QUICK COST 5)
add_system_test(mid_reset 120 QUICK COST 5)
add_system_test(withdrawal 120 QUICK COST 5)
add_system_test(old_logs 120 QUICK COST 5)
add_system_test(wrapped 180 COST 50)
add_system_test(triage 120 QUICK COST 35)
add_system_test(reported_mail 120 QUICK COST 10)
add_system_test(wrapped_site 240 RELEASED COST 20)
add_system_test(redundancy 240 RELEASED COST 30)
add_system_test(spool 120 COST 25)
add_system_test(foreign 120 QUICK COST 5)

add_test(NAME system.monitoring
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.sh ${PROJECT_SOURCE_DIR}/deploy/monitoring
        ${PROJECT_SOURCE_DIR}/client/web/web_metrics.c)

add_test(NAME system.units
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/units_test.sh ${PROJECT_SOURCE_DIR}/deploy
        $<TARGET_FILE:musterd> $<TARGET_FILE:muster-feed> $<TARGET_FILE:muster-web>)




add_library(visible_close MODULE visible_close.c)
target_compile_definitions(visible_close PRIVATE _GNU_SOURCE)

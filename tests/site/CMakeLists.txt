# muster's answers against the truth of an invented site. See docs/testing.md.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME site.compare
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/compare.py
        --seed 1 --mails 4000 --requests 6000 --rounds 1)
add_test(NAME site.compare_can_fail
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/compare_test.py)
add_test(NAME site.daily COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/daily_test.py)
add_test(NAME site.agreement
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/agreement_test.py)
set_tests_properties(site.compare site.compare_can_fail site.daily site.agreement PROPERTIES
    TIMEOUT 1200 LABELS "long;released"
    ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=1160")
set_tests_properties(site.compare PROPERTIES COST 45)
set_tests_properties(site.daily site.agreement PROPERTIES COST 20)

add_test(NAME site.situations COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/situations_test.py)
set_tests_properties(site.situations PROPERTIES
    TIMEOUT 600 LABELS released ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=560")

add_library(shifted_clock MODULE shifted_clock.c)
target_compile_definitions(shifted_clock PRIVATE _GNU_SOURCE)
add_test(NAME site.outages COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/outages.py)
add_test(NAME site.tiles COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tiles_test.py)
add_test(NAME site.alerts COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py)
add_test(NAME site.filling COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/filling_test.py)
add_test(NAME site.slow_snapshot
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/slow_snapshot_test.py)
set_tests_properties(site.alerts site.outages site.tiles site.filling site.slow_snapshot PROPERTIES
    TIMEOUT 1200 LABELS "long;released" COST 30
    ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=1160")

# Together these lives play every operation that needs no other program; one fails if it leaves out any that it names.
function(add_life name)
    add_test(NAME site.life_${name} COMMAND Python3::Interpreter -B ${ARGN})
    set_tests_properties(site.life_${name} PROPERTIES
        TIMEOUT 1200 LABELS "long;released" COST 40
        ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=1160")
endfunction()
set(life ${CMAKE_CURRENT_SOURCE_DIR}/life.py)
add_life(late_logs ${life} --seed 3 --also retention,amp-log,verdict,quarantine,import,dead-letters)
add_life(copies ${life} --seed 1 --also copies,amp-log,verdict,reinstall,retention,snapshot,omit)
add_life(clocks ${life} --seed 7 --also retention,node-clock,appliance-clock,off,reinstall,confirm
    --without dead-letters)
add_life(nodes ${life} --seed 5 --also records-max,kill,join,snapshot,export,cloud --without wave,watch)
add_life(full ${life} --seed 37 --steps 6 --also read-again,backlog --without records-max,copies)
add_life(shrunk ${life} --seed 12 --steps 3 --also store-max,confirm
    --without records-max,retention,kill,join,read-again,copies)
add_life(registration ${life} --seed 2 --also register,deregister,forget,by-hand,portal,client --without dead-letters)
add_life(lost_machines ${life} --seed 4 --also register,hand-over,outage,remove,recover,rejoin
    --without wave,dead-letters)
add_life(withheld ${life} --seed 6 --steps 8 --also omit,snapshot,register --without wave)
# With this seed, a case and a closed alert outlast a restore, and the deletion of their waves.
add_life(waves ${life} --seed 33394 --steps 7 --also retention,wave,contain,watch,done,snapshot
    --without dead-letters,copies)
add_life(registration_days ${CMAKE_CURRENT_SOURCE_DIR}/registration_days_test.py)
set_tests_properties(site.life_registration_days PROPERTIES COST 90)
add_life(retried ${CMAKE_CURRENT_SOURCE_DIR}/life_retried_test.py)
add_life(restored ${CMAKE_CURRENT_SOURCE_DIR}/life_restored_test.py)
add_life(can_fail ${CMAKE_CURRENT_SOURCE_DIR}/life_test.py)

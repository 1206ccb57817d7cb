# `ctest -L long` are tests that tests/run --quick leaves out. `ctest -L released` are those that it runs on
# what is built as it is released: they look for wrong answers, not for wrong memory, and need the speed.
# Time-outs end what hangs; a busy machine takes ten times as long as a quiet one.

# unit/<room>/*_test.c may see the private headers of its room, and links nothing above it.
# Each folder below lists its own programs.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

# The system's, not the first in PATH: it has the modules that deploy/packages installs.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin)

add_library(test_support STATIC unit/support/pki.c unit/support/scratch.c)
target_include_directories(test_support PUBLIC unit/support)
target_link_libraries(test_support PUBLIC base PkgConfig::CMOCKA PRIVATE room_flags)

# add_unit_test(store apply_test [LONG] [NEEDS PkgConfig::LMDB] [SOURCES helper.c])
#
# A release, which has no fault points, builds them only when it is asked for one by name.
function(add_unit_test room name)
    cmake_parse_arguments(PARSE_ARGV 2 test "LONG" "" "SOURCES;NEEDS")
    add_executable(${name} ${name}.c ${test_SOURCES})
    target_include_directories(${name} PRIVATE $<TARGET_PROPERTY:${room},ROOM_FOLDERS>)
    target_link_libraries(${name} PRIVATE ${room} test_support room_flags ${test_NEEDS})
    add_test(NAME unit.${room}.${name} COMMAND ${name})
    set_tests_properties(unit.${room}.${name} PROPERTIES TIMEOUT 600)
    if(test_LONG)
        set_tests_properties(unit.${room}.${name} PROPERTIES LABELS long COST 15)
    endif()
    if(NOT FAULTS)
        set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL TRUE)
        set_tests_properties(unit.${room}.${name} PROPERTIES DISABLED TRUE)
    endif()
endfunction()

# A file of Python tests, or one test of it, as one test of ctest.
function(add_python_test name tests)
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B -m pytest --quiet ${CMAKE_CURRENT_SOURCE_DIR}/${tests})
endfunction()

add_subdirectory(unit/base)
add_subdirectory(unit/store)
add_subdirectory(unit/consensus)
add_subdirectory(unit/protocol)
add_subdirectory(unit/client)
add_subdirectory(unit/server)
add_subdirectory(standins/cloudsim cloudsim) # Built where the earlier releases have it.
add_subdirectory(unit/cloudsim)
add_subdirectory(sim)
add_subdirectory(fuzz)
add_subdirectory(system)
add_subdirectory(site)
add_subdirectory(manual)
add_subdirectory(benchmarks)
add_subdirectory(tidy)

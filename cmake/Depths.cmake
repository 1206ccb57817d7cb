# Every test says at which depth it runs; tests/README.md describes the depths.
#
#   add_check(system.feed run ci COST 20 COMMAND ...)
#
# The first depth holds for the release build, the second for the sanitized build, which also has the fault points.
# Each is `run`, `ci` or `all`, or `-` if that build does not run the test. A build's depth becomes the test's one label.
#
#   COST       about how many seconds the test takes beside others. The longest tests start first.
#   TIMEOUT    seconds after which the test is taken to hang (1200).
#   SLOTS      the test loads the machine as much as so many ordinary tests (1).
#   REQUIRES   what tests/run must build or fetch first: names of PREPARATIONS in tests/runner/plan.py.
#   FINDS      the test passes if its output matches this expression, whatever its exit code.
#
# A test that cannot run on this machine prints a line "SKIPPED what: why". A script then exits with 77.
#
# SPDX-License-Identifier: Apache-2.0

function(add_check name released sanitized)
    cmake_parse_arguments(PARSE_ARGV 3 test "" "COST;TIMEOUT;SLOTS;FINDS" "COMMAND;REQUIRES;ENVIRONMENT")
    if(NOT "${released} ${sanitized}" MATCHES "^((run|ci|all) (ci|all|-)|- (ci|all))$")
        message(FATAL_ERROR "The test ${name} has no depth: \"${released} ${sanitized}\". See cmake/Depths.cmake.")
    endif()
    if(FAULTS)
        set(depth ${sanitized})
    else()
        set(depth ${released})
    endif()
    if(depth STREQUAL "-")
        set(depth other_build)
    endif()
    if(NOT test_TIMEOUT)
        set(test_TIMEOUT 1200)
    endif()
    math(EXPR own_timeout_s "${test_TIMEOUT} - 40") # A Python test ends by itself, and says where it stood.
    add_test(NAME ${name} COMMAND ${test_COMMAND})
    set_property(DIRECTORY APPEND PROPERTY CHECKS ${name})
    set_tests_properties(${name} PROPERTIES LABELS ${depth} TIMEOUT ${test_TIMEOUT} SKIP_RETURN_CODE 77
        COST "${test_COST}" PROCESSORS "${test_SLOTS}" FIXTURES_REQUIRED "${test_REQUIRES}"
        PASS_REGULAR_EXPRESSION "${test_FINDS}"
        ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=${own_timeout_s};${test_ENVIRONMENT}")
    if(NOT FAULTS AND released STREQUAL "-")
        set_tests_properties(${name} PROPERTIES DISABLED TRUE)
    endif()
endfunction()

# Fails the configuration if a test in the folder, or below it, was added without add_check().
function(require_depths folder)
    get_directory_property(tests DIRECTORY ${folder} TESTS)
    get_directory_property(checks DIRECTORY ${folder} CHECKS)
    list(REMOVE_ITEM tests ${checks})
    if(tests)
        message(FATAL_ERROR "The test ${tests} has no depth. Add it with add_check(); see cmake/Depths.cmake.")
    endif()
    get_directory_property(children DIRECTORY ${folder} SUBDIRECTORIES)
    foreach(child IN LISTS children)
        require_depths(${child})
    endforeach()
endfunction()

# Fails the configuration if a file matches one of the patterns, and is not in the global property TEST_FILES.
function(require_tests_of)
    file(GLOB files ${ARGN})
    get_property(known GLOBAL PROPERTY TEST_FILES)
    list(REMOVE_ITEM files ${known})
    if(files)
        message(FATAL_ERROR "The file ${files} has no depth. Give it a row in the CMakeLists.txt of its suite.")
    endif()
endfunction()

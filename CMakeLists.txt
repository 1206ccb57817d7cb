cmake_minimum_required(VERSION 3.25)
project(muster VERSION 0.9.0 LANGUAGES C
    DESCRIPTION "One cloud identity for a cluster of security appliances")

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(CTest)
include(GNUInstallDirs)
include(Rooms)
include(Catalogue)
include(Schema)

# Install everything or nothing.
install(CODE "
    if(NOT EXISTS \"${PROJECT_BINARY_DIR}/deploy/changelog.gz\")
        message(FATAL_ERROR \"Nothing was installed. First: cmake --build ${PROJECT_BINARY_DIR} --target documents\")
    endif()")

# The house, from the ground up. A room may use only rooms listed above it, and only those it names
# in USES. Rooms.cmake refuses everything else.
add_subdirectory(base)
add_subdirectory(store)
add_subdirectory(consensus)
add_subdirectory(protocol)
add_subdirectory(client)
add_subdirectory(server)
pkg_check_modules(CMOCKA QUIET cmocka)
if(BUILD_TESTING AND CMOCKA_FOUND)
    add_subdirectory(tests)
else()
    add_subdirectory(tests/standins/cloudsim tests/cloudsim) # For the tutorial and the demo.
    add_test(NAME tests_need_cmocka COMMAND ${CMAKE_COMMAND} -E false) # An empty suite must not pass.
endif()
add_subdirectory(deploy)

# One room = one top-level folder = one static library = one set of public headers.
#
#   add_room(store
#       SOURCES apply.c store.c
#       DOOR    store.h               # include/store/store.h: what other rooms may see
#       USES    base                  # rooms this one may include and call
#       NEEDS   PkgConfig::LMDB)      # outside libraries; never shown to other rooms
#
# `#include "txn.h"` names a private header of the same folder; `#include "store/store.h"` crosses a
# wall, and compiles only in rooms that list `store` under USES. What the compiler cannot see is
# checked by tests/tidy/tidy.sh.

find_package(PkgConfig REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
# Where deploy/packages puts libraft on a Debian that has another version.
set(ENV{PKG_CONFIG_PATH} "$ENV{PKG_CONFIG_PATH}:/opt/muster-libraft")
pkg_check_modules(RAFT REQUIRED IMPORTED_TARGET raft)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_search_module(MSGPACK REQUIRED IMPORTED_TARGET msgpack-c msgpack)
# Debian 13's msgpack-c.pc names the relative folder "include", which CMake refuses.
list(FILTER MSGPACK_INCLUDE_DIRS INCLUDE REGEX "^/")
set_property(TARGET PkgConfig::MSGPACK PROPERTY INTERFACE_INCLUDE_DIRECTORIES ${MSGPACK_INCLUDE_DIRS})
pkg_check_modules(CONFUSE REQUIRED IMPORTED_TARGET libconfuse)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(LZMA REQUIRED IMPORTED_TARGET liblzma)
find_package(BZip2 REQUIRED)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive>=3.6)
pkg_check_modules(GMIME REQUIRED IMPORTED_TARGET gmime-3.0)
pkg_check_modules(GSF REQUIRED IMPORTED_TARGET libgsf-1)
pkg_check_modules(IDN2 REQUIRED IMPORTED_TARGET libidn2>=2.3)
pkg_check_modules(PSL REQUIRED IMPORTED_TARGET libpsl)
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
pkg_check_modules(GUMBO REQUIRED IMPORTED_TARGET gumbo)
pkg_check_modules(SSH REQUIRED IMPORTED_TARGET libssh>=0.10)
pkg_check_modules(OATH REQUIRED IMPORTED_TARGET liboath)
pkg_check_modules(QRENCODE REQUIRED IMPORTED_TARGET libqrencode)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

# Debian 12 and 13 have incompatible versions of these three. Linked statically, one package runs on both.
find_library(RAFT_ARCHIVE libraft.a HINTS ${RAFT_LIBDIR} REQUIRED)
find_library(UTF8PROC_ARCHIVE libutf8proc.a HINTS ${UTF8PROC_LIBDIR} REQUIRED)
find_library(GUMBO_ARCHIVE libgumbo.a HINTS ${GUMBO_LIBDIR} REQUIRED)
set_property(TARGET PkgConfig::GUMBO PROPERTY INTERFACE_LINK_LIBRARIES ${GUMBO_ARCHIVE})
set_property(TARGET PkgConfig::RAFT PROPERTY INTERFACE_LINK_LIBRARIES ${RAFT_ARCHIVE})
set_property(TARGET PkgConfig::UTF8PROC PROPERTY INTERFACE_LINK_LIBRARIES ${UTF8PROC_ARCHIVE})

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

add_library(room_flags INTERFACE)
option(MUSTER_NEXT "Pretend to be the next version, with one more command (tests of upgrades only)" OFF)
if(MUSTER_NEXT)
    set(version "${PROJECT_VERSION}-next")
    target_compile_definitions(room_flags INTERFACE MUSTER_NEXT=1)
else()
    set(version "${PROJECT_VERSION}")
endif()
target_compile_definitions(room_flags INTERFACE _GNU_SOURCE MUSTER_VERSION="${version}")
target_compile_options(room_flags INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes
    -Wvla -Wwrite-strings -Wpointer-arith -Wcast-qual -Wformat=2 -Wundef
    -Wswitch-enum -Wimplicit-fallthrough -fno-common -fstack-protector-strong
    -fno-semantic-interposition
    -ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${PROJECT_BINARY_DIR}/=)

# Assertions stay on in releases: a replica that knows it is wrong must stop, not diverge.
foreach(type RELEASE RELWITHDEBINFO MINSIZEREL)
    string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_${type} "${CMAKE_C_FLAGS_${type}}")
endforeach()

set(CMAKE_POSITION_INDEPENDENT_CODE ON)
add_link_options(-Wl,-z,relro,-z,now)

option(WERROR "Treat warnings as errors" ON)
if(WERROR)
    target_compile_options(room_flags INTERFACE -Werror)
endif()

option(FAULTS "Compile the fault points in (tests only, never a release)" ON)
if(FAULTS)
    target_compile_definitions(room_flags INTERFACE FAULTS=1)
endif()

option(FUZZERS "Build the libFuzzer targets (needs clang)" OFF)

set(SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined or thread")
if(SANITIZE)
    target_compile_options(room_flags INTERFACE
        -fsanitize=${SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
    target_link_options(room_flags INTERFACE -fsanitize=${SANITIZE})
    # As clang does by default. Programs start sooner, and reach their threads' variables faster.
    target_link_options(room_flags INTERFACE
        $<$<C_COMPILER_ID:GNU>:-static-libasan$<SEMICOLON>-static-libubsan$<SEMICOLON>-static-libtsan>)
    if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND SANITIZE MATCHES "address")
        # The sanitizers' tables have up to 250,000 pointers, which each start would relocate.
        target_link_options(room_flags INTERFACE -no-pie)
        # gold takes half the time. lld is no choice: its --wrap also changes calls within a file.
        include(CheckLinkerFlag)
        check_linker_flag(C -fuse-ld=gold HAS_GOLD)
        target_link_options(room_flags INTERFACE $<$<BOOL:${HAS_GOLD}>:-fuse-ld=gold>)
    endif()
else()
    target_compile_options(room_flags INTERFACE
        $<$<NOT:$<CONFIG:Debug>>:-U_FORTIFY_SOURCE$<SEMICOLON>-D_FORTIFY_SOURCE=2>)
    # Symbols are bound at the start (-z now), so calls need no stub.
    target_compile_options(room_flags INTERFACE -fno-plt)
    # gcc clears and copies each struct status with `rep`, which is slow to start. The C library is faster.
    if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
        target_compile_options(room_flags INTERFACE -mstringop-strategy=libcall)
    endif()
endif()

function(add_room name)
    cmake_parse_arguments(PARSE_ARGV 1 room "" "" "SOURCES;DOOR;USES;NEEDS")
    foreach(used IN LISTS room_USES)
        if(NOT TARGET ${used})
            message(FATAL_ERROR "room ${name} uses ${used}, which stands above it")
        endif()
    endforeach()

    add_library(${name} STATIC ${room_SOURCES})
    target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    # For the tests, which see every private header: the folder, and those in it that hold sources.
    set(folders ${CMAKE_CURRENT_SOURCE_DIR})
    foreach(source IN LISTS room_SOURCES)
        cmake_path(GET source PARENT_PATH folder)
        list(APPEND folders ${CMAKE_CURRENT_SOURCE_DIR}/${folder})
    endforeach()
    list(REMOVE_DUPLICATES folders)
    set_property(TARGET ${name} PROPERTY ROOM_FOLDERS "${folders}")
    if(room_DOOR)
        list(TRANSFORM room_DOOR PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/include/${name}/)
        target_sources(${name} PUBLIC FILE_SET HEADERS
            BASE_DIRS ${CMAKE_CURRENT_SOURCE_DIR}/include FILES ${room_DOOR})
        set_target_properties(${name} PROPERTIES VERIFY_INTERFACE_HEADER_SETS ON)
    endif()
    target_link_libraries(${name} PUBLIC ${room_USES} PRIVATE room_flags ${room_NEEDS})
endfunction()

# A program of the product: add_program(muster SOURCES muster_main.c USES client NEEDS ...)
function(add_program name)
    cmake_parse_arguments(PARSE_ARGV 1 program "" "" "SOURCES;USES;NEEDS")
    add_executable(${name} ${program_SOURCES})
    target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_link_libraries(${name} PRIVATE ${program_USES} room_flags ${program_NEEDS})
    target_link_options(${name} PRIVATE -pie)
    install(TARGETS ${name} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endfunction()

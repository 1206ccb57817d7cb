# add_schema(protocol [--public]) adds the structs and tables of protocol/schema/*.schema to that library.
# base/schema/README.md describes those files.
#
# SPDX-License-Identifier: Apache-2.0

function(add_schema library)
    set(folder ${CMAKE_CURRENT_BINARY_DIR}/generated)
    file(GLOB subjects CONFIGURE_DEPENDS schema/*.schema)
    file(GLOB public_headers CONFIGURE_DEPENDS include/${library}/*.h)
    file(GLOB generator ${PROJECT_SOURCE_DIR}/base/schema/*.mjs)
    list(TRANSFORM subjects REPLACE "^.*/(.*)\\.schema$" "${folder}/${library}/schema/\\1.h" OUTPUT_VARIABLE headers)
    set(generate ${NODE} ${PROJECT_SOURCE_DIR}/base/schema/write_c.mjs ${CMAKE_CURRENT_SOURCE_DIR} ${folder} ${ARGN})

    # The linter needs the headers without a build. A fault is reported by the build.
    execute_process(COMMAND ${generate} ERROR_QUIET)
    add_custom_command(OUTPUT ${folder}/checked
        BYPRODUCTS ${folder}/${library}_schema.c ${headers}
        COMMAND ${generate}
        COMMAND ${CMAKE_COMMAND} -E touch ${folder}/checked
        DEPENDS ${subjects} ${generator}
        VERBATIM)
    add_custom_target(${library}_schema DEPENDS ${folder}/checked)
    target_sources(${library} PRIVATE ${folder}/${library}_schema.c)
    target_include_directories(${library} PUBLIC ${folder})
    add_dependencies(${library} ${library}_schema)
endfunction()

# The target `catalogue` checks catalogue/*.txt, and writes their table and headers into ${CATALOGUE_FOLDER}.

find_program(NODE NAMES node nodejs REQUIRED)
set(CATALOGUE_FOLDER ${PROJECT_BINARY_DIR}/generated)
file(GLOB areas CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/catalogue/*.txt)
set(CATALOGUE_SOURCES ${areas} ${PROJECT_SOURCE_DIR}/catalogue/generate.mjs ${PROJECT_SOURCE_DIR}/catalogue/manual.mjs
    ${PROJECT_SOURCE_DIR}/client/web/page/src/words/sentences.ts)

block()
    set(generate ${NODE} ${PROJECT_SOURCE_DIR}/catalogue/generate.mjs c ${CATALOGUE_FOLDER})
    list(TRANSFORM areas REPLACE "^.*/(.*)\\.txt$" "${CATALOGUE_FOLDER}/catalogue/\\1.h" OUTPUT_VARIABLE headers)

    # The linter needs the headers without a build. A fault is reported by the build.
    execute_process(COMMAND ${generate} ERROR_QUIET)
    add_custom_command(OUTPUT ${CATALOGUE_FOLDER}/checked
        BYPRODUCTS ${CATALOGUE_FOLDER}/catalogue_rows.c ${headers}
        COMMAND ${generate}
        COMMAND ${CMAKE_COMMAND} -E touch ${CATALOGUE_FOLDER}/checked
        DEPENDS ${CATALOGUE_SOURCES}
        VERBATIM)
    add_custom_target(catalogue DEPENDS ${CATALOGUE_FOLDER}/checked)
endblock()

# House rules over the tree, and the proof that their checkers can fail.
add_check(tidy.tree run - COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy.sh ${PROJECT_SOURCE_DIR})
add_check(tidy.checker ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.sh ${CMAKE_CURRENT_SOURCE_DIR}/tidy.sh)
add_check(tidy.objects run -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/objects.sh ${PROJECT_SOURCE_DIR} $<TARGET_FILE:store>
        $<TARGET_FILE:consensus> $<TARGET_FILE:protocol> $<TARGET_FILE:client> $<TARGET_FILE:server>)
add_check(tidy.objects_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/objects_test.sh ${CMAKE_CURRENT_SOURCE_DIR}/objects.sh
        ${CMAKE_C_COMPILER})
add_check(tidy.deterministic run -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deterministic.sh $<TARGET_FILE:store>)
add_check(tidy.deterministic_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deterministic_test.sh
        ${CMAKE_CURRENT_SOURCE_DIR}/deterministic.sh ${CMAKE_C_COMPILER})
add_check(tidy.rooms ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/rooms_test.sh ${PROJECT_SOURCE_DIR})
add_check(tidy.lint_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.sh ${PROJECT_SOURCE_DIR}/tests/lint)
add_check(tidy.faults run -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faults.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/compile_commands.json)
add_check(tidy.faults_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faults_test.sh ${CMAKE_CURRENT_SOURCE_DIR}/faults.sh
        ${CMAKE_C_COMPILER})

add_check(tidy.catalogue_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/catalogue_test.sh ${NODE} ${CMAKE_C_COMPILER} ${PROJECT_SOURCE_DIR})
add_check(tidy.schema_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/schema_test.sh ${NODE} ${CMAKE_C_COMPILER} ${PROJECT_SOURCE_DIR})
add_check(tidy.codec_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/codec_test.sh ${CMAKE_C_COMPILER} ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})

if(WEB_PAGE)
    add_check(tidy.page_can_fail ci -
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/page_test.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
endif()

# What the documents name exists; needs the programs of this build.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_check(tidy.documents run -
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/documents.py
        ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
add_check(tidy.documents_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/documents_test.sh $<TARGET_FILE:Python3::Interpreter>
        ${CMAKE_CURRENT_SOURCE_DIR}/documents.py ${PROJECT_BINARY_DIR})

add_check(tidy.notes run -
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/notes.py ${PROJECT_SOURCE_DIR})
add_check(tidy.notes_can_fail ci -
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/notes_test.sh $<TARGET_FILE:Python3::Interpreter>
        ${CMAKE_CURRENT_SOURCE_DIR}/notes.py)

add_check(tidy.terms run -
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/terms.py ${PROJECT_SOURCE_DIR})
add_check(tidy.options run -
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/options.py ${PROJECT_SOURCE_DIR})
add_check(tidy.depths_can_fail ci - COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/depths_test.sh ${PROJECT_SOURCE_DIR})

set(lint ${PROJECT_SOURCE_DIR}/tests/lint --only)
add_check(lint.clang_format run - COMMAND ${lint} clang-format)
add_check(lint.flake8 run - COMMAND ${lint} flake8)
add_check(lint.shellcheck run - COMMAND ${lint} shellcheck)
add_check(lint.clang_tidy ci - TIMEOUT 3600 COMMAND ${lint} clang-tidy)

# House rules over the tree, and the proof that their checkers can fail.
add_test(NAME tidy.tree COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy.sh ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.checker
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.sh ${CMAKE_CURRENT_SOURCE_DIR}/tidy.sh)
add_test(NAME tidy.objects
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/objects.sh ${PROJECT_SOURCE_DIR} $<TARGET_FILE:store>
        $<TARGET_FILE:consensus> $<TARGET_FILE:protocol> $<TARGET_FILE:client> $<TARGET_FILE:server>)
add_test(NAME tidy.objects_can_fail
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/objects_test.sh ${CMAKE_CURRENT_SOURCE_DIR}/objects.sh
        ${CMAKE_C_COMPILER})
add_test(NAME tidy.deterministic
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deterministic.sh $<TARGET_FILE:store>)
add_test(NAME tidy.deterministic_can_fail
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deterministic_test.sh
        ${CMAKE_CURRENT_SOURCE_DIR}/deterministic.sh ${CMAKE_C_COMPILER})
add_test(NAME tidy.rooms
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/rooms_test.sh ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.lint_can_fail
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.sh ${PROJECT_SOURCE_DIR}/tests/lint)
if(NOT FAULTS)
    add_test(NAME tidy.faults
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faults.sh ${PROJECT_SOURCE_DIR}
            ${PROJECT_BINARY_DIR}/compile_commands.json)
    set_tests_properties(tidy.faults PROPERTIES LABELS released)
endif()
add_test(NAME tidy.faults_can_fail
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faults_test.sh ${CMAKE_CURRENT_SOURCE_DIR}/faults.sh
        ${CMAKE_C_COMPILER})

add_test(NAME tidy.catalogue_can_fail
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/catalogue_test.sh ${NODE} ${CMAKE_C_COMPILER} ${PROJECT_SOURCE_DIR})

if(WEB_PAGE)
    add_test(NAME tidy.page_can_fail
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/page_test.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
endif()

# What the documents name exists; needs the programs of this build.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy.documents
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/documents.py
        ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
add_test(NAME tidy.documents_can_fail
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/documents_test.sh $<TARGET_FILE:Python3::Interpreter>
        ${CMAKE_CURRENT_SOURCE_DIR}/documents.py ${PROJECT_BINARY_DIR})

add_test(NAME tidy.terms
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/terms.py ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.options
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/options.py ${PROJECT_SOURCE_DIR})

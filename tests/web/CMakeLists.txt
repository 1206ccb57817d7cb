# The web page in chromium. The files of a row share one browser, and one real node or one mock.
function(add_browser_test name depth)
    cmake_parse_arguments(PARSE_ARGV 2 test "" "COST" "SITE;MOCK")
    list(TRANSFORM test_SITE PREPEND site/)
    set(files ${test_SITE} ${test_MOCK})
    list(TRANSFORM files APPEND _test.ts)
    set(options COST ${test_COST} TIMEOUT 2400 REQUIRES browser
        COMMAND ${PROJECT_SOURCE_DIR}/tests/testenv/own_network ${CMAKE_CURRENT_SOURCE_DIR}/run ${files})
    add_check(browser.${name} ${depth} - ENVIRONMENT MUSTER_ONE_VARIANT=1 ${options})
    add_check(browser.${name}.every_variant all - ${options})
    list(TRANSFORM files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    set_property(GLOBAL APPEND PROPERTY TEST_FILES ${files})
endfunction()

# The mock has no rules of containment: it runs this program.
add_executable(muster-decide mock/decide_main.c)
target_link_libraries(muster-decide PRIVATE client room_flags)

add_browser_test(main_flows run COST 300 SITE helpdesk cloud contain one_story)
add_browser_test(views all COST 700 SITE views)
add_browser_test(searching all COST 750 SITE messages search_box composition overview reports waiting daily manual)
add_browser_test(responding ci COST 900 SITE alerts mailbox m365 pivot held triage remedy casebook case_left)
add_browser_test(queue all COST 300 SITE queue)
add_browser_test(administering all COST 650 SITE retention system gaps first_steps people backup axe safeguards)
add_browser_test(failures ci COST 600
    MOCK units answers triage retention backup remedy held contain alerts entries japanese outcomes periods states
        hostile axe)

add_check(lint.page run - COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --lint)

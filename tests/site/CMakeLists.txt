# muster's answers against the truth of an invented site. See docs/developers/testing.md.
add_library(shifted_clock MODULE shifted_clock.c)
target_compile_definitions(shifted_clock PRIVATE _GNU_SOURCE)

# A name, a file or one test of a file, and about how many seconds it takes: the longest is begun first.
function(add_site_test name tests cost)
    add_python_test(site.${name} ${tests})
    set_tests_properties(site.${name} PROPERTIES TIMEOUT 1200 LABELS "long;released" COST ${cost}
        ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_TIMEOUT_S=1160")
endfunction()

add_site_test(agreement agreement_test.py 30)
add_site_test(alerts alerts_test.py 30)
add_site_test(compare explorations_test.py::test_compare 45)
add_site_test(compare_can_fail compare_test.py 10)
add_site_test(daily daily_test.py 30)
add_site_test(fields fields_test.py 30)
add_site_test(filling filling_test.py 30)
add_site_test(misses misses_test.py 10)
add_site_test(outages explorations_test.py::test_outages 30)
add_site_test(reports reports_test.py 20)
add_site_test(situations situations_test.py 40)
add_site_test(slow_snapshot slow_snapshot_test.py 30)
add_site_test(tiles tiles_test.py 30)
add_site_test(life_can_fail life_test.py 40)
add_site_test(life_registration_days registration_days_test.py 90)
add_site_test(life_restored life_restored_test.py 40)
add_site_test(life_imports life_imports_test.py 40)
add_site_test(life_retried life_retried_test.py 40)
add_site_test(life_year life_year_test.py 80)

# One for each row of LIVES.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS explorations_test.py)
file(STRINGS explorations_test.py lives REGEX "^    \"[a-z_]+\": ")
list(TRANSFORM lives REPLACE "^    \"([a-z_]+)\".*" "\\1")
foreach(life IN LISTS lives)
    add_site_test(life_${life} explorations_test.py::test_life[${life}] 40)
endforeach()

# The manual against the product. See docs/developers/manual.md.
add_python_test(manual.figures figures_test.py run -)
add_python_test(manual.readme readme_test.py ci - COST 20)
add_python_test(manual.tutorial tutorial_test.py ci - COST 30)
add_python_test(manual.examples_can_fail transcript_test.py ci -)
add_check(manual.examples ci - COST 370 SLOTS 2 COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/examples.py)

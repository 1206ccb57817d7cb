# The manual against the product. See docs/developers/manual.md.
add_python_test(manual.figures figures_test.py)
add_python_test(manual.examples_can_fail transcript_test.py)

# Alone, because the examples name the leader, and a node that waits for a processor starts an election.
add_test(NAME manual.examples COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/examples.py)
set_tests_properties(manual.examples PROPERTIES TIMEOUT 1200 LABELS "long;released" RUN_SERIAL TRUE
    ENVIRONMENT "MUSTER_BUILD=${PROJECT_BINARY_DIR}")

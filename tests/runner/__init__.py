"""The program behind tests/run.

ctest knows the tests of one build. This program takes them from there and runs those of all builds in one queue, each
in a folder of its own that is kept if the test fails. `plan` chooses the tests, `job` runs one, `scheduler` runs many,
`report` prints what happened, and `__main__` has the order of the phases.

SPDX-License-Identifier: Apache-2.0
"""

"""What the Python tests share: real nodes, the simulators, and ways to feed, ask and break them.

fixtures.py hands these to pytest. Benchmarks and explorations import the modules directly.

SPDX-License-Identifier: Apache-2.0
"""

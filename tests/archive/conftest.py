"""One OpenSearch for all tests of the archive. Each test has indices of its own, so they can run at once.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import os

import pytest

from opensearch import OpenSearch, installed_home


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """The workers that pytest starts later inherit the port. A port that is set already is left alone."""
    if "MUSTER_OPENSEARCH_PORT" not in os.environ and not session.config.option.collectonly:
        stack = contextlib.ExitStack()
        session.config.add_cleanup(stack.close)
        (port,) = stack.enter_context(OpenSearch(installed_home(), 1)).ports
        os.environ["MUSTER_OPENSEARCH_PORT"] = str(port)


@pytest.fixture
def ports() -> list[int]:
    return [int(os.environ["MUSTER_OPENSEARCH_PORT"])]

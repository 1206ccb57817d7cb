"""`muster try` as the tests run it.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import subprocess
import urllib

from testenv.cluster import World
from testenv.wait import PATIENCE, check, check_equal


class Trial:
    """It is killed at the end of its `with`. Its scratch folder is `scratch`, and its messages are in `said`."""

    def __init__(self, world: World, *arguments: str | pathlib.Path) -> None:
        self.scratch = pathlib.Path(world.directory) / "t"
        self.scratch.mkdir(exist_ok=True)
        self.said = pathlib.Path(world.directory) / "try.log"
        environment = {**world.environment(), "TMPDIR": str(self.scratch), "MUSTER_SERIAL": "not one!"}
        with open(self.said, "wb") as said:
            self.process = subprocess.Popen([world.program("muster"), "try", *arguments], env=environment, text=True,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=said)

    def __enter__(self) -> "Trial":
        return self

    def __exit__(self, *problem: object) -> None:
        self.process.kill()
        self.process.communicate()

    def link(self) -> tuple[str, dict[str, str]]:
        """The page's address, and what stands behind the #."""
        link = urllib.parse.urlsplit(self.process.stdout.readline().strip())
        check(link.netloc, f"no link: {self.said.read_text()}")
        return f"127.0.0.1:{link.port}", dict(urllib.parse.parse_qsl(link.fragment.partition("?")[2]))

    def check_end(self, code: int) -> None:
        check_equal("the exit code", self.process.wait(30 * PATIENCE), code)
        check_equal("what is left", list(self.scratch.iterdir()), [])

"""A log file that Debian's logrotate rotates.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import subprocess


class RotatedLog:
    """The file and its predecessors have a subfolder of the new `folder` to themselves."""

    def __init__(self, folder: pathlib.Path, *directives: str) -> None:
        self.folder, self.path = folder, folder / "logs/maillog"
        self.path.parent.mkdir(parents=True, mode=0o755)
        self.path.touch()
        (folder / "logrotate.conf").write_text("\n".join([f"{self.path} {{", *directives, "}\n"]))
        (folder / "logrotate.conf").chmod(0o644)  # logrotate ignores a configuration that others can write.

    def append(self, data: bytes) -> None:
        with self.path.open("ab") as file:
            file.write(data)

    def rotate(self) -> None:
        subprocess.run(["/usr/sbin/logrotate", "--force", "--state", self.folder / "logrotate.state",
                        self.folder / "logrotate.conf"], env={"PATH": os.defpath}, check=True)

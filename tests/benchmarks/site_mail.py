"""Messages of the invented site as requests for rpc_load, so that writes compress no better than mail does.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import json
import pathlib
import struct
import subprocess
import sys
import tempfile

from bench_common import BUILD, OUT, ROOT

sys.path.insert(0, str(ROOT / "tests"))
from testenv.rpc import pack  # noqa: E402

MESSAGES = 30_000
NUMBER_MARK = 0x001234567890ABCD  # load_request.c writes a new MID over it.


def as_sent(printed: dict[str, object]) -> dict[str, object]:
    """The RPC has times in milliseconds, and needs no empty fields."""
    fields = {name: value for name, value in printed.items() if value}
    for name in fields.keys() & {"start", "last", "at"}:
        fields[f"{name}_ms"] = round(datetime.datetime.fromisoformat(str(fields.pop(name))).timestamp() * 1000)
    return fields


class SiteMail:
    def __init__(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run([ROOT / "tests/site/make_site.py", f"{folder}/site", f"--mails={MESSAGES}", "--requests=0"],
                           check=True)
            lines = subprocess.check_output([BUILD / "client/muster-feed", "--quiet", "--print", f"{folder}/site/mail"])
        records = (json.loads(line, object_hook=as_sent) for line in lines.splitlines())
        self.records = [record | {"mid": NUMBER_MARK} for record in records if "mid" in record]
        self.record_size = len(pack(self.records)) // len(self.records)
        self.files: dict[int, pathlib.Path] = {}

    def requests(self, batch: int) -> pathlib.Path:
        """A file for `rpc_load --mail`, with so many records in each request."""
        if batch not in self.files:
            self.files[batch] = OUT / f"mail-{batch}"
            with self.files[batch].open("wb") as file:
                for end in range(batch, len(self.records) + 1, batch):
                    params = pack({"feed": "rpc_load", "records": self.records[end - batch:end]})
                    file.write(struct.pack("I", len(params)) + params)
        return self.files[batch]

"""Real OpenSearch nodes on loopback, with small heaps. OpenSearch refuses to run as root, so root runs it as nobody.

SPDX-License-Identifier: Apache-2.0
"""
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))
from testenv.cluster import Share  # noqa: E402
from testenv.wait import check, wait_for  # noqa: E402

# The first compiler and the simplest collector halve the processor time of so short a life.
JVM_OPTIONS = "-Xms512m\n-Xmx512m\n-XX:+UseSerialGC\n-XX:TieredStopAtLevel=1\n"
REPLACED_OPTIONS = ("-Xms", "-Xmx", "G1", "logs/", "HeapDump")


def installed_home() -> pathlib.Path:
    """Where tests/archive/run has installed OpenSearch."""
    home = pathlib.Path(os.environ.get("MUSTER_OPENSEARCH", f"/var/tmp/muster-opensearch-{os.getuid()}"))
    check((home / "installed").exists(), f"{home} has no OpenSearch: run tests/archive/run once")
    return home / "conda"


def ask(port: int, method: str, path: str, body: object = None) -> Any:
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    try:
        link.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
        answer = link.getresponse()
        text = answer.read()
    finally:
        link.close()
    if answer.status >= 300:
        raise ConnectionError(f"{method} {path}: {answer.status} {text[:500]!r}")
    return json.loads(text)


class OpenSearch:
    """One cluster. `home` is the conda environment that has it."""

    def __init__(self, home: pathlib.Path, count: int, jvm_options: str = JVM_OPTIONS) -> None:
        self.home = home
        self.jvm_options = jvm_options
        self.share = Share()
        self.ports = [self.share.free_port() for _ in range(count)]
        self.transports = [self.share.free_port() for _ in range(count)]
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="muster-opensearch-"))
        self.processes: list[subprocess.Popen[bytes]] = []

    def configure(self, number: int) -> pathlib.Path:
        own = self.folder / str(number)
        shutil.copytree(self.home / "libexec/opensearch/config", own / "config")
        (own / "tmp").mkdir()
        options = own / "config/jvm.options"
        kept = [line for line in options.read_text().splitlines(True)
                if not any(word in line for word in REPLACED_OPTIONS)]
        options.write_text("".join(kept) + "\n" + self.jvm_options)
        settings = {"node.name": f"n{number}", "network.host": "127.0.0.1", "http.port": self.ports[number],
                    "transport.port": self.transports[number], "path.data": f"{own}/data", "path.logs": f"{own}/logs",
                    "discovery.seed_hosts": [f"127.0.0.1:{port}" for port in self.transports],
                    "cluster.initial_cluster_manager_nodes": [f"n{i}" for i in range(len(self.ports))],
                    "cluster.routing.allocation.disk.threshold_enabled": False}
        (own / "config/opensearch.yml").write_text(json.dumps(settings))
        return own

    def spawn(self, own: pathlib.Path) -> None:
        user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.getuid() == 0 else []
        if user:
            subprocess.run(["chown", "-R", "nobody", self.folder], check=True)
        environment = {**os.environ, "OPENSEARCH_PATH_CONF": str(own / "config"), "TMPDIR": str(own / "tmp"),
                       "OPENSEARCH_TMPDIR": str(own / "tmp"), "OPENSEARCH_JAVA_HOME": str(self.home / "lib/jvm")}
        with open(own / "out", "wb") as out:
            self.processes.append(subprocess.Popen([*user, str(self.home / "bin/opensearch")], env=environment, cwd=own,
                                                   stdin=subprocess.DEVNULL, stdout=out, stderr=out))

    def is_ready(self) -> bool:
        for number, process in enumerate(self.processes):
            check(process.poll() is None, f"OpenSearch ended:\n{(self.folder / str(number) / 'out').read_text()}")
        return all(ask(port, "GET", "/_cluster/health")["number_of_nodes"] == len(self.ports) for port in self.ports)

    def kill(self, number: int) -> None:
        self.processes[number].kill()
        self.processes[number].wait()

    def __enter__(self) -> "OpenSearch":
        # The package lacks this folder, and the user that runs OpenSearch cannot make it.
        (self.home / "libexec/opensearch/plugins").mkdir(exist_ok=True)
        try:
            for number in range(len(self.ports)):
                self.spawn(self.configure(number))
            wait_for("OpenSearch answers", self.is_ready, 600, (OSError,), poll_s=0.2)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_problem: object) -> None:
        for number in range(len(self.processes)):
            self.kill(number)
        shutil.rmtree(self.folder)

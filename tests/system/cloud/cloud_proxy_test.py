"""Cisco XDR and the mailbox behind a proxy with a password: Debian's Squid, and the login that `muster setup` writes.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import os
import pathlib
import socket
import subprocess
import tempfile
from collections.abc import Iterator

import pytest

from testenv.canary import Search, search_memory
from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node, World
from testenv.dovecot import SECRET, TOKEN, Dovecot, collect, logged, original, report
from testenv.hosts import Host
from testenv.ledger import Ledger, wait_delivered
from testenv.network import Network
from testenv.wait import Failure, check, check_equal, contains, wait_for

FAILURE, USAGE, REFUSED, WARNED, BAD_CONFIGURATION = 1, 2, 3, 7, 78
USER, PASSWORD = "svc@corp.example", 'p@ss: 100%41 "#$合言葉'
LOGIN = "/etc/muster/cloud-proxy.login"
SQUID = """
visible_hostname localhost
http_port 127.0.0.1:{port}
udp_incoming_address 127.0.0.1
dns_nameservers 127.0.0.1
pinger_enable off
pid_filename none
access_log none
cache_log /dev/null
cache_mem 0 MB
max_filedescriptors 256
shutdown_lifetime 0 seconds
auth_param basic program /usr/lib/squid/basic_ncsa_auth {users}
acl known proxy_auth REQUIRED
acl loopback dstdomain -n 127.0.0.1
acl simulator port {ports}
http_access allow CONNECT loopback simulator known
http_access deny !known
http_access deny all
"""


@contextlib.contextmanager
def squid_to(world: World, *ports: object) -> Iterator[str]:
    """The URL of a Squid that connects USER to these ports on loopback, and nobody to anything else."""
    port = world.free_port()
    hashed = subprocess.check_output(["openssl", "passwd", "-apr1", "-stdin"], input=PASSWORD.encode())
    # Squid gives up root, and cannot enter the world's folder then.
    with tempfile.NamedTemporaryFile(dir="/tmp", buffering=0) as users:
        users.write(USER.encode() + b":" + hashed)
        os.chmod(users.name, 0o644)
        config = pathlib.Path(world.directory, "squid.conf")
        config.write_text(SQUID.format(port=port, users=users.name, ports=" ".join(map(str, ports))))
        process = world.spawn(["/usr/sbin/squid", "-N", "-d1", "-n", f"muster{os.getpid()}", "-f", config],
                              config.with_suffix(".log"))
        wait_for("Squid listens", lambda: socket.create_connection(("127.0.0.1", port), 5),
                 ignore=(ConnectionError,)).close()
        yield f"http://127.0.0.1:{port}"
        process.terminate()


@pytest.fixture
def squid(world: World, cloud: Cloud) -> Iterator[str]:
    urls = cloud.endpoints["regions"]["nam"]
    with squid_to(world, *(urls[name].rpartition(":")[2] for name in ("visibility", "private_intel"))) as url:
        yield url


def write_login(world: World, text: str, mode: int = 0o600) -> pathlib.Path:
    path = pathlib.Path(world.directory, "login")
    path.write_bytes(text.encode())
    path.chmod(mode)
    return path


def wait_error(cluster: Cluster, words: str) -> None:
    wait_for(f"the export says {words}", lambda: words in cluster.export().get("last_error", ""))


def test_export_through_squid(world: World, cloud: Cloud, squid: str) -> None:
    login = write_login(world, f"\ufeff{USER}\r\n{PASSWORD}\r\n")
    cluster = Cluster(world, 1, cloud, cloud_proxy=squid, cloud_proxy_login_file=login, export_interval_ms=100)
    node, ledger, search = cluster.nodes[0], Ledger(cluster), Search()
    search.plant("the proxy's password", PASSWORD.encode())
    node.start_alone()
    cluster.add_credentials()
    cluster.register()
    ledger.feed(3, seed=1).join()
    wait_delivered(cluster)
    check_equal("sightings", len(cloud.external_ids()), 3)
    contains(world.muster(node, "doctor", "-o", "json")[1], f"through {squid} answered")
    search_memory(cluster, search)

    node.stop()
    write_login(world, f"{USER}\n{PASSWORD}x")
    node.start_alone()
    ledger.feed(1, seed=2).join()
    wait_error(cluster, "password for the proxy is missing or wrong")
    contains(node.muster("doctor", "-o", "json", expect=FAILURE), "answered 407", "password is missing or wrong")
    search_memory(cluster, search)
    shown = node.muster("status", "-o", "json")
    shown += "".join(out + err for _, out, err in world.cli_outputs)
    check_equal("the password was found", search.of(shown.encode()) + search.of_tree(node.directory), [])


def test_mailbox_through_squid(world: World) -> None:
    box, barred = Dovecot(world), Dovecot(world)
    login = write_login(world, f"{USER}\n{PASSWORD}\n")
    with squid_to(world, box.port, box.token_port, barred.token_port) as url:
        cluster = Cluster(world, 1, cloud_proxy=url, cloud_proxy_login_file=login)
        cluster.form()
        node, enable = cluster.nodes[0], ("mailbox", "enable", *barred.options, *barred.oauth)
        contains(node.muster(*enable, secret=SECRET, expect=REFUSED), "proxy has refused the connection (HTTP 403)")
        node.muster(*enable, "--no-proxy", secret=SECRET)
        cluster.call("records.submit", {"records": [logged("pay", 1)]})
        box.deliver(report("ann", original("pay", 1)))
        node.muster("mailbox", "enable", *box.options, *box.oauth, secret=SECRET)
        check_equal("collected", (collect(cluster)["matched"], box.counts()), (1, [0, 1, 0]))
    search = Search()
    search.plant("the client's secret", SECRET.encode())
    search.plant("the token", TOKEN[:40].encode())
    wait_for("no secret is left in memory", lambda: search_memory(cluster, search) or True, ignore=(Failure,))


def test_a_bare_403_blames_no_scope(world: World, cloud: Cloud) -> None:
    cluster = Cluster(world, 1, cloud, export_interval_ms=100)
    node = cluster.nodes[0]
    node.start_alone()
    cluster.add_credentials()
    cluster.register()
    for path in ("/ctia", "/iroh/iroh-enrich"):
        cloud.fault(path=path, action="status", status=403, body="html", count=0)
    Ledger(cluster).feed(1, seed=1).join()
    wait_error(cluster, "HTTP status 403")
    for said in (node.muster("export", "status"), node.muster("case", "find", "invoice", expect=REFUSED),
                 str(world.muster(node, "pivot", "verdicts", "evil.example.net", "--yes", "-o", "json"))):
        check("HTTP status 403" in said and "scope" not in said, said)
    cloud.clear_faults()
    node.muster("export", "resume")
    wait_delivered(cluster, 30)  # By itself, the export would wait for five minutes.


def test_unusable_login_files(world: World, cloud: Cloud) -> None:
    node = Node(world, "a", cloud, cloud_proxy=f"http://127.0.0.1:{world.free_port()}")
    for text, mode, words in ((f"{USER}:{PASSWORD}\n", 0o600, "two lines"), ("", 0o600, "two lines"),
                              (f"{USER}\n{PASSWORD}\n", 0o644, "chmod 0600")):
        node.settings["cloud_proxy_login_file"] = write_login(world, text, mode)
        node.write_config()
        for options in [], ["--check-config"]:
            ran = subprocess.run([node.binary, "--config", node.config, *options], capture_output=True, text=True,
                                 timeout=60)
            check(ran.returncode == BAD_CONFIGURATION and words in ran.stderr and PASSWORD not in ran.stderr, str(ran))


def test_setup(world: World) -> None:
    """The cluster has no region, so it calls no proxy."""
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    config, pid = host.file("/etc/muster/musterd.conf"), host.file("/run/units/musterd.pid")
    login = f"--cloud-proxy-user {USER} --cloud-proxy-password-file -"
    setup = f"muster setup --yes --cloud-proxy http://127.0.0.1:3128 {login}"
    for command in ("muster setup --cloud-proxy http://bob:hunter2@127.0.0.1:3128", f"muster setup {login}"):
        said = host.run(command, expect=USAGE)
        check("--cloud-proxy-user" in said and "hunter2" not in said, said)
    contains(host.run(setup, "bob\nhunter2\n", expect=USAGE), "one line")

    host.run(f"{setup} --cluster hq --page off", "the former password")
    former_pid = pid.read_text()
    said = host.run(setup, f"\ufeff{PASSWORD}\r\n") + host.run("muster node report")
    check(pid.read_text() != former_pid, "a new password restarts musterd")
    for command in (setup, "muster setup --yes"):
        contains(host.run(f"{command} --check", PASSWORD), "nothing to change")
    contains(config.read_text(), 'cloud_proxy = "http://127.0.0.1:3128"', f'cloud_proxy_login_file = "{LOGIN}"')
    check_equal("the login", host.file(LOGIN).read_bytes().decode(), f"{USER}\n{PASSWORD}\n")
    check_equal("who reads it", host.run(f"stat -c '%U %a' {LOGIN}"), "muster 600\n")
    check_equal("files with the password", host.run("grep -rlFf - /etc /var /root", PASSWORD), f"{LOGIN}\n")
    check(PASSWORD not in said, said)

    written = config.read_text()
    config.write_text(written + "# Edited.\n")
    contains(host.run("muster setup --yes --cloud-proxy off", expect=WARNED), "somebody wrote")
    check(host.file(LOGIN).exists(), "the login stays while musterd.conf names it")
    config.write_text(written)
    host.run("muster setup --yes --cloud-proxy off")
    check("proxy" not in config.read_text() and not host.file(LOGIN).exists(), "the proxy is gone")

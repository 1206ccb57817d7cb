"""`muster doctor`: each thing that can be wrong is made wrong, and its sentence and remedy are read.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import socket
import threading
import time

import pytest

from testenv.clock import Clock
from testenv.cloud import Cloud
from testenv.cluster import PASSING, STEADY, Cluster, Node, World
from testenv.wait import check, check_equal, wait_for

OK, FAILURE, WARNING, NO_ANSWER, NO_SUCH = 0, 1, 7, 4, 3


def doctor(node, expect, *arguments):
    """Findings by (group, subject); a warning or a failure must come with what helps."""
    code, out, err = node.world.muster(node, "-o", "json", "doctor", *arguments)
    check(code in expect, f"muster doctor: exit {code}, not one of {expect}\n{out}{err}")
    found = {}
    for finding in json.loads(out)["findings"]:
        check((finding["verdict"] in ("ok", "unknown")) == (finding["remedy"] == ""), f"what helps? {finding}")
        found[finding["group"], finding["subject"]] = finding
    verdicts = {finding["verdict"] for finding in found.values()}
    worst = FAILURE if "failure" in verdicts else WARNING if "warning" in verdicts else OK
    check(code in (worst, NO_ANSWER), f"exit {code} for {verdicts}")
    return found


def expect_code(found, group, subject, code, words):
    finding = found.get((group, subject))
    check(finding is not None and finding["code"] == code and words in finding["what"] + finding["remedy"],
          f"{group}, {subject}: {finding}, not {code} with \"{words}\"; all: {json.dumps(found_list(found), indent=1)}")
    return finding


def found_list(found):
    return list(found.values())


def host_of(url):
    return url.removeprefix("https://")


class Proxy:
    """An HTTP proxy that answers every CONNECT with one code."""

    def __init__(self, code):
        self.code = code
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            with connection:
                connection.recv(4096)
                connection.sendall(b"HTTP/1.1 %d No\r\nContent-Length: 0\r\n\r\n" % self.code)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)  # Or accept() would take one more.
        self.listener.close()


def restart(node, **settings):
    if node.is_running():
        node.stop()
    node.settings.update(settings)
    node.start()
    wait_for("it leads itself", lambda: node.status(stale=False)["leader"] == node.name, 30, PASSING)


@pytest.fixture
def node(world: World, cloud: Cloud) -> Node:
    """In no cluster."""
    made = Node(world, "a", cloud, **STEADY)  # A sync that takes an election time-out is a failure.
    os.chmod(made.data, 0o700)
    restart(made)
    return made


def test_all_well(node: Node, cloud: Cloud) -> None:
    found = doctor(node, (WARNING, FAILURE))  # A busy disk may be one.
    finding = expect_code(found, "cloud", "region", "no-region", "muster doctor --region")
    check(finding["verdict"] == "unknown", f"a site without a cloud is warned: {finding}")
    found = doctor(node, (WARNING, FAILURE), "--region", "AMERICAS")
    for url in cloud.endpoints["regions"]["nam"].values():
        expect_code(found, "cloud", host_of(url), "ok", "DNS, TCP and TLS work")
    expect_code(found, "cloud", "clock", "ok", "Cisco XDR's")
    expect_code(found, "files", "data folder", "ok", "0700")
    expect_code(found, "files", "root secret", "ok", "0600")
    expect_code(found, "node", "part", "ok", "is in service")
    expect_code(found, "node", "libraft", "ok", "guarded")
    expect_code(found, "cluster", "quorum", "ok", "leader ")
    expect_code(found, "cluster", "feed", "no-records", "muster records import")
    refused = node.world.muster(node, "doctor", "--region", "MARS")
    check(refused[0] != 0 and "EUROPE or APJC" in refused[2], f"no such region: {refused}")
    text = node.muster("doctor", "--region", "EUROPE", expect=WARNING)
    check("how to fix: " in text and "\ncluster\n" in text, f"the tree: {text}")


def test_another_cloud(node: Node, cloud: Cloud) -> None:
    """With the cloud's URLs replaced, only those hosts are tried."""
    urls = cloud.endpoints["regions"]["nam"]
    found = doctor(node, (WARNING, FAILURE), "--region", "AMERICAS")
    expect_code(found, "cloud", "SSE host", "skipped", "not checked")
    subjects = {subject for group, subject in found if group == "cloud"}
    check(subjects == {host_of(urls["visibility"]), host_of(urls["private_intel"]), "SSE host", "inbound", "clock"},
          f"{subjects}")
    expect_code(found, "cloud", "inbound", "inbound-untried", "only Cisco XDR can connect")
    check_equal("what was not tried", {found["cloud", name]["verdict"] for name in ("SSE host", "inbound")},
                {"unknown"})


def test_broken_hosts(node: Node, cloud: Cloud) -> None:
    urls = cloud.endpoints["regions"]["nam"]
    closed = f"https://127.0.0.1:{node.world.free_port()}"
    restart(node, visibility_url="https://no-such-host.invalid", ctia_url=closed)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    expect_code(found, "cloud", "no-such-host.invalid:443", "name", "/etc/resolv.conf")
    expect_code(found, "cloud", host_of(closed), "connection", "the port is closed")
    expect_code(found, "cloud", "clock", "clock-unknown", "no host reported its time")

    restart(node, visibility_url=urls["visibility"], ctia_url=closed)
    cloud.fault(family="visibility", action="wrong_certificate", count=1)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    expect_code(found, "cloud", host_of(urls["visibility"]), "certificate-name", "Another server is answering")

    cloud.fault(family="visibility", action="tls_failure", count=1)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    expect_code(found, "cloud", host_of(urls["visibility"]), "tls", "interrupting TLS")

    cloud.post("/time/advance", {"s": 900})
    os.chmod(node.data, 0o770)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    os.chmod(node.data, 0o700)
    expect_code(found, "cloud", host_of(urls["visibility"]), "ok", "TLS work")
    expect_code(found, "cloud", "clock", "clock", "s behind Cisco XDR's")
    expect_code(found, "files", "data folder", "mode", "chmod 0700")


def test_credentials(node: Node, cloud: Cloud) -> None:
    """Whoever adds an API client reads at once what it may do, or why the cloud does not take it."""
    for name, scopes in (("full", "casebook enrich private-intel response inspect"),
                         ("casebook", "casebook private-intel inspect"),
                         ("pivot", "enrich response")):
        cloud.add_client(f"client-{name}", name, scopes=scopes)
    add = ("credentials", "add", "main", "--region", "AMERICAS", "--password-file", "-", "--client-id")
    text = node.muster("credentials", "verify", expect=NO_SUCH)
    check("there is no API client" in text and "muster credentials add NAME" in text, text)
    text = node.muster(*add, "client-full", secret="not this", expect=FAILURE)
    check("wrong client password (region AMERICAS)" in text and "missing" not in text, text)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    expect_code(found, "cluster", "export", "problem", "Cisco XDR refuses the API client main: wrong client password")
    rows = (("full", "casebook: available\n  pivot menu: available\n  export: available\n"),
            ("pivot", "casebook: not available; missing scopes: casebook private-intel inspect:read\n"
             "  pivot menu: available\n"
             "  export: not available; missing scopes: private-intel:write\n"),
            ("casebook", "casebook: available\n  pivot menu: not available; missing scopes: enrich:read response\n"
             "  export: available\n"))
    for name, words in rows:
        text = node.muster(*add, f"client-{name}", "--replace", secret=name)
        check(words in text and words in node.muster("credentials", "list"), f"{name}: {text}")
    found = doctor(node, (WARNING, FAILURE), "--region", "AMERICAS")
    expect_code(found, "cluster", "export", "ok", "not enabled")
    cloud.fault(family="visibility", path="/iroh/oauth2/token", action="status", status=503, count=1000)
    code, out, err = node.world.muster(node, *add, "client-full", "--replace", "--force", secret="full")
    check(code == OK and "client-full" in out and "stored, but not verified yet" in err,
          f"no cloud: {code} {out} {err}")
    cloud.clear_faults()


def test_wrong_ca_and_full_disk(node: Node, cloud: Cloud) -> None:
    """The system's CAs do not know this cloud's; and no disk has what is to be kept back of this one."""
    urls = cloud.endpoints["regions"]["nam"]
    restart(node, cloud_ca_file="", disk_reserve_mib=1048576)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    expect_code(found, "cloud", host_of(urls["visibility"]), "certificate-issuer", "cloud_ca_file")
    expect_code(found, "disk", "space", "full", "Free space")


def test_behind_a_proxy(node: Node, cloud: Cloud) -> None:
    urls = cloud.endpoints["regions"]["nam"]
    proxy = Proxy(407)
    restart(node, cloud_proxy=proxy.address)
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    proxy.close()
    expect_code(found, "cloud", host_of(urls["visibility"]), "proxy-refusal", "answered 407")
    found = doctor(node, (FAILURE,), "--region", "AMERICAS")
    expect_code(found, "cloud", host_of(urls["visibility"]), "proxy-connection", "cloud_proxy")


def test_from_outside(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    node.kill()  # Its socket stays behind.
    monkeypatch.setenv("PATH", os.path.dirname(node.binary), prepend=":")
    found = doctor(node, (NO_ANSWER,), "--config", node.config)
    expect_code(found, "musterd", "socket", "not-listening", "systemctl status musterd")
    expect_code(found, "musterd", "configuration", "ok", "valid")
    os.unlink(node.socket)
    node.settings["cloud_proxy"] = "http://bob:hunter2@192.0.2.1:3128"
    node.write_config()
    found = doctor(node, (NO_ANSWER,), "--config", node.config)
    finding = expect_code(found, "musterd", "configuration", "configuration", "cloud_proxy_login_file")
    check("hunter2" not in json.dumps(finding), f"the password is shown: {finding}")
    node.settings["cloud_proxy"] = ""
    node.write_config()
    with open(node.config, "a") as file:
        file.write('heartbeat_ms = "never"\n')
    found = doctor(node, (NO_ANSWER,), "--config", node.config)
    expect_code(found, "musterd", "socket", "no-socket", "systemctl start musterd")
    expect_code(found, "musterd", "configuration", "configuration", "heartbeat_ms")


def problems_of(node, word):
    """What the node itself says, by the names of the members that the problems of this topic are about."""
    return {problem["topic"].removeprefix(f"{word}:"): problem["what"] for problem in node.status().get("problems", [])
            if problem.get("topic", "").startswith(f"{word}:")}


def wait_problems(node, word, wanted):
    """Exactly these members are named, each with these words."""
    def told():
        found = problems_of(node, word)
        return found.keys() == wanted.keys() and all(wanted[name] in found[name] for name in wanted)
    wait_for(f"{node.name} tells of {word}: {wanted}", told, 60, PASSING)


def lead(cluster, node):
    if cluster.leader() is not node:
        node.muster("cluster", "transfer", node.name)
    wait_for(f"{node.name} leads", lambda: cluster.leader() is node)


def wrong_leader(cluster, clocks):
    """One clock of three is two hours ahead: all name it, and the feed is not blamed for it."""
    a, b, c = cluster.nodes
    wait_for("all clocks are compared", lambda: [one.get("clock") for one in a.status()["members"]] == 3 * ["agrees"])
    expect_code(doctor(a, (WARNING, FAILURE)), "cluster", "clocks", "ok", "3 of 3 members")
    clocks[c].shift(7200)
    for node in cluster.nodes:
        wait_problems(node, "clock", {"c": "c is 2 hours ahead of those of the majority; c does not lead"})
    lead(cluster, c)
    wait_problems(b, "clock", {"c": "c is 2 hours ahead of those of the majority; c leads"})
    for mid, age_s, code in ((1, 3600, "feed-lag"), (2, 0, "ok")):
        at_ms = round(1000 * (time.time() - age_s))
        cluster.call("records.submit", {"records": [{"serial": "ESA1", "mid": mid, "revision": 1, "start_ms": at_ms,
                                                     "last_ms": at_ms, "disposition": "delivered"}]})
        found = doctor(a, (WARNING, FAILURE))
        expect_code(found, "cluster", "members", "problem", "the clock of c is 2 hours ahead")
        expect_code(found, "cluster", "feed", code, "after its message")
        check(("cluster", "clocks") not in found, f"the clocks are called well: {found_list(found)}")
    lead(cluster, a)


def steady_problem(cluster, clocks):
    """A problem outlasts a restart of its node and a clock just below the threshold, which begins none."""
    a, _, c = cluster.nodes
    c.stop()
    wait_for("c is missed", lambda: problems_of(a, "member"))
    check_equal("the clocks that differ while c is down", list(problems_of(a, "clock")), ["c"])
    clocks[c].shift(-50)
    c.start()
    wait_problems(a, "clock", {"c": "seconds behind those of the majority"})
    clocks[c].shift(0)
    wait_problems(a, "clock", {})
    c.stop()
    clocks[c].shift(-50)
    c.start()
    wait_for("c has compared", lambda: [one.get("clock") for one in c.status()["members"]] == 3 * ["agrees"],
             60, PASSING)
    clocks[c].shift(0)


def no_majority(cluster, clocks):
    """Of two members, both are named. A clock that is set makes its node compare at once."""
    _, b, c = cluster.nodes
    c.muster("cluster", "leave", "--yes")
    clocks[b].shift(-600)
    wait_problems(b, "clock", {"a": "a is 10 minutes ahead of that of b, and no majority",
                               "b": "b is 10 minutes behind that of a, and no majority"})
    clocks[b].shift(0)
    wait_problems(b, "clock", {})


def smaller_store(cluster):
    _, b, c = cluster.nodes
    check_equal("the stores that are too small", problems_of(b, "store-size"), {})
    for size_mib, wanted in ((512, {"c": "store_size_max_mib is 512 on c, but 1024 on"}), (1024, {})):
        c.stop()
        c.settings["store_size_max_mib"] = size_mib
        c.start()
        for node in (b, c):
            wait_problems(node, "store-size", wanted)


def test_clocks_and_stores_of_members_are_compared(world: World, cloud: Cloud) -> None:
    cluster = Cluster(world, 3, cloud, store_size_max_mib=1024, **STEADY)
    clocks = {node: Clock(node) for node in cluster.nodes}
    cluster.form()
    lead(cluster, cluster.nodes[0])
    wrong_leader(cluster, clocks)
    steady_problem(cluster, clocks)
    smaller_store(cluster)
    no_majority(cluster, clocks)

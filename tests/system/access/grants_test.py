"""An administrator's tokens end with the role. Each way of taking that role away names what outlasts it.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib

import pytest

from testenv.cluster import STEADY, Cluster, Node, World
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, contains, wait_for

PASSWORD = "correct horse battery"


def add_admins(node: Node, *names: str) -> None:
    wait_for("the feature level", lambda: node.call("cluster.status")["level"] >= 9)
    for name in names:
        node.muster("user", "add", name, "admin", "--directory", node.directory)


def login_of(node: Node, name: str) -> list[str]:
    return ["--address", node.settings["rpc_listen"], "--certificate", f"{node.directory}/{name}.crt",
            "--key", f"{node.directory}/{name}.key"]


def grants(node: Node, name: str, role: str = "") -> list[tuple[str, str]]:
    answer = node.call("operator.grants", {"name": name, "role": role})
    return [(one["kind"], one.get("name", "")) for one in answer.get("grants", [])]


def warnings_of(node: Node, *words: str) -> str:
    """What a command that succeeds writes to standard error."""
    code, _, err = node.world.muster(node, *words)
    check_equal(f"{words}: {err}", code, 0)
    return err


def test_all_that_still_works_is_named(node: Node) -> None:
    add_admins(node, "ann", "eve")
    eve, folder = login_of(node, "eve"), pathlib.Path(node.directory)
    node.muster(*eve, "cluster", "recovery-key", str(folder / "key"))
    (key,) = (one["id"] for one in node.call("cluster.key")["recovery_keys"])
    node.muster(*eve, "user", "add", "bob", "viewer", "--directory", node.directory)
    for name in ("bob", "eve"):
        node.muster(*eve, "user", "password", name, "--password-file", "-", secret=PASSWORD)
    session = node.call("session.open", {"name": "eve", "password": PASSWORD, "origin": "192.0.2.1"})["session"]
    node.call("operator.add", {"session": session, "name": "webonly", "role": "viewer", "web": PASSWORD})
    node.muster(*eve, "sso", "enable", "--viewers", "staff")
    node.muster("sso", "enable", "--viewers", "all")

    wanted = [("recovery_key", key), ("certificate", "bob"), ("password", "bob"), ("password", "webonly"),
              ("sso_secret", "")]
    check_equal("eve's", grants(node, "eve", "helpdesk"), wanted)
    check_equal("ann's", grants(node, "ann"), [])
    check_equal("of one who stays an administrator", warnings_of(node, "user", "role", "eve", "admin"), "")
    (folder / "new").mkdir()
    for words in (("role", "eve", "helpdesk"), ("add", "eve", "viewer", "--replace", "--directory", f"{folder}/new"),
                  ("remove", "eve", "--yes")):
        said = warnings_of(node, "user", *words)
        contains(said, f"recovery key {key}", "muster user add NAME viewer", "password of the user bob",
                 "single sign-on")
        check("last local" not in said, said)

    # Each remedy ends its line.
    node.muster("user", "add", "bob", "viewer", "--directory", str(folder / "new"))
    for name in ("bob", "webonly"):
        node.muster("user", "password", name, "--password-file", "-", secret=PASSWORD)
    node.call("proxy.disable")
    node.muster("sso", "enable", "--viewers", "staff")
    node.muster("cluster", "recovery-key", str(folder / "second"), "--replace", "--yes")
    wait_for("the cluster key has changed, and nothing is left", lambda: not grants(node, "eve"))


def test_a_member_is_named_until_it_is_removed(world: World) -> None:
    cluster = Cluster(world, 2, **STEADY)
    cluster.start()
    first, second = cluster.nodes
    cluster.call("cluster.status")
    first.muster("cluster", "init", "office")
    add_admins(first, "eve")
    token = first.muster(*login_of(first, "eve"), "cluster", "token", "create").strip()
    second.muster("cluster", "join", "--token-file", "-", "--yes", secret=token)
    cluster.wait_member(second)
    check_equal("after the join", grants(first, "eve"), [("member", second.name)])
    first.muster("cluster", "remove", second.name, "--yes")
    wait_for("the member is gone from the list", lambda: not grants(first, "eve"))


def test_the_last_administrator_goes_with_a_warning(node: Node) -> None:
    add_admins(node, "ann")
    for words in (("role", "ann", "viewer"), ("remove", "ann", "--yes")):
        node.muster("user", "role", "ann", "admin")
        contains(warnings_of(node, "user", *words), "ann is the last local administrator", "muster user add NAME admin")
        check_equal(f"administrators after {words}",
                    [one for one in node.call("operator.list").get("operators", []) if one["role"] == "admin"], [])


def create_tokens(node: Node, name: str) -> str:
    """An API token that is named after the user, and a join token. Gives the ID of the latter."""
    login = [] if name == "root" else login_of(node, name)
    node.muster(*login, "api", "token", "create", name, "viewer")
    return json.loads(node.muster(*login, "cluster", "token", "create", "-o", "json"))["token_id"]


def tokens_of(node: Node) -> tuple[list[str], set[str]]:
    return ([one["name"] for one in node.call("api.token.list").get("tokens", [])],
            {one["token_id"] for one in node.call("cluster.token.list")["tokens"] if one["state"] != "revoked"})


def test_tokens_sessions_and_invitations_end_with_the_role(node: Node) -> None:
    add_admins(node, "ann", "dan", "eve", "evelyn", "fay")
    join = {name: create_tokens(node, name) for name in ("root", "dan", "eve", "evelyn", "fay")}
    for name in ("ann", "dan"):
        node.muster("user", "password", name, "--password-file", "-", secret=PASSWORD)
    dan = node.call("session.open", {"name": "dan", "password": PASSWORD, "origin": "192.0.2.1"})["session"]
    code = node.call("session.invite", {"session": dan, "name": "ann"})["code"]
    new = pathlib.Path(node.directory, "new")
    new.mkdir()
    node.muster("user", "add", "evelyn", "admin", "--directory", str(new))  # A renewal ends nothing.
    for words in (("role", "dan", "operator"), ("remove", "eve", "--yes"),
                  ("add", "fay", "viewer", "--replace", "--directory", str(new))):
        said = warnings_of(node, "user", *words)
        contains(said, f"revokes the API token {words[1]},")
        check("join token" not in said, said)
        del join[words[1]]
        check_equal(f"after {words}", tokens_of(node), (list(join), set(join.values())))
    with pytest.raises(RpcError, match="session"):
        node.call_once("session.show", {"session": dan})
    with pytest.raises(RpcError, match="password is wrong"):
        node.call_once("session.open", {"name": "ann", "password": code, "origin": "192.0.2.1"})


def test_the_destination_of_the_backups_is_named(node: Node) -> None:
    add_admins(node, "ann", "eve")
    node.muster("user", "password", "eve", "--password-file", "-", secret=PASSWORD)
    session = node.call("session.open", {"name": "eve", "password": PASSWORD, "origin": "192.0.2.1"})["session"]
    node.call("setup.set", {"session": session, "copy_to": "eve@elsewhere:/srv"})
    check_equal("eve's and ann's", (grants(node, "eve"), grants(node, "ann")), ([("backup_destination", "")], []))
    contains(warnings_of(node, "user", "remove", "eve", "--yes"), "every backup to eve@elsewhere:/srv")

"""Signing in against slapd: TLS, groups, names, passwords, a lost group, and a directory that hangs.

SPDX-License-Identifier: Apache-2.0
"""
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import signal
import socket
import ssl
import warnings
from collections.abc import Iterator

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.page import begin, make_people, password_of
from testenv.rpc import RpcError
from testenv.slapd import BASE, READER, READER_PASSWORD, Slapd
from testenv.wait import Failure, check, check_equal, wait_for

ODD = "o(d)d*\\"
USERS = {"ada": "ada", "otto": "otto", "vic": "vic", "nobody": "nobody", "vera": "vera", "certified": "certified",
         "hana": "hana", "odd (x)": ODD, "twin1": "twin", "twin2": "twin"}
GROUPS = {"admins": f"cn=admins,{BASE}", "operators": f"cn=operators,{BASE}", "viewers": f"cn=viewers,{BASE}",
          "helpdesk": f"cn=desk,{BASE}"}
origins = (f"192.0.2.{number}" for number in itertools.count(1))
# The overlay retcode makes slapd refuse a bind with a given message, as a domain controller does.
# It reads the entry as an anonymous user.
RETCODE = f"""access to * by * read
moduleload /usr/lib/ldap/retcode
overlay retcode
retcode-parent "ou=unused,{BASE}"
retcode-indir
"""
WINDOWS = "80090308: LdapErr: DSID-0C09044E, comment: AcceptSecurityContext error, data {}, v4563"


def secret_of(name: str) -> str:
    return f"{name} in the directory, 7be0"


def populate(slapd: Slapd) -> None:
    """One group of each kind."""
    people = [f"dn: cn={cn},{BASE}\nobjectClass: inetOrgPerson\nsn: x\nuid: {uid}\nuserPassword: {secret_of(uid)}\n"
              for cn, uid in USERS.items()]
    slapd.tool("slapadd", "\n".join([
        *people,
        f"dn: {GROUPS['admins']}\nobjectClass: groupOfNames\n" + "".join(
            f"member: cn={cn},{BASE}\n" for cn in ("ada", "vera", "odd (x)", "twin1", "twin2")),
        f"dn: {GROUPS['operators']}\nobjectClass: groupOfUniqueNames\nuniqueMember: cn=otto,{BASE}\n",
        f"dn: {GROUPS['helpdesk']}\nobjectClass: groupOfNames\nmember: cn=hana,{BASE}\n",
        f"dn: {GROUPS['viewers']}\nobjectClass: posixGroup\ngidNumber: 1\nmemberUid: vic\nmemberUid: ada\n"
        "memberUid: certified\n"]))


def enable(node: Node, slapd: Slapd, expect: int = 0, secret: str = READER_PASSWORD, **changes: str) -> str:
    options = {"url": slapd.url, "directory-ca": slapd.ca, "user": READER, "password-file": "-", "base": BASE,
               "filter": "(!(employeeType=left))", "recheck": "1", **GROUPS, **changes}
    words = [word for name, value in options.items() if value for word in (f"--{name}", value)]
    return node.muster("directory", "enable", *words, secret=secret, expect=expect)


def answer(node: Node, method: str, params: dict) -> dict:
    try:
        return node.call_once(method, params, 60)
    except RpcError as error:
        return {"error": str(error)}


def sign_in(node: Node, name: str, password: str | None = None, **options) -> dict:
    """Each from another address, so that none waits for the wrong passwords before it."""
    return answer(node, "session.open", {"name": name, "password": secret_of(name) if password is None else password,
                                         "origin": next(origins), "deadline_ms": 40000, **options})


def role_of(node: Node, session: dict) -> str | None:
    return answer(node, "session.show", {"session": session["session"]}).get("role")


def no_secrets(world: World, node: Node) -> None:
    secrets = [READER_PASSWORD, *map(secret_of, USERS.values())]
    paths = [os.path.join(folder, name) for folder, _, names in os.walk(node.data) for name in names]
    for path in (*paths, *world.logs()):
        with open(path, "rb") as file:
            content = file.read()
        check(not any(secret.encode() in content for secret in secrets), f"a password in {path}")


@pytest.fixture
def slapd(world: World) -> Iterator[Slapd]:
    made = Slapd(world)
    populate(made)
    made.start()
    yield made
    made.stop()


@pytest.fixture
def cluster(world: World, slapd: Slapd) -> Iterator[Cluster]:
    """One node, whose environment would switch off the checks of TLS. No test may leave a password in its files."""
    made = Cluster(world, 1, web_user="nobody")
    made.nodes[0].environment = {"LDAPTLS_REQCERT": "never", "LDAPTLS_REQSAN": "never", "LDAPTLS_CACERT": slapd.ca}
    made.form()
    yield made
    no_secrets(world, made.nodes[0])


@pytest.fixture
def node(cluster: Cluster) -> Node:
    return cluster.nodes[0]


def test_old_tls_gets_no_password(node: Node, slapd: Slapd) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.load_cert_chain(f"{slapd.folder}/server.crt", f"{slapd.folder}/server.key")
    with warnings.catch_warnings(action="ignore"):
        context.minimum_version = context.maximum_version = ssl.TLSVersion.TLSv1_1

    def receive(server: socket.socket) -> bytes:
        server.settimeout(60)
        try:
            with context.wrap_socket(server.accept()[0], server_side=True) as link:
                return link.recv(4096)
        except (ssl.SSLError, ConnectionError):
            return b""
    with socket.create_server(("127.0.0.1", 0)) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        received = pool.submit(receive, server)
        text = enable(node, slapd, 3, url=f"ldaps://127.0.0.1:{server.getsockname()[1]}")
        check("TLS failed" in text, f"a server with TLS 1.1: {text}")
        check(READER_PASSWORD.encode() not in received.result(), "the password was sent with TLS 1.1")


def test_enabling_tries_the_settings_first(node: Node, slapd: Slapd) -> None:
    for changes, words in (({"directory-ca": slapd.other_ca}, "TLS failed"), ({"directory-ca": ""}, "TLS failed"),
                           ({"url": slapd.misnamed_url}, "TLS failed"),
                           ({"url": slapd.starttls_url, "directory-ca": slapd.other_ca}, "TLS failed"),
                           ({"secret": "wrong"}, "Invalid credentials"), ({"base": f"ou=x,{BASE}"}, "No such object"),
                           ({"viewers": f"cn=typo,{BASE}"}, "there is no group cn=typo"),
                           ({"attribute": "mail"}, "no entry below the base has mail"),
                           ({"filter": "(((x)"}, "Bad search filter")):
        text = enable(node, slapd, 3, **changes)
        check(words in text and "nothing was changed" in text, f"{changes}: {text}")
    closed = enable(node, slapd, 3, url=f"ldaps://127.0.0.1:{node.world.free_port()}", output="json")
    check("link_connection" in closed, f"a closed port has no code: {closed}")
    check("hunter2" not in enable(node, slapd, 2, url="ldaps://me:hunter2@127.0.0.1"), "a URL is not repeated")
    check("No directory" in node.muster("directory", "status"), "nothing is stored so far")
    enable(node, slapd, url=f"ldaps://127.0.0.1:{node.world.free_port()},{slapd.starttls_url}")
    first = sign_in(node, "otto")
    check_equal("through the second server, with StartTLS", first.get("role"), "operator")
    enable(node, slapd)
    check_equal("a session under other settings", role_of(node, first), None)
    check("ada has the role admin" in node.muster("directory", "check", "ADA"), "the check names the role")
    check("none of the groups" in node.muster("directory", "check", "nobody", expect=3), "and why there is none")


def test_a_removal_names_what_the_directory_keeps_open(node: Node, slapd: Slapd) -> None:
    def left_by(name: str, role: str = "") -> tuple[list[str], list[str]]:
        left = node.call("operator.grants", {"name": name, "role": role})
        return [one["kind"] for one in left.get("grants", [])], [one["code"] for one in left.get("warnings", [])]

    make_people(node)
    node.muster("user", "role", "vera", "admin")
    check_equal("without a directory", left_by("vera"), ([], []))
    node.muster("--address", node.settings["rpc_listen"], "--certificate", f"{node.directory}/vera.crt", "--key",
                f"{node.directory}/vera.key", "directory", "enable", "--url", slapd.url, "--directory-ca", slapd.ca,
                "--user", READER, "--password-file", "-", "--base", BASE, "--admins", GROUPS["admins"],
                secret=READER_PASSWORD)
    check_equal("her removal", left_by("vera"), (["directory"], ["name_is_freed"]))
    check_equal("a lower role keeps her name", left_by("vera", "viewer"), (["directory"], []))
    enable(node, slapd)
    check_equal("root has given the settings anew", left_by("vera", "viewer"), ([], []))


def test_names_passwords_and_roles(node: Node, slapd: Slapd) -> None:
    make_people(node)
    enable(node, slapd)
    for name, password, wanted in (("ada", None, ("ada", "admin")), ("vic", None, ("vic", "viewer")),
                                   ("OTTO ", secret_of("otto"), ("otto", "operator")), (ODD, None, (ODD, "admin")),
                                   ("hana", None, ("hana", "helpdesk")),
                                   ("vera", password_of("vera"), ("vera", "viewer"))):
        session = sign_in(node, name, password)
        check_equal(f"{name}: {session.get('error')}", (session.get("name"), session.get("role")), wanted)
    for name, password in (("ada", "wrong"), ("nobody", None), ("unknown", None), ("twin", None), ("vera", None),
                           ("VERA", secret_of("vera")), ("ad*", secret_of("ada")), ("ad\\61", secret_of("ada")),
                           ("ada)(uid=ada", secret_of("ada"))):
        refusal = sign_in(node, name, password).get("error", "")
        check("the name or the password is wrong" in refusal, f"{name}: {refusal}")
    check("required" in sign_in(node, "ada", "").get("error", ""), "an empty password")
    for password, is_right in (("", False), ("wrong", False), (secret_of("ada"), True)):
        result = answer(node, "session.confirm", {"session": sign_in(node, "ada")["session"], "password": password})
        check_equal(f"confirming with '{password}': {result}", "error" not in result, is_right)
    node.muster("user", "add", "certified", "admin", "--directory", node.directory)
    result = answer(node, "operator.password", {"session": sign_in(node, "certified")["session"], "name": "certified",
                                                "password": "a new one for the local admin"})
    check("in the directory" in result.get("error", ""), f"the password of a local namesake: {result}")
    node.call("records.search", {"session": sign_in(node, "certified")["session"], "key": "sender", "value": "alias"})
    check_equal("its name in the logs", node.call("access.list", {"text": "sender:alias"})["entries"][-1]["actor"],
                "operator certified (directory)")
    entries = node.call("access.list", {"actor": "nobody"})["entries"]
    check_equal("the access log", (entries[-1]["action"], entries[-1]["target"]), ("refused", "account:directory"))


def test_all_spellings_share_one_delay(node: Node, slapd: Slapd) -> None:
    """The server takes all these for ada, the full-width letters too. Each wrong password doubles the wait."""
    enable(node, slapd)
    for spellings in (("Ada", "aDa", " ada", "ADA"),
                      ("\uff41da", "a\uff44a", "ad\uff41", "\uff41\uff44a", "\uff21da")):
        origin = next(origins)
        errors = [sign_in(node, name, "wrong", origin=origin)["error"] for name in spellings]
        check(any("too many wrong passwords" in error for error in errors), f"{spellings}: {errors}")


def test_a_refused_own_account_is_reported(node: Node, slapd: Slapd) -> None:
    enable(node, slapd)

    def is_reported() -> bool:
        return any(one.get("topic") == "directory" and "Invalid credentials" in one["what"]
                   for one in node.status().get("problems", []))
    for password, wanted in (("changed", True), (READER_PASSWORD, False)):
        slapd.tool("slapmodify", f"dn: {READER}\nchangetype: modify\nreplace: userPassword\nuserPassword: {password}\n")
        wait_for(f"the problem is reported: {wanted}", lambda wanted=wanted: is_reported() == wanted)


@contextlib.contextmanager
def refusing(slapd: Slapd, dn: str, message: str):
    def change(verb: str) -> None:
        values = {"objectClass": "errAuxObject", "errCode": 49, "errOp": "bind", "errText": message}
        slapd.tool("slapmodify", f"dn: {dn}\nchangetype: modify\n" + "".join(
            f"{verb}: {name}\n{name}: {value}\n-\n" for name, value in values.items()))
    change("add")
    yield
    change("delete")


def restart(slapd: Slapd, config: str) -> None:
    slapd.stop()
    pathlib.Path(slapd.config).write_text(config)
    slapd.start()


def test_reasons_are_logged_and_not_told(node: Node, slapd: Slapd) -> None:
    """The codes are those of [MS-ERREF]. no_secrets() looks for the password that the server repeats."""
    enable(node, slapd)
    config = pathlib.Path(slapd.config).read_text()
    restart(slapd, config.partition("access to *")[0] + RETCODE)
    wait_for("hana signs in", lambda: sign_in(node, "hana").get("role"))
    for message, logged in ((WINDOWS.format(775), "locked out (775)"), (WINDOWS.format(773), "must be changed (773)"),
                            ("Account inactivated", "Account inactivated"), (f"not {secret_of('hana')}", "")):
        with refusing(slapd, f"cn=hana,{BASE}", message):
            check_equal("what the user is told", sign_in(node, "hana"), sign_in(node, "unknown"))
        check(any("hana" in line and logged in line for path in node.world.logs() for line in open(path)), logged)
    with refusing(slapd, READER, WINDOWS.format(532)):
        check("532" not in sign_in(node, "hana")["error"], "a user is not told about muster's own account")
        wait_for("the status has the reason", lambda: "password has expired" in node.muster("directory", "status"))
    restart(slapd, config + "moduleload /usr/lib/ldap/retcode\n")  # The database now names its attributes.
    wait_for("it is over", lambda: sign_in(node, "hana").get("role"))


def test_a_locked_account_is_signed_out(node: Node, slapd: Slapd) -> None:
    """The time is that of slapo-ppolicy(5) for a lock that only an administrator ends."""
    config = pathlib.Path(slapd.config).read_text()
    restart(slapd, config.replace("database mdb", "moduleload /usr/lib/ldap/ppolicy\ndatabase mdb"))
    enable(node, slapd)
    vic, *locked = (sign_in(node, name) for name in ("vic", "otto", "ada", "hana"))
    for name, attribute, time in (
            ("vic", "pwdAccountLockedTime", "20260101000000Z"), ("vic", "pwdEndTime", "29990101000000Z"),
            ("otto", "pwdAccountLockedTime", "000001010000Z"), ("ada", "pwdAccountLockedTime", "00000101000000Z"),
            ("hana", "pwdEndTime", "20200101000000Z")):
        slapd.tool("slapmodify", f"dn: cn={name},{BASE}\nchangetype: modify\nadd: {attribute}\n{attribute}: {time}\n")
    wait_for("they are signed out", lambda: [role_of(node, one) for one in locked] == [None] * 3)
    check_equal("after a lockout by wrong passwords", role_of(node, vic), "viewer")
    check("is locked" in node.muster("directory", "check", "otto", expect=3), "the check says why")


def test_tokens_end_with_the_group(node: Node, slapd: Slapd) -> None:
    def names() -> list[str]:
        return [one["name"] for one in node.call("api.token.list").get("tokens", [])]

    enable(node, slapd)
    node.muster("api", "token", "create", "roots", "viewer")
    session = sign_in(node, "ada")["session"]
    for name in ("first", "second"):
        node.call("api.token.create", {"name": name, "role": "admin", "session": session})
    slapd.tool("slapmodify", f"dn: {GROUPS['admins']}\nchangetype: delete\n")
    wait_for("the missing group is noticed", lambda: "the directory does not answer" in node.tail(200))
    slapd.tool("slapadd", f"dn: {GROUPS['admins']}\nobjectClass: groupOfNames\nmember: cn=ada,{BASE}\n"
                          f"member: cn=vera,{BASE}\n")
    wait_for("ada is an administrator again", lambda: sign_in(node, "ada").get("role") == "admin")
    check_equal("after the group was missing", names(), ["roots", "first", "second"])
    slapd.tool("slapmodify", f"dn: {GROUPS['admins']}\nchangetype: modify\ndelete: member\nmember: cn=ada,{BASE}\n")
    wait_for("her tokens are revoked", lambda: names() == ["roots"])


def losing_groups(world: World, node: Node, slapd: Slapd) -> None:
    ada, vic, otto = sign_in(node, "ada"), sign_in(node, "vic"), sign_in(node, "otto")
    browser = begin(world, node)
    status, shown = browser.sign_in(ODD, secret_of(ODD))
    check_equal("through the page", (status, shown.get("directory")), (200, True))
    slapd.tool("slapmodify", f"dn: {GROUPS['admins']}\nchangetype: modify\ndelete: member\nmember: cn=ada,{BASE}\n\n"
                             f"dn: {GROUPS['viewers']}\nchangetype: modify\ndelete: memberUid\nmemberUid: vic\n\n"
                             f"dn: cn=otto,{BASE}\nchangetype: modify\nadd: employeeType\nemployeeType: left\n")
    wait_for("the sessions follow", lambda: [role_of(node, one) for one in (ada, vic, otto)] == ["viewer", None, None])
    check_equal("who kept the group", browser.call("session.list")[0], 200)


def key_rotation(node: Node) -> None:
    epoch = node.call("cluster.key")["key_epoch"]
    node.muster("cluster", "rotate-key", "--yes")
    wait_for("the new key", lambda: node.call("cluster.key")["key_epoch"] > epoch)
    node.stop()
    node.start()
    wait_for("ada signs in after a restart", lambda: sign_in(node, "ada").get("role") == "viewer")


def outage(node: Node, slapd: Slapd) -> None:
    ada = sign_in(node, "ada")
    slapd.process.send_signal(signal.SIGSTOP)
    wait_for("the sign-in gives up", lambda: "[directory]" in sign_in(node, "ada", deadline_ms=2000).get("error", ""))
    check("no answer in time" in node.muster("directory", "status"), "the status says why")
    check_equal("a local administrator", sign_in(node, "adam", password_of("adam")).get("role"), "admin")
    check_equal("a session outlasts a short outage", role_of(node, ada), "viewer")
    node.stop()
    slapd.stop()
    slapd.start()
    node.start()
    ada = wait_for("the directory is back", lambda: (session := sign_in(node, "ada")).get("role") and session)
    wait_for("it is disabled", lambda: node.muster("directory", "disable", "--yes"), 30, (Failure,))
    check_equal("its session", role_of(node, ada), None)
    check("wrong" in sign_in(node, "ada").get("error", ""), "nobody of the directory signs in")
    check("disabled the directory" in node.muster("audit", "list"), "the audit log has it")


def test_changes_through_a_follower(cluster: Cluster, slapd: Slapd) -> None:
    """A follower applies a change only after the leader has acknowledged it."""
    follower = Node(cluster.world, "b", cluster.cloud)
    follower.start()
    cluster.join(follower, cluster.nodes[0])
    wait_for("the follower has the state", lambda: follower.status()["leader"] == "a", ignore=PASSING)
    for _ in range(2):
        enable(follower, slapd)
        check("b can use the directory" in follower.muster("directory", "check"), "the check after enabling")
        follower.muster("directory", "disable", "--yes")
        check("No directory" in follower.muster("directory", "status"), "the status after disabling")


def test_sessions_through_lost_groups_a_new_key_and_an_outage(world: World, node: Node, slapd: Slapd) -> None:
    make_people(node)
    enable(node, slapd)
    losing_groups(world, node, slapd)
    key_rotation(node)
    outage(node, slapd)

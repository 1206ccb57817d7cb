"""`muster setup` on hosts of their own: the plan, interruptions, joins, a replaced host, and files that people wrote.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pty
import select
import shutil
import socket
import ssl
import subprocess
import time

from testenv.cluster import World
from testenv.hosts import ENVIRONMENT, Host, find_on_page, send_message, shown_key
from testenv.network import Network
from testenv.terminal import answer_questions
from testenv.wait import PATIENCE, Failure, check, check_equal, contains, wait_for

USAGE, REFUSED, UNREACHABLE, WARNED, KILLED = 2, 3, 4, 7, (-9, 137)
PASSWORD = "twelve and more characters"
FIRST = ("muster setup --cluster hq --gateway esa1=SERIAL-1 --gateway esa2=SERIAL-2 --timezone UTC --admin ann "
         "--password-file - --keep-mail 90 --notify ops@example.com")
SYSLOG = ("OPTIONS=--listen tcp:514 --timezone UTC --timezone esa1=UTC --timezone esa2=UTC "
          "--serial esa1=SERIAL-1 --serial esa2=SERIAL-2")
UNITS = ["muster-notify", "muster-snapshot.timer", "muster-syslog@mail", "muster-web", "musterd"]


def lines_of(host: Host, name: str) -> list[str]:
    return [line for line in host.file(f"/etc/muster/{name}").read_text().splitlines() if not line.startswith("#")]


def picture_of(host: Host) -> dict:
    """Its configuration, and the processes of its units."""
    return {path.name: path.read_bytes() for folder in ("/etc/muster", "/run/units", "/root")
            for path in host.file(folder).iterdir()}


def ask(host: Host, command: str) -> dict:
    return json.loads(host.run(f"muster {command} -o json --timeout 60 2>/dev/null"))


def host_problems(host: Host) -> list[str]:
    findings = json.loads(host.attempt("muster doctor -o json").stdout)["findings"]
    return [one["code"] for one in findings if one["subject"] in ("service", "syslog") and host.name in one["what"]]


def token_of(host: Host) -> str:
    return ask(host, "cluster token create")["token"]


def changed(host: Host, command: str, stdin: str = "", expect: int = 0) -> bool:
    ran = host.attempt(f"{command} -o json", stdin)
    check_equal(f"the exit code of {ran}", ran.returncode, expect)
    result = json.loads(ran.stdout)
    check_equal(f"complete after {command}", result["complete"], expect == 0 and "--check" not in command)
    return result["changed"]


def check_ready(host: Host, *settings: str) -> None:
    enabled = sorted(path.stem for path in host.file("/run/units").glob("*.enabled"))
    check_equal(f"units of {host.name}", enabled, UNITS)
    host.run("; ".join(f"systemctl is-active {unit}" for unit in UNITS))
    check_equal("musterd.conf", lines_of(host, "musterd.conf"), [
        f'name = "{host.name}"', *settings,
        f'rpc_listen = "{host.address}:7670"', f'peer_listen = "{host.address}:7671"'])
    check_equal("notify.conf", lines_of(host, "notify.conf"), ["MAIL_TO=ops@example.com"])
    check_equal("who reads the key", host.run("stat -c '%U %G %a' /etc/muster/web.key"), "root muster-web 640\n")


def shake_hands(host: Host, trusted: str, name: str) -> None:
    with socket.create_connection((host.address, 8443), 30) as link:
        ssl.create_default_context(cafile=host.file(trusted)).wrap_socket(link, server_hostname=name).close()


def test_refusals_change_nothing(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    for options, words in (("--yes", "give --cluster NAME"), ("--cluster hq", "Confirmation is required"),
                           ("--cluster hq --yes --gateway 'a=b --remove'", "--gateway takes HOST=SERIAL"),
                           ("--cluster hq --yes --notify 'a@b\nCOMMAND=id'", "--notify takes"),
                           ("--cluster hq --yes --syslog tcp:65536", "--syslog takes"),
                           ("--cluster hq --yes --gateway a=b@192.0.2", "NUMBER@ADDRESS"),
                           ("--cluster hq --yes --gateway a=b --timezone Mars/Olympus", "Mars/Olympus"),
                           ("--cluster hq --yes --gateway a=b --timezone America/Indiana", "America/Indiana"),
                           ("--cluster hq --check --gateway a=b,c=d --timezone UTC --timezone +09:00", "HOST=ZONE"),
                           ("--cluster hq --check --gateway esa1=b --timezone UTC,esa=+09:00", "esa, which is no"),
                           ("--cluster hq --yes --host 192.0.2.1", "an IP address of this host"),
                           ("--cluster hq --yes --keep-mail 36501", "1 to 36500"),
                           ("--cluster hq --yes --page 7670", "not the node's"),
                           ("--cluster hq --yes --recovery-key /root", "the name of a file"),
                           ("--cluster hq --yes --recovery-key /missing/key", "a folder that exists"),
                           ("--cluster hq --yes --admin ann", "--password-file"),
                           ("--cluster hq --yes --page-certificate /etc/hosts --page-key /etc/hosts", "its key"),
                           ("--cluster hq --check --socket /run/other.sock", "takes no --socket"),
                           ("--cluster hq --check -o csv", "or -o csv"),
                           ("--cluster hq --yes --copy-to=-oPort=1@vault:x", "--copy-to takes USER@HOST:FOLDER"),
                           ("--cluster hq --yes --copy-to 'a@vault:x y'", "--copy-to takes"),
                           ("--cluster hq --yes --smtp relay:0", "--smtp takes"),
                           ("--cluster hq --yes --restore /etc/hosts", "give one of them"),
                           ("--yes", "--restore FILE"),
                           ("--join muster2.cut --yes", "token")):
        contains(host.run(f"muster setup {options}", expect=USAGE), words)
    for name, password, words in (("ann", "eleven char", "12 characters"),
                                  ("administrator", "Administrator", "differ")):
        contains(host.run(f"echo {password} | muster setup --cluster hq --yes --admin {name} --password-file -",
                          expect=USAGE), words)
    host.run("muster setup --cluster hq --check --gateway a.example=S1,b=S2@192.0.2.1@::1 --timezone A=+09:00,s2=UTC")
    contains(host.run(f"{FIRST} --check"), "form the cluster hq", SYSLOG, f"{host.address}:7671")
    check_equal("a check would change", changed(host, f"{FIRST} --check"), True)
    check_equal("without a confirmation", changed(host, "muster setup --cluster hq", expect=USAGE), False)
    contains(host.run("muster status", expect=UNREACHABLE), "`muster setup`")
    check_equal("after refusals and a check", picture_of(host), {})


def interrupted(host: Host) -> None:
    """Setup is killed before each of its calls of systemctl that change something, and is run again."""
    host.file("/run/interrupt").touch()
    kills = 0
    while (ran := host.attempt(f"{FIRST} --yes", PASSWORD)).returncode in KILLED:
        kills += 1
    host.file("/run/interrupt").unlink()
    check(ran.returncode == 0 and kills > 10, f"after {kills} kills: {ran}")
    contains(ran.stdout, f"The web interface: https://{host.address}:8443/")
    check_ready(host)
    check_equal("syslog", lines_of(host, "syslog-mail.conf"), [SYSLOG])
    check_equal("recovery keys", len(ask(host, "cluster key")["recovery_keys"]), 1)
    check_equal("retention", ask(host, "retention status")["kinds"][0]["days"], 90)
    for name in (host.address, "mx1", "mx1.example"):
        shake_hands(host, "/etc/muster/web.crt", name)
    findings = json.loads(host.attempt("muster doctor -o json").stdout)["findings"]
    check_equal("about the cloud", {one["verdict"] for one in findings if one["group"] == "cloud"}, {"unknown"})
    host.run("muster snapshot verify /var/backups/muster/*.snapshot --recovery-key-file /root/muster-recovery.key")
    before = picture_of(host)
    for command in (f"{FIRST} --yes", "muster setup"):
        contains(host.run(command), "nothing to change")
    for option in ("--yes", "--check"):
        check_equal(f"again with {option}", changed(host, f"{FIRST} {option}"), False)
    contains(host.run("muster setup --cluster other --yes", expect=REFUSED), "belongs to the cluster hq")
    contains(host.run("muster setup --store-size 64 --yes", expect=USAGE), "16384 to")
    check_equal("after more runs", picture_of(host), before)


def joins(first: Host, host: Host, command: str) -> None:
    token = token_of(first)
    text = host.run(command.replace("TOKEN", token), token)
    check(token not in text, "the token is shown")
    said = text[text.index("==> join"):text.index("\ncloud\n")]
    check("cloud" not in said and "XDR" not in said, f"the join speaks of the cloud: {said}")
    check_ready(host)
    check_equal("syslog", lines_of(host, "syslog-mail.conf"), lines_of(first, "syslog-mail.conf"))
    contains(host.run("MUSTER_SOCKET=/run/other.sock muster setup --join - --yes", token), "nothing to change")


def joins_again(first: Host, host: Host) -> None:
    """A member revokes the token that it does not need, unless it only checks, or the token is for another node."""
    for creating, option, state in (("", "--yes", "revoked"), (f"--for {host.name}", "--yes", "revoked"),
                                    ("", "--check", "usable"), ("--for mx9", "--yes", "usable")):
        created = ask(first, f"cluster token create {creating}")
        check_equal("changed", changed(host, f"muster setup --join - {option}", created["token"]), False)
        states = {one["token_id"]: one["state"] for one in ask(first, "cluster token list")["tokens"]}
        check_equal(f"the token after {creating} {option}", states[created["token_id"]], state)


def changes(first: Host, second: Host) -> None:
    """A gateway is added on one host. What somebody wrote stays."""
    send_message(first.address, "esa3", 2, "second@example.org")
    wait_for("the remedy", lambda: "muster setup --gateway HOST=SERIAL" in first.attempt("muster status").stdout)
    contains(first.attempt("muster status").stdout, "a host (esa3) that")
    contains(first.run("muster setup --gateway esa3=SERIAL-3 --gateway esa2= --yes"), "- restart muster-syslog@mail")
    wanted = SYSLOG.replace("esa2=SERIAL-2", "esa3=SERIAL-3")
    check_equal("syslog", lines_of(first, "syslog-mail.conf"), [wanted])
    wait_for("one host lacks the change", lambda: (host_problems(first), host_problems(second)) == ([], ["outdated"]))
    second.run("echo 'log_level = debug' >>/etc/muster/musterd.conf; echo '# mine' >>/etc/muster/syslog-mail.conf; "
               "echo MAIL_TO=me@example.com >/root/notify.conf; ln -sf ../../root/notify.conf /etc/muster/notify.conf")
    before = picture_of(second)
    contains(second.run("muster setup --yes"), "somebody wrote /etc/muster/syslog-mail.conf", wanted)
    contains(second.run("muster setup --notify ops@example.com --yes", expect=WARNED), "warning: somebody wrote")
    check_equal("what somebody wrote", picture_of(second), before)
    second.run("rm /etc/muster/syslog-mail.conf; muster setup --yes")
    send_message(second.address, "esa3", 3, "third@example.org")
    check_equal("found", find_on_page(f"{first.address}:8443", "ann", PASSWORD, "third@example.org"), [("SERIAL-3", 3)])
    for pairs, text in (("from third@example.org", "from:third@example.org"),
                        ("mid 3 domain example.com recipient postmaster", "mid:3 domain:example.com to:postmaster")):
        contains(first.run(f"muster records search {pairs}"), "No matching records", f"1 message found by: {text}\n")
    answer, note = first.run("muster records search from nobody@example.org").splitlines()
    check_equal("no offer", answer, "No matching records.")
    contains(note, "note: esa3 logged no From domain")
    contains(first.run("muster records search to postmaster"), 'subject:"to postmaster"')
    contains(first.run("muster setup --page 7670 --yes", expect=REFUSED), "cannot listen on tcp:7670")
    check_ready(first)
    contains(first.run("muster setup --gateway esa4=SERIAL-1 --check"), "esa1 and esa4 have the same serial")
    first.run("systemctl stop muster-web; systemctl stop muster-snapshot.timer")
    wait_for("stopped services", lambda: "are not running on mx1" in first.attempt("muster doctor").stdout)
    contains(first.attempt("muster doctor").stdout, "muster-web", "muster-snapshot.timer")
    contains(first.run("muster setup --admin ann --password-file - --yes", PASSWORD), "keeps the password")
    check_equal("changed", changed(first, "muster setup --syslog off --yes"), True)
    wait_for("the other host still listens", lambda: host_problems(second) == ["outdated"])
    second.run("muster setup --syslog tcp:514 --yes")
    wait_for("this host does not listen yet", lambda: host_problems(first) == ["missing"])
    first.run("muster setup --yes")
    check_ready(first)


def revoked_token_of(host: Host) -> str:
    created = ask(host, "cluster token create")
    host.run(f"muster cluster token revoke {created['token_id']} --yes")
    return created["token"]


def left_behind(first: Host, host: Host) -> None:
    """It was removed while it was down, and still calls itself a member."""
    wait_for("its feed is known", lambda: '"mx3:' in first.run("muster appliance list -o json"), 60)
    host.run("systemctl stop musterd")
    contains(first.run(f"muster cluster remove {host.name} --force --yes --timeout 60"), "esa1 sends mail_logs to mx3:")
    contains(host.run("muster setup --join - --yes", token_of(first)), "This node is a member of hq")


def zones(host: Host) -> None:
    """A change for one gateway leaves the zones of the others."""
    contains(host.run("muster setup --timezone Asia/Tokyo --check"), "esa1 keeps its own zone, UTC")
    for options, wanted in (("Europe/Berlin", "Europe/Berlin --timezone esa1=UTC --timezone esa2=UTC"),
                            ("esa1=,esa2=", "Europe/Berlin"), ("esa2=+09:00", "Europe/Berlin --timezone esa2=+09:00"),
                            ("UTC", "UTC --timezone esa2=+09:00"),
                            ("SERIAL-2=+08:00", "UTC --timezone SERIAL-2=+08:00"),
                            ("esa2=", "UTC")):
        host.run(f"muster setup --timezone {options} --yes")
        contains(lines_of(host, "syslog-mail.conf")[0], f"tcp:514 --timezone {wanted} --serial")
        if options.startswith("SERIAL-2"):
            contains(host.run("muster setup --gateway esa2=NEW --check"), "UTC --timezone esa2=+08:00 --serial")
    plan = host.run("muster setup --gateway esa5=E,esa6=F --timezone Asia/Tokyo,f=+02:00 --check")
    contains(plan, "--timezone UTC --timezone esa5=Asia/Tokyo --timezone f=+02:00 --serial", "of esa5 in Asia/Tokyo")
    check("times of esa1" not in plan, plan)
    contains(host.run("muster setup --timezone Asia/Tokyo --check"), "read the times of esa1 in Asia/Tokyo")
    # A gateway keeps a zone that was given with it, even if that is the default's.
    host.run("muster setup --gateway esa1=SERIAL-1,esa2=SERIAL-2 --timezone UTC --yes")
    check_equal("syslog", lines_of(host, "syslog-mail.conf"), [SYSLOG])


def without_effect(host: Host) -> None:
    """Setup says when it does not do what an option asks."""
    host.run("for name in syslog-mail notify; do echo '# mine' >>/etc/muster/$name.conf; done")
    host.run("muster user add bob viewer --directory /root")
    for options, code, words in (("--gateway esa1=SERIAL-3,esa3=SERIAL-1 --check", 0, "warning: somebody wrote"),
                                 ("--gateway esa3=", WARNED, "syslog-mail.conf, so it stays"),
                                 ("--notify off", WARNED, "notify.conf, so it stays"),
                                 ("--recovery-key /root/second", 0, "none to /root/second"),
                                 ("--admin bob", REFUSED, "not an administrator")):
        contains(host.run(f"muster setup {options} --yes", expect=code), words)


def restored_copy(host: Host, second: Host, third: Host, copy: Host) -> None:
    """Its token takes a member out of a working cluster only by a confirmed `cluster join`."""
    host.run("muster snapshot save /root/snapshot --timeout 60")
    for name in ("/root/snapshot", "/root/muster-recovery.key"):
        shutil.copy(host.file(name), copy.file(name))
    copy.file("/etc/muster/musterd.conf").write_text(
        f'name = "copy"\nrpc_listen = "{copy.address}:7670"\npeer_listen = "{copy.address}:7671"\n')
    copy.run("systemctl start musterd")
    wait_for("it answers", lambda: copy.attempt("muster status").returncode == 0)
    copy.run("muster snapshot restore /root/snapshot --recovery-key-file /root/muster-recovery.key --yes")
    token = wait_for("a token of the copy", lambda: token_of(copy), 60, Failure)

    def leader() -> str | None:
        return json.loads(host.attempt("muster status --stale -o json").stdout).get("leader")

    def stays(command: str, code: int = 0, secret: str = token) -> str:
        text = host.run(f"muster {command}", secret, code)
        check_equal(f"after {command}", ask(host, "node status")["standing"], "member")
        return text
    contains(stays("setup --join - --yes"), "nothing to change")
    contains(stays("cluster join --token-file - --check"), "only this side", "Nothing was changed")
    contains(stays("cluster join --token-file -", USAGE), "Confirmation is required")
    stays("cluster reset --check", REFUSED)
    revoked = revoked_token_of(copy)
    for option in ("--check", "--yes"):
        contains(stays(f"cluster join --token-file - {option}", REFUSED, revoked), "[token_revoked]")
    contains(stays("cluster join --token-file - --yes", REFUSED, ask(copy, "cluster token create --for mx9")["token"]),
             "cannot join hq")
    for other in (second, third):
        other.run("systemctl stop musterd")
    wait_for("no leader", lambda: not leader())
    contains(host.attempt("muster setup --join - --yes --timeout 1", revoked).stderr, "cannot join again")
    contains(stays("cluster join --token-file - --yes", REFUSED, revoked), "[token_revoked]")
    contains(host.attempt("muster setup --join - --check --timeout 1", token).stderr, "NOT checked", "delete the node")
    check_equal("after a check without a leader", ask(host, "node status")["standing"], "member")
    second.run("systemctl start musterd")
    wait_for("a leader", leader)
    host.run("muster cluster join --token-file - --yes", token)
    check_equal("members", sorted(one["name"] for one in ask(copy, "cluster members")["members"]
                                  if one["standing"] == "member"), ["copy", "mx1"])


def own_certificate(host: Host) -> None:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "50", "-subj", "/CN=page.example", "-addext", "subjectAltName=DNS:page.example",
                    "-keyout", host.file("/root/key"), "-out", host.file("/root/crt")], check=True, capture_output=True)
    contains(host.run("muster setup --page-certificate /root/crt --page-key /root/key --yes"),
             "https://page.example:8443/")
    contains(host.run("muster setup --yes"), "nothing to change")  # Although it expires soon.
    shake_hands(host, "/root/crt", "page.example")


def check_secrets_are_apart(host: Host, key: str) -> None:
    """The key opens the host's backup, and is in none of its files."""
    host.run("muster backup verify /var/backups/muster/*.snapshot --recovery-key-file -", key)
    host.run("grep -rqFf - /root /etc /var", key, expect=1)
    host.run("test ! -e /var/lib/muster/root.secret")
    check_equal("the root secret", host.run("stat -c '%U %a %s' /etc/credstore/muster-root-secret"), "root 600 32\n")


def at_a_terminal(host: Host) -> None:
    """Somebody has started musterd before, without a configuration."""
    host.run("systemctl start musterd")
    wait_for("it answers", lambda: host.attempt("muster status").returncode == 0)
    answers = {f"[{host.address}]: ": "", "[muster]: ": "lab",
               "HOST=SERIAL [none]: ": "esa1=A, esa2=B", "[tcp:514]: ": "", "measured [none]: ": "",
               "[8443]: ": "9443", "[90]: ": "", "[7]: ": "forever",
               "problems [none]: ": "", "FOLDER [none]: ": "", "[admin]: ": "",
               "12 characters: ": PASSWORD, "again: ": PASSWORD,
               "[yes/no] ": "yes", "from there: ": shown_key}
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvpe("nsenter", [*host.enter, "muster", "setup"], ENVIRONMENT)
    text = answer_questions(terminal, time.monotonic() + 90 * PATIENCE, answers)
    os.close(terminal)
    check(os.waitpid(pid, 0)[1] == 0 and PASSWORD not in text, text)
    check_equal("the cluster", ask(host, "status")["name"], "lab")
    check_secrets_are_apart(host, shown_key(text))
    send_message(host.address, "esa2", 4, "fourth@example.org")
    check_equal("found", find_on_page(f"{host.address}:9443", "admin", PASSWORD, "fourth@example.org"), [("B", 4)])
    host.run("muster setup --syslog off --page off --yes; ! systemctl is-active muster-web")
    check_equal("what is left", sorted(path.name for path in host.file("/etc/muster").glob("*.conf")), ["musterd.conf"])


def moves(host: Host) -> None:
    """Its musterd is down, so the plan cannot see the cluster."""
    contains(host.run("muster setup --serial OTHER --yes", expect=REFUSED), "another serial number")
    address = host.address + "0"
    host.run(f"systemctl stop musterd; ip addr del {host.address}/24 dev eth0; ip addr add {address}/24 dev eth0")
    contains(host.run("muster doctor", expect=UNREACHABLE), "FAILURE  configuration", "muster setup --host")
    contains(host.run(f"muster setup --host {address} --page 8443 --yes"), f"https://{address}:8443/")
    host.address = address
    shake_hands(host, "/etc/muster/web.crt", address)
    wait_for("the cluster knows the address",
             lambda: ask(host, "cluster members")["members"][0]["peer_address"] == f"{address}:7671")


def test_hosts_form_a_cluster_and_change_it(world: World) -> None:
    network = Network(world, list("abcde"))
    first, second, third, spare = (Host(world, network, place, name)
                                   for place, name in zip("abcd", ("mx1", "mx2", "mx3", "mx3")))
    interrupted(first)
    zones(first)
    contains(second.run("muster setup --join - --check --keep-mail 7", token_of(first)),
             "keep mail records for 7 days, in the whole cluster", "NOT checked")
    joins(first, second, "muster setup --join - --yes")
    joins_again(first, second)
    contains(third.run("muster setup --join - --yes --host 127.0.0.1", token_of(first), expect=REFUSED),
             "muster setup --host ADDRESS")
    joins(first, third, f"muster setup --join TOKEN --yes --host {third.address}")
    wait_for("three voters", lambda: ask(first, "status")["can_lose"] == 1)
    changes(first, second)
    third.switch_off()
    contains(spare.run("muster setup --join - --yes", token_of(first), expect=REFUSED), "[name_exists]",
             "The name mx3 is", "muster cluster remove mx3 --force")
    first.run("muster cluster remove mx3 --force --yes --timeout 60")
    contains(spare.run("muster setup --join - --check", revoked_token_of(first), expect=REFUSED), "[token_revoked]")
    contains(spare.run("muster setup --join - --check", token_of(first)), "this node can join")
    joins(first, spare, "umask 077; cat >/run/token; muster setup --join /run/token --yes")
    send_message(spare.address, "esa1", 1, "first@example.org")
    check_equal("found", find_on_page(f"{spare.address}:8443", "ann", PASSWORD, "first@example.org"),
                [("SERIAL-1", 1)])
    own_certificate(spare)
    left_behind(first, spare)
    without_effect(first)
    restored_copy(first, second, spare, Host(world, network, "e", "copy"))


def test_a_failed_copy_is_tried_again_after_a_good_one(world: World) -> None:
    """Nothing listens at the destination. The mark says that an earlier night was copied."""
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    first = host.attempt("muster setup --cluster hq --copy-to backup@127.0.0.1:copies --yes")
    host.run("touch /var/backups/muster/.copied")
    for ran in (first, host.attempt("muster setup --yes")):
        contains(ran.stdout, "The backup is NOT yet copied")
        check_equal("the exit code", ran.returncode, 7)


def test_all_hosts_take_one_name(world: World) -> None:
    network = Network(world, ["a", "b"])
    first, second = Host(world, network, "a", "mx1"), Host(world, network, "b", "mx2")
    first.file("/root/muster-recovery.key").write_text("the key of an earlier cluster")
    first.run("muster setup --cluster hq --yes")
    result = ask(first, "setup --page-name muster.example.com --yes")
    check_equal("what a later run names", (result["page_url"], result["recovery_key_file"]),
                ("https://muster.example.com:8443/", "/root/muster-recovery.key.2"))
    check_equal("the host's own address", result["host_page_url"], f"https://{first.address}:8443/")
    wait_for("the status names this cluster's key",
             lambda: "muster-recovery.key.2" in first.attempt("muster status").stdout)
    contains(second.run("muster setup --join - --yes", token_of(first)), "https://muster.example.com:8443/")
    for host in (first, second):
        shake_hands(host, "/etc/muster/web.crt", "muster.example.com")
        contains(lines_of(host, "web.conf")[0], " --name muster.example.com")
    contains(first.run("muster setup --page-name off --yes"), f"https://{first.address}:8443/")
    check("--name" not in lines_of(first, "web.conf")[0], "the name stays")


def test_a_host_is_set_up_at_a_terminal_and_moves(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "lab1")
    at_a_terminal(host)
    moves(host)


def converse(host: Host, command: str, dialogue: list[tuple[str, str]]) -> str:
    """Each question must come in this order. All that the command has written."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvpe("nsenter", [*host.enter, *command.split()], ENVIRONMENT)
    text = ""
    try:
        for question, answer in dialogue:
            begin = len(text)
            # A complaint may quote the question, and what is typed before a secret is asked for is discarded.
            while not text[begin:].endswith(question):
                check(select.select([terminal], [], [], 60 * PATIENCE)[0], f"no question {question!r} after: {text}")
                text += os.read(terminal, 65536).decode()
            os.write(terminal, f"{answer}\n".encode())
        return text + answer_questions(terminal, time.monotonic() + 90 * PATIENCE, {})
    finally:
        os.close(terminal)
        os.waitpid(pid, 0)


def test_the_key_of_a_scripted_setup_is_taken_off_the_host(world: World) -> None:
    network = Network(world, ["a", "b"])
    host, other = Host(world, network, "a", "mx1"), Host(world, network, "b", "mx2")
    host.run("muster setup --cluster hq --page off --admin ann --password-file - --yes", PASSWORD)
    other.run("muster setup --join - --yes", token_of(host))
    key = host.file("/root/muster-recovery.key").read_text().strip()
    wait_for("the other host knows of the key", lambda: "recovery key lies" in other.attempt("muster status").stdout)
    contains(other.run("muster cluster remove mx1 --yes", expect=REFUSED), "the recovery key still lies on mx1")
    contains(host.run("muster cluster leave --yes", expect=REFUSED), "the recovery key still lies on mx1")
    text = converse(host, "muster setup", [("[yes/no] ", "yes"), *(("there: ", one) for one in (key[:-1], "", "", ""))])
    contains(text, "not the key that was shown")
    check(host.file("/root/muster-recovery.key").exists(), "a key was deleted that nobody has confirmed")
    check_equal("the key", shown_key(converse(host, "muster setup", [("[yes/no] ", "yes"), ("there: ", key)])), key)
    check_secrets_are_apart(host, key)
    host.run("muster cluster leave --yes")


def test_the_package_moves_the_root_secret_and_purges_data_only_on_request(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    host.run("systemctl start musterd")
    wait_for("a cluster", lambda: host.attempt("muster cluster init hq").returncode == 0)
    secret = host.file("/var/lib/muster/root.secret").read_bytes()
    host.run("systemctl stop musterd; mkdir -p /run/systemd/system /run/idle; touch /etc/muster/musterd.conf; "
             "for name in systemctl systemd-sysusers systemd-tmpfiles deb-systemd-invoke; do "
             "ln -s /bin/true /run/idle/$name; done")
    script = "PATH=/run/idle:$PATH sh /units/debian/"
    host.run(f"echo 'data_directory = /srv/muster' >/etc/muster/musterd.conf; {script}postinst configure 0.8.0; "
             "test ! -e /etc/credstore; : >/etc/muster/musterd.conf")
    host.run(f"{script}postinst configure 0.8.0; test -e /var/lib/muster/root.secret")
    check_equal("the credential", host.file("/etc/credstore/muster-root-secret").read_bytes(), secret)
    for _ in range(2):
        host.run("systemctl start musterd")
        check_equal("the cluster", wait_for("a status", lambda: ask(host, "status"), ignore=(Failure,))["name"], "hq")
        host.run("systemctl stop musterd; test ! -e /var/lib/muster/root.secret")
        contains(host.run(f"{script}postrm purge"), "/var/lib/muster is kept")
    host.run(f"MUSTER_PURGE_DATA=yes {script}postrm purge")
    check_equal("what is left", host.run("find /etc /var/lib -name '*muster*'"), "")


def test_a_wrong_answer_is_asked_for_again(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    answers = {f"[{host.address}]: ": ["192.0.2.1", ""], "[muster]: ": ["h q", "hq"],
               "SERIAL [none]: ": ["esa1", "esa1=A"], "[tcp:514]: ": ["514", "tcp:7670", "tcp:5140"],
               "measured [none]: ": ["CET+", "esa9=UTC", "Asia/Tokyo"], "[8443]: ": ["443", "5140", ""],
               "[90]: ": ["0", ""], "[7]: ": ["week", ""], "problems [none]: ": ["a b", "ops@example.com"],
               "used [none]: ": ["relay:port", "relay:2525"], "FOLDER [none]: ": ["vault", "me@vault:/srv"],
               "[admin]: ": ["a b", ""], "12 characters: ": ["", "short", PASSWORD], "again: ": ["another"],
               "characters: ": [PASSWORD], "same again: ": [PASSWORD], "[yes/no] ": ["yse", "no"]}
    text = converse(host, "muster setup", [(question, one) for question, some in answers.items() for one in some])
    contains(text, "muster setup --restore FILE",
             "--listen tcp:5140 --timezone Asia/Tokyo --timezone esa1=Asia/Tokyo --serial esa1=A",
             "SMTP=relay:2525", "COPY_TO=me@vault:/srv", "nothing was changed")
    converse(host, "muster setup --join -", [("token: ", one) for one in ("muster2.cut", "", "", "")])
    check_equal("after a no", picture_of(host), {})


def test_a_lost_host_is_restored_and_leaves(world: World) -> None:
    network = Network(world, ["a", "b"])
    lost, host = Host(world, network, "a", "mx1"), Host(world, network, "b", "mx2")
    contains(lost.run(f"{FIRST} --yes", PASSWORD), "and to a second one", "--copy-to")
    send_message(lost.address, "esa1", 1, "first@example.org")
    find_on_page(f"{lost.address}:8443", "ann", PASSWORD, "first@example.org")
    lost.run("muster snapshot save /root/backup --timeout 60")
    for name in ("/root/backup", "/root/muster-recovery.key"):
        shutil.copy(lost.file(name), host.file(name))
    lost.switch_off()

    files = "/root/backup --recovery-key-file /root/muster-recovery.key"
    before = picture_of(host)
    contains(host.run(f"muster snapshot restore {files}", expect=UNREACHABLE), "muster setup --restore FILE")
    contains(host.run(f"muster snapshot verify /root/backup {files}", expect=USAGE), "one file too many")
    host.run("muster setup --restore /root/backup --recovery-key-file - --yes", "no key", REFUSED)
    contains(host.run(f"muster setup --restore {files} --check"), "restore hq from the backup that mx1 saved")
    check_equal("after refusals and a check", picture_of(host), before)
    contains(host.run(f"muster setup --restore {files} --store-size 20480 --yes"), "muster cluster resume")
    contains(host.attempt("muster setup --yes").stdout, "nothing to change", "of 20.0 GiB")
    contains(host.run("muster setup --store-size 16384 --yes", expect=USAGE), "only raises")
    check_ready(host, 'store_size_max_mib = "20480"')
    check_equal("the last backup's host", ask(host, "status")["backup"]["node"], "mx2")
    host.run("muster snapshot verify /var/backups/muster/*.snapshot --recovery-key-file /root/muster-recovery.key")
    contains(host.run(f"muster setup --restore {files} --yes", expect=REFUSED), "already in the cluster hq")
    host.run("muster snapshot copied /var/backups/muster --to tape; muster snapshot copied /root/backup --to attic")
    check_equal("the newest copy", ask(host, "status")["backup"]["copied_to"], "tape")

    def problem() -> list[str]:
        return [one["what"] for one in ask(host, "status")["problems"] if one["code"] == "left"]
    send_message(host.address, "esa2", 2, "second@example.org")
    wait_for("its feed is known", lambda: '"mx2:' in host.run("muster appliance list -o json"), 60)
    host.run("muster cluster resume --yes")
    check_equal("found", find_on_page(f"{host.address}:8443", "ann", PASSWORD, "first@example.org"), [("SERIAL-1", 1)])
    text = host.run("muster cluster leave --yes")
    check("esa2 sends mail_logs to mx2:" in text and "esa1" not in text, text)
    contains(host.run("muster snapshot copied /root/backup --to tape", expect=REFUSED), "another cluster")
    send_message(host.address, "esa1", 3, "third@example.org")
    contains("".join(problem()), "takes no logs")
    wait_for("the receiver collects no more",
             lambda: "over TCP waits" in host.file("/var/log/muster-syslog@mail.log").read_text(), 60)
    send_message(host.address, "esa1", 4, "fourth@example.org")
    host.run("muster cluster init own")
    check_equal("in a cluster of its own", problem(), [])
    for sender in ("third", "fourth"):
        wait_for(f"the {sender} message, which has waited",
                 lambda name=sender: ask(host, f"records search from:{name}@example.org").get("records"), 60)

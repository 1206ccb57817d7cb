"""What can happen in a life. To add an operation, write a function and give it a row in OPERATIONS.

An operation changes the site, and tells the model before muster can act on the change. Its result says what it did,
for the list of steps. Some hours have passed before it, and the checks follow it.

SPDX-License-Identifier: Apache-2.0
"""
import calendar
import dataclasses
import math
import random
from collections.abc import Callable

import fates
import registration_operations as registration
from answers import iso
from company import PROXY1
from events import File, Message
from fates import DAY
from installation import check, wait_for
from life_alerts import close_alert, open_alerts, wait_alerter, watch_wave
from life_backups import make_incremental, save_with_damage
from life_cases import contain, containable
from life_checks import ARCHIVE_MISSING
from life_dead_letters import begin_refusal, end_refusal, retry
from life_gaps import lose_rotated_file, rotate_while_stopped
from life_model import KINDS, Outlet
from life_pause import check_pause
from life_site import Site
from life_traffic import BULK, GATEWAYS, SUPPLIER, logged_files
from life_triage import send_wave
from life_withheld import OMISSIONS

HISTORY_DAYS = 50
RECORDS_MAX_LEAST = 1000  # As docs/reference/configuration.md says, like the next.
STORE_MIB_LEAST = 64
BULK_MESSAGES = 3500  # Over half of the smallest store.
OVERFULL_MESSAGES = 8000
BACKLOGS_MAX = 3  # Each takes some seconds.
NODES_MAX = 3
NODE_ERRORS = (-365, -20, 3, 100, 400, 400, 4020)  # Of a clock, in days.
APPLIANCE_ERRORS = (-4400, -365, -365, -30, 3, 900)


# ---- Logs ----

def first_logs(site: Site) -> None:
    site.logged_until = site.imported_from = site.model.now - HISTORY_DAYS * DAY
    site.feed_new(site.live_logs())


def live(site: Site, chance: random.Random) -> str:
    days = chance.choice((1, 2, 4, 6, 9, 16))
    site.pass_hours(24 * days)
    site.feed_new(site.live_logs())
    return f"{days} days of logs"


def switch_off(site: Site, chance: random.Random) -> str:
    days = chance.choice((10, 20, 35))
    site.cluster.kill_together(site.nodes)
    site.pass_hours(24 * days)
    site.logged_until = site.model.now - DAY
    site.cluster.restart_dead()
    site.feed_new(site.live_logs())
    return f"everything is off for {days} days"


def make_copies(site: Site, chance: random.Random) -> str:
    site.appliances.makes_copies = True
    return f"mail is split and rewritten from now on; {live(site, chance)}"


def amp_log(site: Site, _chance: random.Random) -> str:
    count = len(site.appliances.unscanned)
    for item in site.appliances.unscanned:
        if site.is_upgraded and item.family[0].at + DAY < site.model.now:
            item.scan_shift_s = (0, 9, -5)[count % 3] * 3600
    site.feed_new(site.appliances.amp_logs(site.model.now))
    return f"the digests of {count} messages"


def unconvicted_files(site: Site) -> list[File]:
    """Of the supplier, in the order of sending. Their messages may be gone."""
    return list(dict.fromkeys(item.event.mail.files[0] for item in site.model.fed if isinstance(item.event, Message)
                              and item.event.mail.sender == SUPPLIER and item.verdict is None and logged_files(item)))


def late_verdict(site: Site, chance: random.Random) -> str:
    file = chance.choice(unconvicted_files(site)[-4:])
    site.feed_new([site.appliances.verdict_log(chance.choice(GATEWAYS), file, site.model.now)])
    return f"{file.name} is malware"


def end_quarantine(site: Site, chance: random.Random) -> str:
    count = 0
    for gateway in GATEWAYS:
        held = site.appliances.releasable(gateway, site.model.now)
        items = chance.sample(held, min(len(held), 20))
        site.feed_new([site.appliances.quarantine_log(gateway, items, site.model.now)] if items else [])
        count += len(items)
    return f"{count} messages are released or expire"


def import_logs(site: Site, chance: random.Random) -> str:
    """From before all others. A gateway's old MIDs may be its present ones."""
    end = site.imported_from - chance.choice((1, 30, 200)) * DAY
    site.imported_from = end - 10 * DAY
    count, appliance = chance.choice((100, 700)), chance.choice((*GATEWAYS, PROXY1))
    numbers = chance.choice((site.appliances.old_numbers, fates.Numbers(chance)))
    site.feed_new([site.appliances.access_log(site.imported_from, end, count) if appliance is PROXY1 else
                   site.appliances.mail_log(appliance, site.imported_from, end, numbers, count)])
    return f"{count} of {appliance.name}, {(site.model.now - end) // DAY} days old"


def read_from(site: Site, first: int) -> str:
    site.has_read_again = True
    for log in site.logs[first:]:
        site.feed(log)
    return f"{len(site.logs) - first} logs are read again"


def read_again(site: Site, chance: random.Random) -> str:
    return read_from(site, chance.choice((0, chance.randrange(len(site.logs)))))


def reinstall(site: Site, chance: random.Random) -> str:
    gateway = chance.choice(GATEWAYS)
    site.appliances.numbers[gateway] = fates.Numbers(chance)
    site.appliances.forget_quarantine(gateway)
    return f"{gateway.name} uses its MIDs again; {live(site, chance)}"


def count_bulk(site: Site) -> int:
    return sum(item.key[0] == BULK.serial for item in site.model.state.stored)


def backlog(site: Site, _chance: random.Random) -> str:
    site.pass_hours(24)
    site.feed_new([site.appliances.bulk_log(site.model.now - DAY, site.model.now, BULK_MESSAGES)])
    return f"{BULK_MESSAGES} large messages"


# ---- Retention and limits ----

def set_retention(site: Site, chance: random.Random) -> str:
    kind = chance.choice((*KINDS, "mail", "mail", "web"))
    days = chance.choice((3, 7, 14, 30, 30, 45, 45, 60, 90, 365, math.inf))
    word = "forever" if days == math.inf else str(days)
    site.model.set_days(kind, days)
    site.muster("retention", "set", kind, word, "--yes")
    return f"{kind} {word}"


def confirm(site: Site, _chance: random.Random) -> str:
    if not site.has_gate():
        return "this release has no such command"
    site.model.confirm_all()
    site.muster("retention", "confirm", "--yes")
    if any(plan["reason"] == "future" and plan["waits"]
           for plan in site.cluster.call("retention.status").get("plans", [])):
        site.muster("retention", "confirm", "future", "--yes")
    return "all plans"


def set_records_max(site: Site, chance: random.Random) -> str:
    near = max(RECORDS_MAX_LEAST, len(site.model.state.stored) + chance.randrange(100, 400))
    records_max = chance.choice((near, near, RECORDS_MAX_LEAST, *[math.inf] * (site.model.records_max < math.inf)))
    site.model.set_limits(records_max, site.model.store_size_max)
    site.restart(site.nodes)
    return f"{records_max}"


def shrink_store(site: Site, _chance: random.Random) -> str:
    """After it was filled far beyond its new size."""
    missing = OVERFULL_MESSAGES - count_bulk(site)
    if missing > 0:
        site.feed_new([site.appliances.bulk_log(site.model.now - 30 * DAY, site.model.now - 8 * DAY, missing)])
        site.check()
    site.model.set_limits(site.model.records_max, STORE_MIB_LEAST << 20)
    site.restart(site.nodes)
    return f"{STORE_MIB_LEAST} MiB"


# ---- Clocks ----

def set_node_clock(site: Site, chance: random.Random) -> str:
    """A wrong clock is corrected the next time: wholly, or by half."""
    wrong = {node: site.clocks[node].error_s for node in site.nodes if site.clocks[node].error_s}
    if not wrong:
        nodes = chance.choice((site.nodes, [site.cluster.leader()], [chance.choice(site.nodes)]))
        errors_s = dict.fromkeys(nodes, chance.choice(NODE_ERRORS) * DAY)
    else:
        share = chance.choice((0, 0, 0.9))
        errors_s = {node: round(error_s * share / DAY) * DAY for node, error_s in wrong.items()}
    site.set_clock_errors(errors_s)
    site.check()
    site.feed_new(site.live_logs())
    return ", ".join(f"{node.name} {error_s // DAY:+} days" for node, error_s in errors_s.items())


def set_appliance_clock(site: Site, chance: random.Random) -> str:
    errors_s = site.appliances.clock_errors_s
    site.feed_new(site.live_logs())
    appliance = next((one for one in errors_s if errors_s[one]), None) or chance.choice(list(errors_s))
    errors_s[appliance] = 0 if errors_s[appliance] else chance.choice(APPLIANCE_ERRORS) * DAY
    site.appliances.forget_quarantine(appliance)
    return f"{appliance.name} {errors_s[appliance] // DAY:+} days; {live(site, chance)}"


# ---- Nodes ----

def kill(site: Site, chance: random.Random) -> str:
    """While a log is read, and just after more records have reached their age."""
    victims = chance.choice(([site.cluster.leader()], [chance.choice(site.nodes)], site.nodes))

    def kill_and_start() -> None:
        site.cluster.kill_together(victims)
        site.cluster.restart_dead()
    site.pass_hours(48)
    site.feed_new(site.live_logs(), kill_and_start)
    return ", ".join(node.name for node in victims)


def join(site: Site, chance: random.Random) -> str:
    """In a full cluster, the new node takes the place of another. The registered machine may not leave."""
    if len(site.nodes) == NODES_MAX:
        holder = registration.registered_machine(site.estate)
        node = chance.choice([one for one in site.cluster.followers() if one is not holder])
        node.muster("cluster", "leave", "--yes")
        site.nodes.remove(node)
        node.stop()
    machine = site.spare(chance)
    site.estate.watch()
    return registration.rejoin(site, chance, machine)


def snapshot(site: Site, chance: random.Random) -> str:
    """One is saved, and restored the next time. The logs since then are read again, as docs/guides/recovery.md says."""
    saved, site.snapshot = site.snapshot, None
    if saved is None:
        site.check()
        save_with_damage(site)
        return "saved, damaged and healed"
    prefix = site.model.state.archive_prefix
    site.lose_all()
    site.pass_hours(3 * 24)  # So the requests of check_pause() are the newest, and no limit refuses them.
    site.restore(saved, site.spare(chance))
    check_pause(site)
    site.resume()
    if saved.state.archive_prefix not in ("", prefix):
        site.disable_archive()
    if not site.model.state.archive_prefix:
        site.model.archived.clear()
    return f"restored on {site.nodes[0].name}; {read_from(site, saved.log_count)}"


ROLLING_LEVEL = 8  # From this level on, a cluster is upgraded one host at a time.


def upgrade(site: Site, _chance: random.Random) -> str:
    """Mail reaches its age while one member is not upgraded yet. From before 0.8.0, all hosts stop together."""
    days = (site.model.now - site.imported_from) // DAY + 2
    site.model.set_days("mail", days)
    site.muster("retention", "set", "mail", str(days), "--yes")
    *others, last = site.nodes
    level = site.cluster.call("cluster.status")["level"]
    site.nights("nightly")
    if site.has_gate():
        site.back_up("nightly")
    site.world.build = site.current_build
    if level < ROLLING_LEVEL:
        for node in site.nodes:
            node.stop()
        for node in site.nodes:
            site.start(node)
        site.cluster.leader()
    else:
        site.restart(others)
        if len(others) > 1:
            site.lead(others[0].name)
            site.pass_hours(4 * 24)
            site.feed_new(site.live_logs())
            site.model.allow()
            site.check()
        site.restart([last])
    if level < 6:
        site.model.may_gain_facts = set(site.model.fed)
    # Until the last member has announced its new level, the cluster already has the level of its members.
    version = last.call("node.version")["version"]
    wait_for(f"all members have announced {version}", lambda: all(
        member["version"] == version for member in site.cluster.call("cluster.status")["members"]
        if member["standing"] != "removed"))
    wait_for("the level has risen", site.has_answers)
    site.wait_level()
    make_incremental(site)
    return f"with mail {days}"


# ---- The export and the archive ----

def switch_export(site: Site, _chance: random.Random) -> str:
    state = site.model.state
    word = "disable" if state.is_export_enabled else "enable"
    state.is_export_enabled = not state.is_export_enabled
    site.model.allow()
    options = ["--all", "--yes"] if site.is_upgraded else ["--yes"]  # Earlier releases export all without being told.
    site.muster("export", word, *options * state.is_export_enabled)
    return word


def omit(site: Site, chance: random.Random) -> str:
    """Mostly the export is enabled afterwards, with all its backlog."""
    omissions, transcript = set(chance.sample(OMISSIONS, chance.choice((0, 1, 2, 2, 3, 4)))), site.transcript
    transcript.begin()
    transcript.check(site.model.fed)
    transcript.withheld &= omissions
    site.omit(omissions)
    transcript.check(site.model.fed)
    transcript.withheld = omissions
    words = [",".join(sorted(omissions)) or "nothing"]
    if not site.model.state.is_export_enabled and chance.random() < 0.7:
        words.append(switch_export(site, chance))
    return "; ".join([*words, live(site, chance)])


def switch_cloud(site: Site, chance: random.Random) -> str:
    site.model.is_cloud_down = not site.model.is_cloud_down
    site.model.allow()
    if not site.model.is_cloud_down:
        site.cloud.clear_faults()
        # A new leader does not wait out the pause that has grown meanwhile.
        site.restart(site.nodes)
        return "up"
    site.cloud.fault(path="/ctia/bundle/import", action="status", status=503, count=0)
    return f"down; {live(site, chance)}"


def dead_letters(site: Site, chance: random.Random) -> str:
    """Of the export's backlog, new messages and late parts. A retry must not add to an alert."""
    begin_refusal(site)
    if not site.model.state.is_export_enabled:
        switch_export(site, chance)
    site.pass_hours(48)
    site.feed_new(site.live_logs())
    if is_watched := bool(site.model.state.alerts) and keeps_new_mail(site):
        watch_wave(site, chance)
    for feed_late_parts in chance.sample((amp_log, end_quarantine), 2):
        feed_late_parts(site, chance)
    refused = end_refusal(site)
    dead_letters_ms = site.model.dead_letters_ms
    site.check()
    site.model.dead_letters_ms = dead_letters_ms  # A check begins a new step, and they stay until the retry.
    retry(site, chance, refused)
    if is_watched:
        wait_alerter(site)
    return f"{len(refused)} are retried"


def switch_archive(site: Site, chance: random.Random) -> str:
    """Each time it is enabled anew, it is an empty one."""
    model = site.model
    if model.state.archive_prefix and chance.random() < 0.5:
        site.disable_archive()
        return "disable"
    if model.state.archive_prefix:
        site.front.password += "!"
        site.enable_archive()
        return "a new password"
    model.state.archive_prefix = f"{site.prefix}{model.now}"
    for one in model.state.stored.values():
        one.is_unarchived = True
    model.allow()
    site.enable_archive(model.state.archive_prefix, "--yes")
    # muster takes that for a move, in which the former archive's documents were lost.
    wait_for("the archive has all records", lambda: not site.cluster.call("archive.status")["waiting"], 60)
    if site.had_archive and site.world.muster(site.cluster.leader(), "archive", "verify")[0] == ARCHIVE_MISSING:
        site.muster("archive", "forget", "--yes")
    site.had_archive = True
    return "enable"


def switch_opensearch(site: Site, chance: random.Random) -> str:
    site.model.is_archive_down = not site.model.is_archive_down
    site.model.allow()
    if not site.model.is_archive_down:
        site.front.fault = site.forward
        site.restart(site.nodes)
        return "up"
    site.front.fault = lambda _request: (503, b"{}")
    return f"down; {live(site, chance)}"


def lose_index(site: Site, chance: random.Random) -> str:
    """What the cluster has of it is sent again. The rest is called lost until an administrator gives it up."""
    site.check()
    name, node = chance.choice(sorted(site.indices())), site.cluster.leader()
    site.delete_index(name)
    lost = site.model.lose_indices({name})
    if lost:
        said = node.muster("records", "search", "--serial", lost[0].key[0], "--since", iso(lost[0].key[2]),
                           "--until", iso(lost[0].key[2]), expect=ARCHIVE_MISSING)
        check("lost" in said, f"a search for {lost[0]} does not name the loss: {said}")
    code, out, err = site.world.muster(node, "archive", "verify")
    check(code == ARCHIVE_MISSING or (code == 0 and not lost), f"{len(lost)} are lost, and verify says {out}{err}")
    if code != 0:
        node.muster("archive", "forget", "--yes")
    return f"{name}, with {len(lost)} items that only it had"


def verify_archive(site: Site, _chance: random.Random) -> str:
    site.check()
    return " ".join(site.muster("archive", "verify").split())


def month_end(index: str) -> int:
    year, month = map(int, index.partition("-")[2].split("."))
    return calendar.timegm((year + month // 12, month % 12 + 1, 1, 0, 0, 0))


def expire_archive(site: Site, chance: random.Random) -> str:
    """Once, and then for ever again. A month stays while the cluster has records as old."""
    site.check()
    model, days, before = site.model, chance.choice((1, 20, 100)), site.indices()
    due = {name for name in before if month_end(name) + days * DAY < model.now}
    oldest = min([min(item.at, *one.stored_at) for item, one in model.state.stored.items()] +
                 [key[2] / 1000 for key in model.state.remnants], default=math.inf)
    site.muster("archive", "retention", str(days), "--yes")
    sure = {name for name in due if month_end(name) + DAY < oldest}
    wait_for(f"{sure} are deleted", lambda: not sure & site.indices())
    site.muster("archive", "retention", "forever")
    site.muster("archive", "verify")
    gone = before - site.indices()
    check(gone <= due, f"the archive keeps {days} days, and {gone - due} are deleted")
    model.lose_indices(gone)
    return f"{days} days: {sorted(gone)}"


def adopt_archive(site: Site, _chance: random.Random) -> str:
    site.check()
    site.replace_cluster()
    return f"{site.nodes[0].name} has {len(site.model.archived)} items in the archive"


# ---- The table ----

def always(_site: Site) -> bool:
    return True


def has_right_clocks(site: Site) -> bool:
    return site.model.are_clocks_right


def is_sound(site: Site) -> bool:
    return site.model.are_clocks_right and not site.model.is_archive_down


def has_archive(site: Site) -> bool:
    return is_sound(site) and site.model.archive is Outlet.ON


def is_registered(site: Site) -> bool:
    return has_right_clocks(site) and site.estate.claimed() is not None


def has_doubts(site: Site) -> bool:
    estate = site.estate
    return has_right_clocks(site) and (estate.may_be_outdated or bool(set(estate.held()) - {estate.claimed()}))


def is_whole(site: Site) -> bool:
    return has_right_clocks(site) and len(site.nodes) == NODES_MAX


def has_bulk(site: Site) -> bool:
    return any(item.key[0] == BULK.serial for item in site.model.fed)


def has_right_dates(site: Site) -> bool:
    return has_right_clocks(site) and not any(site.appliances.clock_errors_s.values())


def keeps_new_mail(site: Site) -> bool:
    """A limit deletes it before mail that is dated in the future, perhaps before it has raised an alert."""
    model = site.model
    return has_right_dates(site) and not (model.limits_met and any(item.at > model.now for item in model.state.stored))


def keeps_all_new_mail(site: Site) -> bool:
    """No limit is near, and searches do not fail for the archive."""
    return has_right_dates(site) and is_sound(site) and site.model.records_max == math.inf and not has_bulk(site)


@dataclasses.dataclass(frozen=True)
class Operation:
    name: str
    play: Callable[[Site, random.Random], str]
    share: float  # Of the lives that have it.
    weight: float = 1  # How often it is chosen in such a life.
    is_possible: Callable[[Site], bool] = always
    needs: str = ""  # An option of life.py, or something that life_of() gives some sites.
    is_harmless: bool = False  # It deletes nothing, so it may come before the upgrade.


# A store that is full of what the archive lacks takes no logs, so the archive never fails beside bulky mail.
OPERATIONS = (
    Operation("live", live, 1, 2, is_harmless=True),
    Operation("off", switch_off, 0.3, 0.5),
    Operation("copies", make_copies, 0.5, 20, lambda site: not site.appliances.makes_copies),
    Operation("amp-log", amp_log, 0.5, 1, lambda site: bool(site.appliances.unscanned), is_harmless=True),
    Operation("verdict", late_verdict, 0.5, 1, lambda site: bool(unconvicted_files(site)), is_harmless=True),
    Operation("quarantine", end_quarantine, 0.6, is_harmless=True),
    Operation("import", import_logs, 0.6),
    Operation("read-again", read_again, 0.4, 0.7, lambda site: not has_bulk(site), is_harmless=True),
    # 0.3.0 counts a scan for each use of its MID.
    Operation("reinstall", reinstall, 0.4, 0.7, lambda site: site.is_upgraded or not site.appliances.has_amp_log,
              is_harmless=True),
    Operation("rotation", rotate_while_stopped, 0.15, 1, keeps_all_new_mail),
    Operation("gap", lose_rotated_file, 0.15, 1, keeps_all_new_mail),
    Operation("backlog", backlog, 0.15, 1.5, lambda site: is_sound(site) and
              sum(log.items[0].key[0] == BULK.serial for log in site.logs if log.items) < BACKLOGS_MAX),
    Operation("retention", set_retention, 0.9, 2.5),
    Operation("confirm", confirm, 0.7, 1, has_right_clocks),
    Operation("records-max", set_records_max, 0.5, 1.5),
    Operation("store-max", shrink_store, 0.06, 1,
              lambda site: is_sound(site) and site.model.store_size_max > STORE_MIB_LEAST << 20),
    Operation("node-clock", set_node_clock, 0.4, 2),
    Operation("appliance-clock", set_appliance_clock, 0.4),
    Operation("kill", kill, 0.4, 0.7, is_harmless=True),
    Operation("join", join, 0.3, 0.7, has_right_clocks, is_harmless=True),
    Operation("snapshot", snapshot, 0.4, 2, is_sound),
    Operation("upgrade", upgrade, 0.5, 2, lambda site: not site.is_upgraded, "previous"),
    Operation("export", switch_export, 0.5, is_harmless=True),
    Operation("omit", omit, 0.4, 1.5),
    Operation("cloud", switch_cloud, 0.7, 1,
              lambda site: site.model.is_cloud_down or site.model.export is Outlet.ON),
    Operation("dead-letters", dead_letters, 0.3, 0.7,
              lambda site: is_sound(site) and not site.model.is_cloud_down and not has_bulk(site)),
    Operation("wave", send_wave, 0.5, 1, has_right_dates, is_harmless=True),
    Operation("contain", contain, 1, 1, lambda site: is_sound(site) and bool(containable(site))),
    Operation("watch", watch_wave, 0.3, 0.7, keeps_new_mail),
    Operation("done", close_alert, 1, 1, lambda site: bool(open_alerts(site))),
    Operation("register", registration.register, 1, 8,
              lambda site: has_right_clocks(site) and not is_registered(site), "connectors", is_harmless=True),
    Operation("deregister", registration.deregister, 0.8, 1.5, is_registered, "connectors"),
    Operation("forget", registration.forget, 0.6, 1, is_registered, "connectors"),
    Operation("hand-over", registration.hand_over, 0.7, 1, lambda site: len(site.nodes) > 1 and is_registered(site),
              "connectors"),
    Operation("portal", registration.compare_with_portal, 0.8, 1.5, has_doubts, "connectors"),
    Operation("by-hand", registration.register_by_hand, 0.7, 0.7, has_right_clocks, "appliances"),
    Operation("ended-by-hand", registration.deregister_by_hand, 0.6, 2,
              lambda site: is_registered(site) and site.estate.claimed()[0] == "appliance", "appliances"),
    Operation("join-forgotten", registration.join_with_forgotten, 0.3, 1,
              lambda site: has_right_clocks(site) and len(site.nodes) < NODES_MAX, "connectors"),
    Operation("drill", registration.drill, 0.4, 0.7, has_right_clocks, "connectors"),
    Operation("client", registration.change_client, 0.5, 1, has_right_clocks),
    Operation("outage", registration.outage, 0.5, 1, is_whole, "cluster"),
    Operation("remove", registration.remove, 0.7, 2, is_whole, "cluster"),
    Operation("recover", registration.recover, 0.7, 2, is_whole, "cluster"),
    Operation("rejoin", registration.rejoin, 0.9, 4,
              lambda site: has_right_clocks(site) and len(site.nodes) < NODES_MAX, "cluster"),
    Operation("archive", switch_archive, 0.8, 1.5, is_sound, "opensearch"),
    Operation("opensearch", switch_opensearch, 0.7, 1, lambda site: site.model.is_archive_down or (
        site.model.archive is Outlet.ON and not has_bulk(site)), "opensearch"),
    Operation("lose-index", lose_index, 0.6, 1, has_archive, "opensearch"),
    Operation("verify", verify_archive, 0.4, 0.5, has_archive, "opensearch"),
    Operation("expire", expire_archive, 0.5, 1, has_archive, "opensearch"),
    Operation("adopt", adopt_archive, 0.4, 0.7, has_archive, "opensearch"),
)

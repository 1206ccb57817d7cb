"""Each rule of the life of backups can fail, and accepts the case that is nearest to its failure.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import pathlib

import pytest

import backup_rules as rules
from backup_model import Backup, Damage, Message, Night
from backup_rules import Outcome
from backup_site import Site
from testenv.cluster import World
from testenv.wait import Failure

FOLDER = pathlib.Path("/backups")
MAIL = [Message(1, 10, "https://a.example/1"), Message(2, 20, "https://a.example/2")]
DONE, FAILED = Outcome(0, ""), Outcome(1, "no room")


def good(number: int, restores: int = 0) -> Backup:
    """All nights share one piece."""
    night = Night(number, restores, 0, frozenset(MAIL), ())
    return Backup(FOLDER / f"{number}.snapshot", bytes([number]), frozenset([b"shared"]), night, True)


def bad(number: int) -> Backup:
    return dataclasses.replace(good(number), is_good=False)


def damage(folder: pathlib.Path = FOLDER, piece: bytes = b"shared", is_read: bool = False) -> list[Damage]:
    """It was done 100 seconds after 1970 began."""
    return [Damage(folder / "muster-pieces/1/1.pack", b"pack", frozenset([piece]), 100, is_read)]


def row(read_at_s: int, state: str = "good") -> dict:
    return {"name": "1.snapshot", "state": state, "read_back_at": f"1970-01-01T00:{read_at_s // 60:02}:00.000Z"}


# A rule, arguments that it accepts, arguments that it refuses, and words of the refusal.
CASES = {
    "a message is missing": (rules.check_mail, ("it", MAIL, MAIL), ("it", MAIL[:1], MAIL), "lacks 1"),
    "a message is too many": (rules.check_mail, ("it", MAIL[::-1], MAIL), ("it", MAIL, MAIL[:1]), "were not stored"),
    "a message has changed": (rules.check_mail, ("it", [], []), ("it", [MAIL[0]._replace(link="")], MAIL[:1]), "lacks"),
    "a message is there twice": (rules.check_mail, ("it", MAIL, MAIL), ("it", MAIL + MAIL[:1], MAIL), "twice"),
    "a save leaves a bad night": (rules.check_saved, (FAILED, [bad(1)]), (DONE, [bad(1)]), "no night that restores"),
    "a save leaves no night": (rules.check_saved, (DONE, [good(1)]), (DONE, []), "no night that restores"),
    "a copy is bad": (rules.check_copied, (FAILED, good(1), [bad(1)], []), (DONE, good(1), [bad(1)], []),
                      "cannot restore"),
    "only an older night is copied": (rules.check_copied, (DONE, good(2), [good(2)], []),
                                      (DONE, good(2), [good(1)], []), "cannot restore"),
    "a copy shares damage that was read": (rules.check_copied, (DONE, good(1), [bad(1)], damage()),
                                           (DONE, good(1), [bad(1)], damage(is_read=True)), "cannot restore"),
    "the damage is in another folder": (rules.check_copied, (DONE, good(1), [bad(1)], damage()),
                                        (DONE, good(1), [bad(1)], damage(pathlib.Path("/other"))), "cannot restore"),
    "the damage is in another piece": (rules.check_copied, (DONE, good(1), [bad(1)], damage()),
                                       (DONE, good(1), [bad(1)], damage(piece=b"other")), "cannot restore"),
    "a row calls a bad night good": (rules.check_row, (row(60, "damaged"), [bad(1)], []), (row(60), [bad(1)], []),
                                     "calls a backup good"),
    "a row calls a missing night good": (rules.check_row, (row(60), [good(1)], []), (row(60), [good(2)], []),
                                         "calls a backup good"),
    "a row was read after the damage": (rules.check_row, (row(60), [bad(1)], damage()), (row(120), [bad(1)], damage()),
                                        "calls a backup good"),
    "the last good night goes": (rules.check_kept, ([good(1)], [good(2)], 0), ([good(1)], [bad(2)], 0), "no newer"),
    "the newest night goes": (rules.check_kept, ([good(1), bad(2)], [good(1)], 0), ([good(1), good(2)], [good(1)], 0),
                              "no newer"),
    "a kept night is spoiled": (rules.check_kept, ([bad(1)], [bad(1), good(2)], 0), ([good(1)], [bad(1), good(2)], 0),
                                "is kept, but"),
    "a night of another restore goes": (rules.check_kept, ([good(1, 2)], [good(2, 2)], 2),
                                        ([good(1, 1)], [good(2, 2)], 2), "another restore"),
    "a mirror loses its nights": (rules.check_cut_mirror, ([good(1), good(2)], [good(2), good(3)], [bad(2), good(3)]),
                                  ([good(1), good(2)], [good(2), good(3)], [good(1), bad(2), bad(3)]), "mirror"),
    "a night takes the reserve": (rules.check_reserve, (16, 16), (15, 16), "stores no mail"),
    "a run fails without a fault": (rules.check_alarm, ("it", Outcome(1, "", may_fail=True), [], []),
                                    ("it", FAILED, [], []), "nothing hinders"),
    "a run does not name the damage": (rules.check_alarm, ("it", Outcome(1, "1.snapshot"), [bad(1)], damage()),
                                       ("it", Outcome(1, "1.snapshot.needs"), [bad(1)], damage()), "nothing hinders"),
    "a run names a healed night": (rules.check_alarm, ("it", DONE, [good(1)], damage()),
                                   ("it", Outcome(1, "1.snapshot"), [good(1)], damage()), "nothing hinders"),
    "a new night is not listed": (rules.check_listed, ("1.snapshot", [row(60)]), ("1.snapshot", [row(60, "unread")]),
                                  "does not call"),
}


@pytest.mark.parametrize("name", CASES)
def test_a_rule_can_fail(name: str) -> None:
    rule, accepted, refused, words = CASES[name]
    rule(*accepted)
    with pytest.raises(Failure, match=words):
        rule(*refused)


def test_the_model_is_compared_with_real_nodes(world: World) -> None:
    """The model has a message that was never submitted. Last, the node is gone."""
    site = Site(world, seed=1, keep=2, retention_days=2)
    site.begin_day()
    site.model.mail.add(Message(1000, 0, "https://a.example/"))
    with pytest.raises(Failure, match="the node lacks 1 messages"):
        site.check_that_mail_is_stored()
    with pytest.raises(Failure, match="the restore of .* lacks 1 messages"):
        site.save()
    site.model.nights.clear()
    with pytest.raises(Failure, match="whose bytes no save has written"):
        site.survey(site.folder)
    site.hosts.main.node.stop()
    with pytest.raises(Failure, match="mail is not stored"):
        site.check_that_mail_is_stored()

"""Fixed runs of the programs that explore by seed: compare.py, outages.py and life.py.

SPDX-License-Identifier: Apache-2.0
"""
import pytest

import compare
import life
import outages
from testenv.releases import PREVIOUS

# Together these lives play every operation that needs no OpenSearch; one fails if it leaves out any that it names.
LIVES = {
    "late_logs": "--seed 3 --also retention,amp-log,verdict,quarantine,import,dead-letters "
                 "--without drill,join-forgotten",
    "copies": "--seed 1 --also copies,amp-log,verdict,reinstall,retention,snapshot,omit",
    "clocks": "--seed 7 --also retention,node-clock,appliance-clock,off,reinstall,confirm "
              "--without dead-letters,join-forgotten",
    "nodes": "--seed 5 --also records-max,kill,join,snapshot,export,cloud --without wave,watch",
    "full": "--seed 37 --steps 6 --also read-again,backlog --without records-max,copies",
    "shrunk": "--seed 12 --steps 3 --also store-max,confirm "
              "--without records-max,retention,kill,join,read-again,copies",
    "registration": "--seed 2 --also register,deregister,forget,by-hand,portal,client --without dead-letters",
    "lost_machines": "--seed 4 --also register,hand-over,outage,remove,recover,rejoin "
                     "--without wave,dead-letters,drill",
    "servers": "--seed 3 --steps 7 --also register,ended-by-hand,join-forgotten,drill --without dead-letters,copies",
    "withheld": "--seed 6 --steps 8 --also omit,snapshot,register --without wave",
    # With this seed, a case and a closed alert outlast a restore, and the deletion of their waves.
    "waves": "--seed 33394 --steps 7 --also retention,wave,contain,watch,done,snapshot --without dead-letters,copies",
    "gaps": "--seed 3 --steps 6 --also rotation,gap,retention "
            "--without dead-letters,records-max,node-clock,appliance-clock,drill,join-forgotten",
    "upgraded": "--seed 5 --steps 6 --previous 0.3.0 --also upgrade,retention",
    "upgraded_from_0_4": "--seed 5 --steps 6 --previous 0.4.0 --also upgrade,retention",
    "upgraded_from_previous": f"--seed 5 --steps 6 --previous {PREVIOUS} --also upgrade,retention",
}


def test_compare() -> None:
    assert compare.main("--seed 1 --mails 4000 --requests 6000 --rounds 1".split()) == 0


def test_outages() -> None:
    outages.main([])


@pytest.mark.parametrize("name", LIVES)
def test_life(name: str) -> None:
    options = life.parse(LIVES[name].split())
    life.play(life.life_of(options.seeds[0], options), options)

#!/usr/bin/env python3
"""The life of a site: months of logs, settings, registrations and failures on real nodes, chosen by a seed.

After each step, the cluster is compared with a model that follows every message, and with the simulators. A failure
prints its steps, and the command that plays them again. The programs are those in $MUSTER_BUILD.

The seed chooses one node or three, and a subset of life_operations.py. After 50 days of logs, a life plays 16 of these
operations in random order, over some months of a shifted clock. The command that a failure prints repeats the steps,
but not the timing of kills and elections.

The random search avoids bulky mail, and late parts whose message is gone. It begins once all members are upgraded.
Dead letters are retried within their step. The archive never fails while the store is full, and is empty whenever it
is enabled anew. Each backup that a life restores has had a damaged pack, which `muster backup verify` must name and a
later night must write again.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import gc
import random
import shlex
import signal
import subprocess
import sys
import time

from fates import DAY
from installation import World, check
from life_checks import Checker
from life_operations import OPERATIONS, STORE_MIB_LEAST, Operation, first_logs
from life_site import START, Site
from make_site import names_among
from opensearch import OpenSearch, installed_home
from registration_site import Equipment
from testenv.releases import COMMITS, release_build

STEPS = 16
UPGRADE_STEP_MAX = 4
LARGE_STORE_MIB = 16384
KEY_CHANGES = ("snapshot", "join", "remove", "recover")  # A life with one of these saves a snapshot after each step.


@dataclasses.dataclass(frozen=True)
class Life:
    """What a seed decides beforehand."""
    seed: int
    nodes: int
    store_mib: int
    operations: list[Operation]
    equipment: Equipment = Equipment.NONE

    def has(self, name: str) -> bool:
        return any(operation.name == name for operation in self.operations)

    def __str__(self) -> str:
        names = ", ".join(operation.name for operation in self.operations)
        return f"seed {self.seed}: {self.nodes} nodes, {self.store_mib} MiB; {names}"


def life_of(seed: int, options: argparse.Namespace) -> Life:
    """Each operation has a generator of its own, so a new row changes only the lives that have it."""
    needed = {one.needs for one in OPERATIONS if one.name in options.also}
    nodes = 3 if "cluster" in needed else random.Random(f"life {seed}").choice((1, 1, 3))
    drawn = random.Random(f"{seed} equipment").choices(list(Equipment), (4, 3, 3))[0]
    least = {"connectors": Equipment.CONNECTOR, "appliances": Equipment.WATCHED}
    equipment = max([drawn, *(least[name] for name in needed & least.keys())])
    offered = {"": True, "previous": options.previous, "opensearch": options.port, "cluster": nodes == 3,
               "connectors": equipment >= Equipment.CONNECTOR, "appliances": equipment is Equipment.WATCHED}
    operations = [one for one in OPERATIONS if offered[one.needs] and one.name not in options.without
                  and (one.name in options.also or random.Random(f"{seed} has {one.name}").random() < one.share)]
    names = {one.name for one in operations}
    store_mib = STORE_MIB_LEAST if "backlog" in names and "store-max" not in names else LARGE_STORE_MIB
    return Life(seed, nodes, store_mib, operations, equipment)


def choose(life: Life, site: Site, number: int, wanted: collections.Counter[str]) -> Operation:
    """The possible one that would come first, if each came at the rate of its weight. In three steps of four, those
    that are still wanted most often come before the others."""
    possible = [one for one in life.operations if one.is_possible(site) and (
        site.is_upgraded or one.name == "upgrade" or (one.is_harmless and number < UPGRADE_STEP_MAX))]
    return min(possible, key=lambda one: (-max(0, wanted[one.name]) if number % 4 else 0,
                                          random.Random(f"{life.seed} {number} {one.name}").expovariate(one.weight)))


def begin(world: World, life: Life, previous: str | None = None, port: int | None = None) -> tuple[Site, Checker]:
    site = Site(world, life.seed, life.store_mib, life.equipment, previous if life.has("upgrade") else None,
                port if life.has("archive") else None)
    checker = Checker(site)
    checker.backs_up = any(map(life.has, KEY_CHANGES))
    site.check = checker.check
    site.appliances.has_amp_log = life.has("amp-log")
    site.form(life.nodes)
    first_logs(site)
    checker.check_step()
    return site, checker


def play(life: Life, options: argparse.Namespace) -> None:
    gc.set_threshold(100_000)  # Each check makes many rows and no cycles.
    print(life, flush=True)
    begun = time.monotonic()
    with World("life") as world:
        site, checker = begin(world, life, options.previous and release_build(options.previous), options.port)
        # Many operations undo themselves the second time.
        wanted = collections.Counter(dict.fromkeys(options.also, 2))
        for number in range(1, options.steps + 1):
            chance = random.Random(f"{life.seed} step {number}")
            site.pass_hours(chance.randrange(2, 12))
            operation = choose(life, site, number, wanted)
            wanted[operation.name] -= 1
            print(f"{number:3}  day {(site.model.now - START) // DAY:3}  {operation.name}: ", end="", flush=True)
            try:
                print(operation.play(site, chance), end="", flush=True)
                checker.check_step()
            except Exception:
                print(f"\nFAILED at step {number}. Again: {shlex.join(command(life.seed, options))}", flush=True)
                raise
            print(f"  [{len(site.model.state.stored)} kept, {time.monotonic() - begun:.0f} s]", flush=True)
        check(2 not in wanted.values(), f"not played: {[name for name in wanted if wanted[name] == 2]}")
    print(f"seed {life.seed}: passed in {time.monotonic() - begun:.0f} s")


def command(seed: int, options: argparse.Namespace) -> list[str]:
    given = {"seed": seed, "steps": options.steps != STEPS and options.steps, "previous": options.previous,
             "without": ",".join(sorted(options.without)), "also": ",".join(sorted(options.also))}
    return [__file__, *(f"--{name}={value}" for name, value in given.items() if value),
            *(["--opensearch"] if options.port else [])]


def play_all(options: argparse.Namespace) -> None:
    """Each life is a process, because it sets the clock of all that it starts."""
    def passes(seed: int) -> bool:
        port = [f"--port={options.port}"] if options.port else []
        done = subprocess.run([sys.executable, "-B", *command(seed, options), *port], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        print(done.stdout if done.returncode else done.stdout.splitlines()[-1], flush=True)
        return done.returncode == 0
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        failed = [seed for seed, passed in zip(options.seeds, pool.map(passes, options.seeds)) if not passed]
    print(f"{len(options.seeds) - len(failed)} of {len(options.seeds)} lives passed")
    sys.exit(f"FAILED: seeds {' '.join(map(str, failed))}" if failed else 0)


def seed_range(text: str) -> range:
    first, _, last = text.partition("-")
    seeds = range(int(first), int(last or first) + 1)
    if not seeds or seeds[0] < 1:
        raise ValueError(text)
    return seeds


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.partition("SPDX")[0], allow_abbrev=False)
    names = names_among([operation.name for operation in OPERATIONS[1:]])
    parser.add_argument("--seed", "--seeds", dest="seeds", type=seed_range, default="1", metavar="N|A-B")
    parser.add_argument("--jobs", type=int, default=1, help="so many lives at once")
    parser.add_argument("--steps", type=int, default=STEPS, help="of each life (%(default)s)")
    parser.add_argument("--also", type=names, default=frozenset(), metavar="NAME,...",
                        help="operations that every life must play")
    parser.add_argument("--without", type=names, default=frozenset(), metavar="NAME,...",
                        help="operations that no life has")
    parser.add_argument("--previous", choices=COMMITS, help="a release from which some lives upgrade")
    parser.add_argument("--opensearch", action="store_true",
                        help="start the OpenSearch that tests/archive/run has installed, as the archive of some lives")
    parser.add_argument("--port", type=int, help="use the OpenSearch that listens on this port of 127.0.0.1 instead")
    return parser.parse_args(arguments)


def main() -> None:
    options = parse(sys.argv[1:])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with contextlib.ExitStack() as stack:
        if options.opensearch and not options.port:
            (options.port,) = stack.enter_context(OpenSearch(installed_home(), 1)).ports
        if len(options.seeds) == 1:
            play(life_of(options.seeds[0], options), options)
        else:
            play_all(options)


if __name__ == "__main__":
    main()

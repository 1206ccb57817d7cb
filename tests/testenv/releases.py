"""The programs of earlier releases, built from this repository's history, for tests of upgrades.

    python3 tests/testenv/releases.py [VERSION...]    builds these, or all

tests/run builds them before the tests that say that they need them. A test that is run by hand builds what it misses.
Each stays in build/releases/VERSION.

SPDX-License-Identifier: Apache-2.0
"""
import fcntl
import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMITS = {"0.3.0": "019c078b", "0.4.0": "19db8911", "0.5.0": "f76d144e", "0.6.0": "788dfd2e", "0.7.0": "206c89e4",
           "0.8.0": "2722e42c"}
PREVIOUS = "0.8.0"
# Without optimisation, which compiles much sooner. A newer compiler may warn of more.
OPTIONS = ("-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG=-O0", "-DFAULTS=OFF", "-DWERROR=OFF", "-DWEB_PAGE=OFF")
TARGETS = ("musterd", "muster", "muster-feed", "muster-web", "muster-cloudsim", "shifted_clock")
# The tools of releases before PREVIOUS may know these commands only by their former names.
FORMER_NAMES = {"user": "operator", "blocklist": "dictionary", "sso": "proxy", "case create": "case new",
                "node saved delete": "node saved discard", "appliance login list": "appliance access",
                "appliance login": "appliance"}


def spelled_for(build: str, arguments: tuple[str, ...]) -> tuple[str, ...]:
    """The arguments of `muster`, as the tool in this folder takes them."""
    if pathlib.Path(build).parent.name in COMMITS.keys() - {PREVIOUS}:
        for present, former in FORMER_NAMES.items():
            words = tuple(present.split())
            if arguments[:len(words)] == words:
                return (*former.split(), *arguments[len(words):])
    return arguments


def run(*argv: object) -> None:
    # A test may have shifted the clock of all that it starts, which would confuse the build.
    environment = {name: value for name, value in os.environ.items() if name != "LD_PRELOAD"}
    done = subprocess.run(list(map(str, argv)), cwd=ROOT, env=environment, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, argv))}:\n{done.stdout[-4000:]}")


def unpack(version: str, source: pathlib.Path) -> None:
    """Puts the sources of a release into a folder."""
    archive = subprocess.run(["git", "archive", COMMITS[version]], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode != 0:
        raise RuntimeError(f"muster {version} is built from the commit {COMMITS[version]}, so this needs a clone with "
                           f"the whole history (git fetch --unshallow). git says: {archive.stderr.decode()}")
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    subprocess.run(["tar", "-C", source, "-x"], input=archive.stdout, check=True)


def release_build(version: str) -> str:
    """The build folder of that release. It needs a clone with the whole history."""
    requirement = "previous_release" if version == PREVIOUS else "older_releases"
    if requirement not in os.environ.get("MUSTER_PREPARED", requirement).split():
        raise RuntimeError(f"a test that runs muster {version} needs @pytest.mark.{requirement}")
    folder = ROOT / "build/releases" / version
    source, build, done = folder / "source", folder / "build", folder / "done"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not done.exists():
            unpack(version, source)
            run("cmake", "-S", source, "-B", build, "-G", "Ninja", *OPTIONS)
            run("cmake", "--build", build, "-j", os.environ.get("JOBS", os.cpu_count()), "--target", *TARGETS)
            done.touch()
    return str(build)


if __name__ == "__main__":
    try:
        for one in sys.argv[1:] or COMMITS:
            release_build(one)
    except RuntimeError as problem:
        sys.exit(str(problem))

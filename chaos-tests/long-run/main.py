"""The command line of the long run. The script "run" starts it."""

import argparse
import fcntl
import logging
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from applications import ROUTES
from checks import LOG, Failure, require
from disks import CAPACITY_BYTES, list_mounts
from life import Life
from parts import PARTS, Part
from places import RUNS
from play import Result, play
from resume import RESUME

COMMAND = "chaos-tests/long-run/run"
NAMES = [part.name for part in PARTS]
USAGE = f"""\
{COMMAND} [--seed N] [--from PART] [--to PART]
       {COMMAND} on SERVER SCRIPT [--seed N]
       {COMMAND} prepare | stop [--seed N] | wipe [--seed N]"""
DESCRIPTION = """\
Plays a month of production on three servers: see docs/contributing/chaos.md. It needs root.

  on       runs a script on a server, where "quorate" is logged in
  prepare  only installs and builds what a run needs
  stop     ends all processes of a run, and keeps its data
  wipe     also deletes its directory

The exit code is 0 if no part has a finding, 1 otherwise, and 2 for an invalid command line."""


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=USAGE, description=DESCRIPTION, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="parts:\n" + "\n".join(f"  {part.name:13} {part.summary}" for part in PARTS))
    parser.add_argument("words", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--seed", type=int, default=1, metavar="N", help="each seed has a directory of its own; default 1")
    parser.add_argument("--from", dest="first", choices=NAMES[1:], default=NAMES[0], metavar="PART", help="continue an earlier run with this part")
    parser.add_argument("--to", dest="last", choices=NAMES, default=NAMES[-1], metavar="PART", help="pause after this part, and leave all running")
    arguments = parser.parse_args()
    words = arguments.words
    if words not in ([], ["stop"], ["wipe"]) and not (len(words) == 3 and words[0] == "on" and words[1].isdigit()):
        parser.error(f"expected stop, wipe or 'on SERVER SCRIPT', got {words}")
    if not 0 <= arguments.seed < 2**31 or NAMES.index(arguments.first) > NAMES.index(arguments.last):
        parser.error("expected a seed from 0 to 2147483647, and no later part in --from than in --to")
    return arguments


def open_directory(directory: Path) -> None:
    """Takes the lock of the run until this process ends, and begins its log."""
    for name in "logs", "pids", "ledgers":
        (directory / name).mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(directory, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Failure(f"expected no other command that uses {directory}, got one that runs") from None
    console = logging.StreamHandler(sys.stdout)
    console.setLevel(logging.INFO)
    logging.basicConfig(level=logging.DEBUG, format="%(asctime)s %(message)s", datefmt="%T", handlers=[console, logging.FileHandler(directory / "run.log")])


def play_parts(life: Life, parts: list[Part]) -> list[Result]:
    life.network.enter()
    results = []
    for part in parts:
        results.append(play(life, part))
        if not results[-1].is_complete:
            break
    return results


def report(life: Life, results: list[Result]) -> None:
    for result in results:
        LOG.info("%-6s %-13s %4d s  %s", "FAILED" if result.findings else "passed", result.part, result.seconds, " ".join(result.alerts))
        for finding in result.findings:
            LOG.info("       %s", finding)
    confirmed = ", ".join(f"{len(life.ledgers.confirmed(flow))} {flow}" for flow in dict(ROUTES))
    LOG.info("Seed %d on commit %s took %.1f minutes. Confirmed: %s. All logs are in %s.",
             life.seed, results[-1].commit, sum(result.seconds for result in results) / 60, confirmed, life.directory)


def run_parts(directory: Path, seed: int, first: str, last: str) -> bool:
    parts = PARTS[NAMES.index(first):NAMES.index(last) + 1]
    is_new = first == NAMES[0]
    if is_new:
        require(not directory.exists(), f"no earlier run in {directory}", f"one: continue it with --from, or run '{COMMAND} wipe --seed {seed}'")
        free, needed = shutil.disk_usage(RUNS).free, 5 * CAPACITY_BYTES
        require(free >= needed, f"{needed >> 30} GiB of free disk space", f"{free >> 30} GiB")
    life = Life(directory, seed)
    require(is_new or life.state.is_installed, f"a cluster in {directory}", "none: begin without --from")
    require(is_new or first == "migration" or life.state.is_migrated, "a finished migration", "none: continue with --from migration")
    open_directory(directory)
    results = play_parts(life, parts if is_new else [RESUME, *parts])
    report(life, results)
    has_passed = not any(result.findings for result in results)
    if not results[-1].is_complete or last != NAMES[-1]:
        LOG.info("The servers keep running. Go on with '%s --seed %d --from PART', or end them with '%s stop --seed %d'.", COMMAND, seed, COMMAND, seed)
        return has_passed
    life.stop()
    if has_passed:
        LOG.info("The long run has passed." if is_new else "These parts have passed. Only a run without --from counts as a whole.")
    return has_passed


def run_on_server(life: Life, number: int, script: str) -> bool:
    servers = [server for server in life.cluster.all_servers() if server.number == number and server.nspawn.pid()]
    require(bool(servers), f"a running server {number}", "none")
    return subprocess.call(servers[0].command_line(life.cluster.log_in(servers[0], script))) == 0


def main() -> bool:
    arguments = parse_arguments()
    directory = RUNS / f"seed-{arguments.seed}"
    if not arguments.words:
        return run_parts(directory, arguments.seed, arguments.first, arguments.last)
    require(directory.exists(), f"a run in {directory}", "none")
    life = Life(directory, arguments.seed)
    if arguments.words[0] == "on":
        return run_on_server(life, int(arguments.words[1]), arguments.words[2])
    open_directory(directory)
    life.stop()
    if arguments.words == ["wipe"]:
        mounts = [mount for mount in list_mounts() if mount.is_relative_to(directory)]
        require(not mounts, f"no mount in {directory}", mounts)
        shutil.rmtree(directory)
    return True


if __name__ == "__main__":
    os.umask(0o022)  # The user of the service has to read what this process writes into a server.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(0 if main() else 1)
    except Failure as failure:
        sys.exit(f"{COMMAND}: {failure}")
    except KeyboardInterrupt:
        sys.exit(f"{COMMAND}: interrupted; the servers keep running until '{COMMAND} stop' with the same seed")

"""The program benchmarks/catch-up: how long a node that was away needs for its copy, in two builds that take turns."""
import argparse
import http.client
import os
import re
import shutil
import signal
import statistics
import tempfile
import time
from contextlib import closing
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from . import amqp, machine
from .brokers import await_condition
from .perftest import BENCHMARKS
from .processes import Failure, run_program
from .quorate import Quorate

MB = 1_000_000
BODY_BYTES = 16_000
WINDOW = 250
KINDS = ("quorum", "stream")
# With frequent snapshots and without a trash, the log that the node lacks soon outgrows the state, so it gets a copy.
SETTINGS = {"QUORATE_SHARDS": "1", "QUORATE_SNAPSHOT_BYTES": "8MiB", "QUORATE_TRASH_RETENTION": "0s"}


@dataclass(frozen=True)
class Turn:
    copied_mb: float
    copy_s: float
    # From the start of the process until the node has applied all entries.
    return_s: float


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="benchmarks/catch-up",
        description="Starts three nodes with one shard of each build. In each round and build, it kills a follower, fills a new queue and "
        "a new stream, and starts the follower again. It reports the speed of the copy, and the time from the start of the node until it "
        "has applied all entries. A ratio above 1 means that --dist is faster.",
    )
    parser.add_argument("--before", type=Path, required=True, metavar="ARCHIVE", help="quorate-VERSION.tar.gz of the earlier build")
    parser.add_argument("--dist", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    parser.add_argument("--missed", type=int, default=200, metavar="MB", help="published while the node is away; default 200")
    parser.add_argument("--rounds", type=int, default=6, metavar="N", help="default 6")
    parser.add_argument("--rate", default="32MiB", metavar="BYTES", help="the setting raft.snapshot-rate; default 32MiB, as in a node")
    machine.add_options(parser)
    return parser.parse_args(arguments)


def _fill(cluster: Quorate, node: int, megabytes: int) -> None:
    count = megabytes * MB // BODY_BYTES // len(KINDS)
    body = os.urandom(BODY_BYTES)
    for kind in KINDS:
        with amqp.Connection(cluster.port(node)) as connection:
            connection.publish_confirmed(kind, body, count, WINDOW)


def _applied_index(cluster: Quorate, node: int) -> float:
    """Returns -1 until the replica has started."""
    with closing(http.client.HTTPConnection("127.0.0.1", 15691 + node + cluster.port_offset, timeout=30)) as connection:
        connection.request("GET", "/metrics")
        metrics = connection.getresponse().read()
    found = re.search(rb'^quorate_shard_applied_index\{[^}]*shard="0"[^}]*\} (\S+)', metrics, re.MULTILINE)
    return float(found[1]) if found else -1


def _copy(log: str) -> tuple[float, float]:
    """Returns the megabytes and the seconds of the copy that a part of a node's log tells of."""
    moment = r"^(\d{4}-\d\d-\d\d.[\d:.]+).* "
    began = re.search(moment + r"fetches \d+ bytes of messages", log, re.MULTILINE)
    ends = re.findall(moment + r"has fetched (\d+) bytes", log, re.MULTILINE)
    if not began or not ends:
        raise Failure("expected a copy, but the node has caught up from the log; use a larger --missed")
    seconds = (datetime.fromisoformat(ends[-1][0]) - datetime.fromisoformat(began[1])).total_seconds()
    return sum(int(size) for _, size in ends) / MB, seconds


def _turn(cluster: Quorate, megabytes: int) -> Turn:
    with amqp.Connection(cluster.port(1)) as connection:
        for kind in KINDS:
            connection.declare_queue(kind, {"x-queue-type": kind})
    leader = cluster.leader_of_new(KINDS[0])
    away = max(node for node in cluster.numbers() if node != leader)
    cluster.signal(away, signal.SIGKILL)
    _fill(cluster, leader, megabytes)
    if (wanted := _applied_index(cluster, leader)) < 0:
        raise Failure(f"expected the applied index in the metrics of node {leader}")
    log = cluster.directory / f"node-{away}" / "node.log"
    known = log.stat().st_size
    os.sync()
    began = time.monotonic()
    cluster.restart(away)
    await_condition(f"the return of node {away}", lambda: _applied_index(cluster, away) >= wanted, 600)
    return_s = time.monotonic() - began
    cluster.delete(KINDS)
    return Turn(*_copy(log.read_bytes()[known:].decode()), return_s)


def _report(what: str, ratios: list[float]) -> None:
    print(f"{what}: × {statistics.median(ratios):.2f} (from {min(ratios):.2f} to {max(ratios):.2f})")


def _measure(clusters: dict[str, Quorate], options: argparse.Namespace) -> int:
    rounds = []
    for number in range(1, options.rounds + 1):
        turns = {}
        for name in sorted(clusters, reverse=number % 2 == 1):
            turn = turns[name] = _turn(clusters[name], options.missed)
            print(f"round {number}, {name}: {turn.copied_mb:.0f} MB in {turn.copy_s:.2f} s, caught up after {turn.return_s:.2f} s", flush=True)
        rounds.append((turns["before"], turns["after"]))
    _report("speed of the copy", [after.copied_mb / after.copy_s / (before.copied_mb / before.copy_s) for before, after in rounds])
    _report("speed of the return", [before.return_s / after.return_s for before, after in rounds])
    return 0


def measure(options: argparse.Namespace) -> int:
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    data = Path(tempfile.mkdtemp(prefix="catch-up-", dir=BENCHMARKS / "target"))
    settings = {**SETTINGS, "QUORATE_RAFT_SNAPSHOT_RATE": options.rate}
    clusters = {
        name: Quorate(data / name, 3, options.port_offset + 100 * number, archive and archive.resolve(), settings)
        for number, (name, archive) in enumerate({"before": options.before, "after": options.dist}.items())
    }
    try:
        for cluster in clusters.values():
            cluster.prepare()
            cluster.up()
            cluster.await_serving()
        return _measure(clusters, options)
    except (OSError, amqp.AmqpError) as failure:
        raise Failure(f"a client has failed: {failure}") from failure
    finally:
        for cluster in clusters.values():
            cluster.stop()
        shutil.rmtree(data, ignore_errors=True)


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    return run_program("catch-up", lambda: measure(options))

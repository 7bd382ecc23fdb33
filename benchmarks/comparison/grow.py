"""The program benchmarks/grow: measures the confirms of a steady publisher while a new node receives gigabytes."""
import argparse
import shutil
import statistics
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from . import machine, perftest
from .perftest import BENCHMARKS, PerfTest
from .processes import Failure, run_program, spawn, stop
from .quorate import Quorate

BODY_BYTES = 65536
# One queue in each of the three shards. Two of their replicas move to the fourth node.
QUEUES = 3
MOVED = 2
FILL = (
    f"-x {QUEUES} -y 0 -s {BODY_BYTES} -c 60 -f persistent -ad false --queue-pattern large-%d --queue-pattern-from 1 "
    f"--queue-pattern-to {QUEUES} -qa x-queue-leader-locator=balanced"
)
STEADY = "-x 1 -y 1 -s 1024 --rate 1000 -c 100 -f persistent -ad false -i 1 -u steady"
WARM_UP_S = 20
PLANNING_S = 10


def parse(arguments):
    parser = argparse.ArgumentParser(
        prog="benchmarks/grow",
        description="Publishes 1,000 messages a second while a fourth node gets replicas of large queues. Reports the 99th percentile of "
        "the confirms in each second: before, and while the node receives the replica.",
    )
    parser.add_argument("distributions", nargs="*", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    parser.add_argument("--gib", type=int, default=10, metavar="N", help="size of the replicas; default 10")
    parser.add_argument("--usual", type=int, default=60, metavar="SECONDS", help="time before the node is added; default 60")
    parser.add_argument("--rounds", type=int, default=1, metavar="N", help="runs of each archive, in turn; default 1")
    machine.add_options(parser)
    return parser.parse_args(arguments)


class SteadyLoad:
    """A publisher and a consumer that run until close()."""

    def __init__(self, perf_test, uris):
        self.confirms = []  # (time, 99th percentile in ms) of each second
        self._process = spawn(
            perf_test.command(["-H", uris, *STEADY.split()], perftest.MAIN_CLASS),
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True,
        )
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:
            interval = perftest.parse_line(line, lambda: None)
            if interval and "confirm" in interval.latencies:
                self.confirms.append((time.monotonic(), interval.latencies["confirm"][4] / 1000))

    def between(self, start, end):
        return [p99 for at, p99 in self.confirms if start < at <= end]

    def close(self):
        stop(self._process)
        self._reader.join()


def _move(cluster, perf_test, options, log):
    """Returns the confirms before and during the move, and its seconds."""
    uris = ",".join(cluster.uri(node) for node in cluster.numbers())
    messages = options.gib * 2**30 // BODY_BYTES // MOVED
    perf_test.run(["-H", uris, *FILL.split(), "-C", messages], cluster.pids(), log, 1800)
    load = SteadyLoad(perf_test, uris)
    try:
        time.sleep(WARM_UP_S + options.usual)
        began = time.monotonic()
        cluster.add()
        ended = _await_replicas(cluster, options.gib * 2**30)
        return load.between(began - options.usual, began), load.between(began, ended), ended - began
    finally:
        load.close()


def _await_replicas(cluster, expected_bytes):
    """Returns the time at which node 4 had all its replicas. The cluster plans one after the other, with a pause between them."""
    ended = time.monotonic()
    while time.monotonic() - ended < PLANNING_S:
        told = cluster.cli("cluster", "status")
        if "Moving:" in told or "catches up" in told:
            ended = time.monotonic()
        time.sleep(1)
    received = sum(file.stat().st_size for file in (cluster.directory / "node-4").rglob("*") if file.is_file())
    if received < expected_bytes * 0.9:
        raise Failure(f"expected {expected_bytes / 2**30:.1f} GiB on node 4, got {received / 2**30:.1f} GiB")
    return ended


def _row(name, confirms):
    ordered = sorted(confirms)
    if not ordered:
        raise Failure(f"{name}: expected confirms, got none")
    return f"    {name:8} {statistics.median(ordered):7.1f} {ordered[len(ordered) * 9 // 10]:10.1f} {ordered[-1]:9.1f}"


def main(arguments):
    options = parse(arguments)
    return run_program("grow", lambda: measure(options))


def measure(options):
    java_home, _ = perftest.find_java()
    perftest.fetch()
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    for _ in range(options.rounds):
        for distribution in options.distributions or [None]:
            data = Path(tempfile.mkdtemp(prefix="grow-", dir=BENCHMARKS / "target"))
            cluster = Quorate(data / "cluster", 3, options.port_offset, distribution and distribution.resolve())
            try:
                cluster.start()
                usual, moving, seconds = _move(cluster, PerfTest(java_home), options, data / "fill.log")
            finally:
                cluster.stop()
                shutil.rmtree(data, ignore_errors=True)
            print(f"{distribution or 'this checkout'}: {options.gib} GiB in {seconds:.0f} s; 99th percentile of the confirms per second, ms")
            print("             median  90 % below   maximum")
            print(_row("before", usual))
            print(_row("moving", moving), flush=True)
    return 0

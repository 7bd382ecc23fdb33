"""The program benchmarks/tenants: how the tenants of one queue share its workers, and what their turns cost."""
from __future__ import annotations

import argparse
import math
import signal
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from .brokers import await_condition
from .processes import Failure, run_program
from .stock import BODY_BYTES, Cost, Counts, Rig, Stock, add_options, judge, start_rig

ROWS = ("interleaved", "blocks", "many", "shares", "wait", "failover")
QUEUE = "jobs"
WITH_TENANTS = {"x-tenant-key": "header:tenant"}
HEAP = "256m"
WORKERS = 20
SHORT_JOB_US, LONG_JOB_US = 10_000, 1_000_000
SMALL_TENANT_PER_S = 100

LEAST_RATE = 0.5
LEAST_SHARE, MOST_SHARE = 0.4, 0.6
MOST_WAIT_MS, MOST_FLAGGED = 100, 0.01


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="benchmarks/tenants",
        description=f"Fills a queue with tenants with messages of {BODY_BYTES} bytes, on three nodes with a heap of 256 MiB. "
        "Each figure stands beside its goal. The exit code is 1 if a message does not arrive, or overtakes one of its tenant.",
        epilog="docs/contributing/benchmarking.md has the method.",
    )
    parser.add_argument("--only", default=",".join(ROWS), metavar="ROW,...", help=f"from {', '.join(ROWS)}; default: all")
    parser.add_argument("--messages", type=int, default=1_000_000, metavar="N", help="in a backlog; default 1000000")
    add_options(parser)
    options = parser.parse_args(arguments)
    options.only = options.only.split(",")
    if unknown := set(options.only) - set(ROWS):
        parser.error(f"unknown row: expected one of {', '.join(ROWS)}, got {min(unknown)}")
    if options.messages < 20_000:
        parser.error(f"expected at least 20000 messages, got {options.messages}")
    return options


class Rows:
    """Measures the rows on one cluster, and prints each when it ends."""

    def __init__(self, rig: Rig, count: int, chosen: list[str]) -> None:
        self.rig = rig
        self.count = count
        self.chosen = chosen
        # The workers must not get through the backlog in this time.
        self.window_s = min(10, count // 10_000)
        self.began = time.monotonic()
        self.plain_rate = 0.0

    def run(self) -> bool:
        """Returns whether all messages have arrived in their order."""
        side = math.isqrt(self.count)
        steps = {
            ("interleaved",): lambda: self._drain_in_turns("interleaved", side, 1),
            ("blocks",): lambda: self._drain_in_turns("blocks", side, side),
            ("many",): self._many,
            ("shares",): self._shares,
            ("wait", "failover"): self._behind_a_flood,
        }
        self._warm_up(side)
        is_whole = True
        for names, step in steps.items():
            if wanted := [name for name in names if name in self.chosen]:
                try:
                    step()
                except Failure as failure:
                    self._say(",".join(wanted), f"FAILED: {failure}")
                    is_whole = False
        return is_whole

    def _say(self, name: str, text: str) -> None:
        print(f"{time.monotonic() - self.began:5.0f} s  {name:13}{text}", flush=True)

    @contextmanager
    def _stock(self, arguments: Mapping[str, object], count: int) -> Iterator[Stock]:
        with self.rig.queues({QUEUE: arguments}):
            stock = Stock(self.rig, QUEUE, count)
            yield stock
            stock.check_arrived()

    # ---- rates

    def _fill_and_drain(self, arguments: Mapping[str, object], marks: str, count: int) -> tuple[Counts, Cost]:
        with self._stock(arguments, count) as stock:
            return stock.fill(marks), stock.measure(lambda: stock.drain(count, marks))

    def _warm_up(self, tenants: int) -> None:
        """The nodes compile the code for both kinds of queues."""
        for arguments in (WITH_TENANTS, {}):
            self._fill_and_drain(arguments, f"-M tenant -N {tenants}", self.count // 5)

    def _describe(self, filled: Counts, cost: Cost) -> str:
        return (f"fills at {cost.messages / filled['seconds']:,.0f} a second, and drains at {cost.rate():,.0f} with {cost.cpu_us():.1f} µs of CPU time "
                f"and reads of {cost.times(max(cost.read_bytes, cost.disk_bytes)):.1f} times its bytes")

    def _drain_in_turns(self, name: str, tenants: int, block: int) -> None:
        """The plain backlog has the same messages, in a queue without the key."""
        marks = f"-M tenant -N {tenants} -B {block}"
        if not self.plain_rate:
            filled, cost = self._fill_and_drain({}, marks, self.count)
            self.plain_rate = cost.rate()
            self._say("plain", f"a queue without the key {self._describe(filled, cost)}")
        filled, cost = self._fill_and_drain(WITH_TENANTS, marks, self.count)
        share = cost.rate() / self.plain_rate
        self._say(name, f"a queue with {tenants:,} tenants {self._describe(filled, cost)}: {share:.2f} of the plain rate, "
                  f"goal {LEAST_RATE} {judge(share >= LEAST_RATE)}")

    def _many(self) -> None:
        """The memory for keys of this heap has no room for a third message of each of 100,000 tenants."""
        tenants = self.count // 10
        filled, cost = self._fill_and_drain(WITH_TENANTS, f"-M tenant -N {tenants}", 2 * tenants)
        self._say("many", f"a queue with two messages of each of {tenants:,} tenants {self._describe(filled, cost)}")

    # ---- workers

    def _shares(self) -> None:
        """The backlog of the long jobs comes first. Each backlog lasts even if it gets all workers."""
        warm_up_s = 2
        each = (warm_up_s + self.window_s) * WORKERS * 1_000_000 // SHORT_JOB_US
        marks = f"-M tenant -N 2 -B {each}"
        with self._stock(WITH_TENANTS, 2 * each) as stock:
            stock.fill(marks)
            jobs = f"-y {WORKERS} -q 1 -J {LONG_JOB_US} -J {SHORT_JOB_US} -w {warm_up_s} -z {self.window_s}"
            with stock.consume(stock.count, f"{marks} {jobs}") as workers:
                counts = workers.result()[0]
            stock.drain(stock.outstanding(), marks)
        long, short = (counts[f"worked_{tenant}_us"] / 1e6 / counts["seconds"] / WORKERS for tenant in range(2))
        self._say("shares", f"jobs of 10 ms get {short:.1%} of the time of {WORKERS} workers, and jobs of 1 s get {long:.1%}; in {1 - short - long:.1%} "
                  f"a worker waits. Goal {LEAST_SHARE:.0%} to {MOST_SHARE:.0%} {judge(all(LEAST_SHARE <= one <= MOST_SHARE for one in (short, long)))}")

    def _behind_a_flood(self) -> None:
        """Only the flood is published at the leader, so that the other clients outlive it."""
        small = SMALL_TENANT_PER_S * self.window_s
        marks = f"-M tenant -N 2 -B {self.count}"
        cluster = self.rig.cluster
        with self._stock(WITH_TENANTS, self.count + 2 * small) as stock, ThreadPoolExecutor(1) as pool:
            stock.fill(marks, self.count)
            stock.node = stock.leader % cluster.nodes + 1
            if "wait" in self.chosen:
                counts = self._serve_small_tenant(stock, marks, self.count, small)
                wait_ms = counts["consumer_p99_us"] / 1000
                self._say("wait", f"behind {self.count:,} messages, another tenant's wait for {wait_ms:.0f} ms at the 99th percentile, goal {MOST_WAIT_MS} "
                          f"{judge(wait_ms <= MOST_WAIT_MS)}; median {counts['consumer_p50_us'] / 1000:.0f} ms, longest {counts['consumer_max_us'] / 1000:.0f} ms")
            if "failover" not in self.chosen:
                stock.drain(stock.outstanding(), marks)
                return
            killed = pool.submit(self._kill_leader_later)
            try:
                counts = self._serve_small_tenant(stock, marks, self.count + small, small)
                with stock.consume(stock.outstanding(), marks) as consumer:
                    flagged = counts["flagged"] + consumer.result()[0]["flagged"]
            finally:
                cluster.restart(killed.result())
                cluster.await_serving()
            self._say("failover", f"{flagged:,.0f} deliveries are flagged, which is {flagged / self.count:.2%} of the flood; goal {MOST_FLAGGED:.0%} "
                      f"{judge(flagged / self.count < MOST_FLAGGED)}. The small tenant waits for at most {counts['consumer_max_us'] / 1000:.0f} ms")

    def _serve_small_tenant(self, stock: Stock, marks: str, first: int, count: int) -> Counts:
        """The workers are busy with the flood, and measure only the messages from `first` on."""
        with stock.consume(stock.count, f"{marks} -f {first} -y {WORKERS} -q 1 -J {SHORT_JOB_US} -J {SHORT_JOB_US}") as workers:
            stock.fill(f"{marks} -f {first} -r {SMALL_TENANT_PER_S}", count)
            await_condition("the messages of the small tenant", lambda: workers.process.poll() is not None or not stock.outstanding(first), 60)
            workers.end_window()
            return workers.result()[0]

    def _kill_leader_later(self) -> int:
        time.sleep(self.window_s / 2)
        leader = self.rig.cluster.leader_of_new(QUEUE)
        self.rig.cluster.signal(leader, signal.SIGKILL)
        return leader


def measure(options: argparse.Namespace) -> int:
    with start_rig("tenants", options, 3, HEAP) as rig:
        return 0 if Rows(rig, options.messages, options.only).run() else 1


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    return run_program("tenants", lambda: measure(options))

"""A queue that the load generator fills and drains, with a ledger that shows whether each message has arrived."""
from __future__ import annotations

import argparse
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from . import amqp, generator, machine
from .perftest import BENCHMARKS
from .processes import Failure, cpu_sampler, read_bytes
from .quorate import Quorate

BODY_BYTES = 1024
PREFETCH = 1000
# A step has failed if it is slower than this many messages a second.
SLOWEST = 4000
# The states of benchmarks/load/backlog.c.
WAITING, RETURNED = 1, 3

Counts = dict[str, float]


@dataclass(frozen=True)
class Rig:
    cluster: Quorate
    program: Path
    is_cold: bool

    def start(self, words: str, *nodes: int) -> generator.Load:
        return generator.Load(self.program, [*(f"-p{self.cluster.port(node)}" for node in nodes), *words.split()], self.cluster.pids())

    @contextmanager
    def queues(self, arguments: Mapping[str, Mapping[str, object]]) -> Iterator[None]:
        """Declares them at node 1, so that it leads them. Each has a fanout exchange of its name, which takes any routing key."""
        try:
            with amqp.Connection(self.cluster.port(1)) as connection:
                for name, its_arguments in arguments.items():
                    connection.declare_queue(name, its_arguments)
                    connection.declare_exchange(name, "fanout")
                    connection.bind(name, name, "")
            yield
        finally:
            self.cluster.delete(list(arguments), list(arguments))


def add_options(parser: argparse.ArgumentParser) -> None:
    """Those that `start_rig` reads."""
    parser.add_argument("--cold", action="store_true", help="remove the files of the nodes from the page cache before each row")
    parser.add_argument("--dist", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    parser.add_argument("--keep", action="store_true", help="keep the data and the logs of the nodes in benchmarks/target")
    machine.add_options(parser)


@contextmanager
def start_rig(name: str, options: argparse.Namespace, nodes: int, heap: str) -> Iterator[Rig]:
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    data = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=BENCHMARKS / "target"))
    cluster = Quorate(data / "cluster", nodes, options.port_offset, options.dist and options.dist.resolve(), {"QUORATE_HEAP": heap})
    try:
        rig = Rig(cluster, generator.build(data), options.cold)
        cluster.start()
        print(f"{options.messages:,} messages, {nodes} nodes, a {'cold' if options.cold else 'warm'} page cache, Quorate {cluster.version()}", flush=True)
        yield rig
    except (OSError, amqp.AmqpError) as failure:
        raise Failure(f"a client has failed: {failure}") from failure
    finally:
        cluster.stop()
        if not options.keep:
            shutil.rmtree(data, ignore_errors=True)


def judge(is_met: bool) -> str:
    return "met" if is_met else "MISSED"


@dataclass(frozen=True)
class Cost:
    """What it took to read so many messages. The CPU time is that of all nodes, and the bytes are those of the leader."""

    messages: int
    seconds: float
    cpu_s: float
    read_bytes: int
    disk_bytes: int

    def rate(self) -> float:
        return self.messages / self.seconds

    def cpu_us(self) -> float:
        return self.cpu_s / self.messages * 1e6

    def times(self, count: int) -> float:
        """So many bytes, as a multiple of those of the messages."""
        return count / (self.messages * BODY_BYTES)


class Stock:
    """Clients connect to `node`, which is the leader of the queue at first."""

    def __init__(self, rig: Rig, name: str, count: int) -> None:
        self.rig = rig
        self.name = name
        self.count = count
        self.leader = self.node = rig.cluster.leader_of_new(name)
        self.limit_s = 60 + count / SLOWEST
        self.ledger = rig.cluster.directory / "ledger"
        self.ledger.write_bytes(bytes(count))

    def _start(self, queue: str, words: str, wait_s: float = 0) -> generator.Load:
        return self.rig.start(f"-u {queue} -e -d -s {BODY_BYTES} -L {self.ledger} -z {self.limit_s + wait_s:.0f} {words}", self.node)

    def fill(self, marks: str = "", count: int = 0) -> Counts:
        count = count or self.count
        with self._start(self.name, f"-F -y 0 -c 1000 -C {count} {marks}") as load:
            counts = load.result()[0]
        if counts["confirmed"] < count:
            raise Failure(f"expected {count:,} confirms, got {counts['confirmed']:,} in {counts['seconds']:.0f} s")
        return counts

    def consume(self, count: int, words: str = "", queue: str = "", wait_s: float = 0) -> generator.Load:
        """Starts consumers that end after so many messages. The first of these is due in `wait_s`."""
        return self._start(queue or self.name, f"-x 0 -q {PREFETCH} -D {count} {words}", wait_s)

    def drain(self, count: int, words: str = "", queue: str = "") -> int:
        with self.consume(count, words, queue) as load:
            return int(load.result()[0]["received"])

    def outstanding(self, first: int = 0) -> int:
        states = self.ledger.read_bytes()[first:]
        return states.count(WAITING) + states.count(RETURNED)

    def check_arrived(self) -> None:
        if missing := self.outstanding():
            raise Failure(f"{missing:,} of {self.count:,} messages have not arrived")

    def measure(self, read: Callable[[], int], due_at: float = 0) -> Cost:
        """`read` returns the number of messages. Their time counts from `due_at`, and the reads count from now, since a leader may read ahead."""
        cluster = self.rig.cluster
        if self.rig.is_cold:
            for node in cluster.numbers():
                machine.evict(cluster.directory / f"node-{node}" / "data")
        pid, sample = cluster.pid(self.leader), cpu_sampler(cluster.pids())
        read_before = read_bytes(pid)
        # The consumer has this long to connect.
        time.sleep(max(0, due_at - 0.2 - time.monotonic()))
        before = sample()
        messages = read()
        after = sample()
        cluster.check_alive()
        if cluster.leader_of_new(self.name) != self.leader:
            raise Failure("the leader has changed")
        if messages == 0:
            raise Failure("no message has arrived")
        read_count, disk_count = (now - then for now, then in zip(read_bytes(pid), read_before))
        return Cost(messages, after.at_s - max(before.at_s, due_at), after.broker_s - before.broker_s, read_count, disk_count)

"""What the programs share that do something to a long queue while one client publishes and another consumes."""
import argparse
import shutil
import struct
import tempfile
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from . import amqp, machine
from .perftest import BENCHMARKS
from .processes import Failure, run_program
from .quorate import Quorate

QUEUE = "long"
ARGUMENTS = {"x-queue-type": "quorum"}
NUMBER = struct.Struct(">Q")
UNCONFIRMED = 5_000
# Few, so that a consumer runs dry within 50 ms of a pause at the default rate.
PREFETCH = 100
MARGIN_S = 3
LIMIT_S = 600


class Goals(NamedTuple):
    """The longest waits with which a program succeeds."""

    confirm_s: float
    delivery_s: float


def _parse(program: str, description: str, arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=f"benchmarks/{program}", description=description)
    parser.add_argument("--messages", type=int, default=1_000_000, metavar="N", help="in the queue; default 1000000")
    parser.add_argument("--bytes", type=int, default=100, metavar="N", help="of a body, 8 to 100000; default 100")
    parser.add_argument("--rate", type=int, default=2_000, metavar="N", help="messages a second of each client; default 2000")
    parser.add_argument("--dist", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    parser.add_argument("--keep", action="store_true", help="keep the data and the logs of the nodes in benchmarks/target")
    machine.add_options(parser)
    options = parser.parse_args(arguments)
    if min(options.messages, options.rate) < 1 or not NUMBER.size <= options.bytes <= 100_000:
        parser.error("expected at least one message, a positive rate, and bodies of 8 to 100000 bytes")
    return options


class Publisher:
    """Numbers its messages from 1, as the channel numbers its confirms."""

    def __init__(self, connection: amqp.Connection, size: int) -> None:
        connection.confirm_select()
        self.connection = connection
        self.padding = bytes(size - NUMBER.size)
        self.sent = 0
        self.sent_at: deque[float] = deque()
        self.longest_s = 0.0

    def publish(self) -> None:
        self.sent += 1
        self.sent_at.append(time.monotonic())
        self.connection.publish(QUEUE, NUMBER.pack(self.sent) + self.padding)

    def read_confirms(self, wait_s: float) -> None:
        confirmed = self.connection.settled_tag(wait_s) or 0
        now = time.monotonic()
        if self.sent_at and now - self.sent_at[0] > LIMIT_S:
            raise Failure(f"no confirm within {LIMIT_S} s")
        while self.sent - len(self.sent_at) < confirmed:
            self.longest_s = max(self.longest_s, now - self.sent_at.popleft())

    def settle(self, unconfirmed: int = 0) -> None:
        while len(self.sent_at) > unconfirmed:
            self.read_confirms(1)

    def run(self, rate: int, stop: threading.Event) -> None:
        began, before, self.longest_s = time.monotonic(), self.sent, 0.0
        while not stop.is_set():
            while self.sent - before < (time.monotonic() - began) * rate:
                self.publish()
            self.read_confirms(0.002)
        self.settle()


class Consumer:
    """Expects each number once, in order."""

    def __init__(self, connection: amqp.Connection) -> None:
        connection.consume(QUEUE, PREFETCH)
        self.connection = connection
        self.next = 1
        self.received = 0
        self.acked = 0
        self.longest_s = 0.0

    def read(self, wait_s: float) -> None:
        for body in self.connection.bodies(wait_s):
            (number,) = NUMBER.unpack_from(body)
            if number != self.next:
                raise Failure(f"expected message {self.next}, got {number}")
            self.next += 1
            self.received += 1

    def ack(self, count: int) -> None:
        if count > self.acked:
            self.acked = count
            self.connection.ack_up_to(count)

    def run(self, rate: int, stop: threading.Event) -> None:
        began = last = time.monotonic()
        while not stop.is_set():
            before = self.received
            self.read(0.002)
            now = time.monotonic()
            self.longest_s = max(self.longest_s, now - last)
            if self.received > before:
                last = now
            self.ack(min(self.received, int((now - began) * rate)))

    def read_up_to(self, number: int) -> None:
        last = time.monotonic()
        while self.next <= number:
            before = self.received
            self.ack(self.received)
            self.read(0.1)
            if self.received > before:
                last = time.monotonic()
            elif time.monotonic() - last > 30:
                raise Failure(f"message {self.next} of {number} is lost")


def _measure(cluster: Quorate, options: argparse.Namespace, act: Callable[[Quorate], None], goals: Goals) -> int:
    with amqp.Connection(cluster.port(1)) as sending, amqp.Connection(cluster.port(2)) as receiving, ThreadPoolExecutor(2) as pool:
        sending.declare_queue(QUEUE, ARGUMENTS)
        publisher = Publisher(sending, options.bytes)
        for _ in range(options.messages):
            publisher.publish()
            publisher.settle(UNCONFIRMED)
        publisher.settle()
        consumer, stop = Consumer(receiving), threading.Event()
        clients = [pool.submit(client.run, options.rate, stop) for client in (publisher, consumer)]
        try:
            time.sleep(MARGIN_S)  # the consumer's start is no part of either figure
            publisher.longest_s = consumer.longest_s = 0.0
            time.sleep(MARGIN_S)
            print(f"longest wait for a confirm before: {publisher.longest_s * 1000:.0f} ms", flush=True)
            publisher.longest_s = consumer.longest_s = 0.0
            act(cluster)
            time.sleep(MARGIN_S)
        finally:
            stop.set()
        for client in clients:
            client.result()
        print(f"longest wait for a confirm: {publisher.longest_s * 1000:.0f} ms")
        print(f"longest wait for a delivery: {consumer.longest_s * 1000:.0f} ms", flush=True)
        consumer.read_up_to(publisher.sent)
    print(f"all {publisher.sent:,} messages have come once and in order, and no channel has closed")
    cluster.check_alive()
    for what, waited_s, goal_s in ("confirm", publisher.longest_s, goals.confirm_s), ("delivery", consumer.longest_s, goals.delivery_s):
        if waited_s > goal_s:
            raise Failure(f"a client has waited for a {what} for more than {goal_s * 1000:.0f} ms")
    return 0


def _run(program: str, options: argparse.Namespace, act: Callable[[Quorate], None], goals: Goals) -> int:
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    data = Path(tempfile.mkdtemp(prefix=f"{program}-", dir=BENCHMARKS / "target"))
    cluster = Quorate(data / "cluster", 3, options.port_offset, options.dist and options.dist.resolve())
    try:
        cluster.start()
        print(f"{options.messages:,} messages of {options.bytes} bytes, {options.rate:,} a second, on Quorate {cluster.version()}", flush=True)
        return _measure(cluster, options, act, goals)
    except (OSError, amqp.AmqpError) as failure:
        raise Failure(f"a client has failed: {failure}") from failure
    finally:
        cluster.stop()
        if not options.keep:
            shutil.rmtree(data, ignore_errors=True)


def main(program: str, description: str, arguments: list[str], act: Callable[[Quorate], None], goals: Goals) -> int:
    options = _parse(program, description, arguments)
    return run_program(program, lambda: _run(program, options, act, goals))

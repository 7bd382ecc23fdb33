"""The interface to a broker cluster on this machine. Each node is a process that can be killed, frozen and started."""
import os
import signal
import socket
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Collection, Sequence
from contextlib import closing
from pathlib import Path

from . import amqp
from .api import Api
from .processes import Failure, is_alive, rss_bytes

PREFETCH = 200
# A stream drops its oldest messages beyond this size, so that a long run does not fill the disk.
STREAM_BYTES = 10**9
QUORUM, CLASSIC, NON_DURABLE = "quorum", "classic", "non-durable"


def is_taken(port):
    with socket.socket(socket.AF_INET, socket.SOCK_STREAM) as probe:
        probe.settimeout(0.5)
        return probe.connect_ex(("127.0.0.1", port)) == 0


def require_free(ports, who):
    taken = [str(port) for port in ports if is_taken(port)]
    if taken:
        raise Failure(f"{who} needs ports that are in use: {', '.join(taken)}; choose another --port-offset")


def await_condition(what, met, timeout_s):
    deadline = time.monotonic() + timeout_s
    while not met():
        if time.monotonic() > deadline:
            raise Failure(f"{what}: timeout after {timeout_s:.0f} s")
        time.sleep(0.1)


def make_certificate(directory: Path, key_options: str = "rsa:2048") -> tuple[Path, Path]:
    """Returns the files of a key and of its certificate for loopback. The options follow OpenSSL's -newkey."""
    key, certificate = directory / "key.pem", directory / "certificate.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", *key_options.split(), "-nodes", "-days", "30", "-subj", "/CN=localhost",
         "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", str(key), "-out", str(certificate)],
        check=True, capture_output=True,
    )
    return key, certificate


class Broker(ABC):
    """A cluster of `nodes` nodes, numbered from 1, with its data in `directory`."""

    name: str
    title: str
    # Whether the runtime becomes faster under load, so that it needs a long warm-up.
    compiles_hot_code = False
    # Whether a queue can get another leader without a failure.
    moves_leaders = False
    # The load generator's protocol for queues.
    protocol = "amqp"
    # A sentence that says why the broker cannot take load by the stream protocol, if it cannot.
    lacks_streams = ""
    # The protocols of the chosen workloads, from "mqtt", "stream", "tls" and "http". A peer serves them only on demand, because they cost it memory.
    further_protocols: Collection[str] = ()

    def __init__(self, directory, nodes, port_offset):
        self.directory = directory
        self.nodes = nodes
        self.port_offset = port_offset

    @staticmethod
    @abstractmethod
    def missing():
        """The missing packages in one line, or None."""

    @abstractmethod
    def start(self):
        """Starts all nodes and waits until they form a cluster that serves clients."""

    @abstractmethod
    def stop(self):
        """Ends the processes of start() and restart(). Idempotent."""

    @abstractmethod
    def version(self):
        """The versions of the broker and of its runtime."""

    @abstractmethod
    def pid(self, node):
        """The process id of the node, or None if it does not run."""

    @abstractmethod
    def port(self, node):
        """The port for clients."""

    @abstractmethod
    def leader_of(self, queue):
        """The number of the node that leads the queue."""

    @abstractmethod
    def restart(self, node):
        """Starts a killed node. Can return before the node has joined."""

    def stream_port(self, node):
        """The port for clients of the stream protocol."""
        return self.port(node)

    def mqtt_port(self, node):
        return self.port(node)

    def tls_port(self, node: int) -> int:
        """The port for AMQP over TLS."""
        raise NotImplementedError

    def api_port(self, node: int) -> int:
        """The port of the HTTP API without TLS."""
        raise NotImplementedError

    def metrics_port(self, node: int) -> int:
        raise NotImplementedError

    def api(self, node: int) -> closing[Api]:
        return closing(Api("127.0.0.1", self.api_port(node), timeout=30))

    def metrics(self, node: int) -> closing[Api]:
        return closing(Api("127.0.0.1", self.metrics_port(node), timeout=30))

    def declare_of_type(self, name: str, queue_type: str) -> None:
        with amqp.Connection(self.port(1)) as connection:
            connection.declare_queue(name, {"x-queue-type": QUORUM} if queue_type == QUORUM else {}, is_durable=queue_type != NON_DURABLE)

    def declare_queues(self, names: Sequence[str], node: int, prefetch: int = PREFETCH) -> None:
        """Declares them through that node. The prefetch is for a broker that keeps it with the queue."""
        with amqp.Connection(self.port(node)) as connection:
            for name in names:
                connection.declare_queue(name, self.queue_arguments())

    def declare_fan_out(self, exchange: str, queues: Sequence[str]) -> None:
        self.declare_queues(queues, 1)
        with amqp.Connection(self.port(1)) as connection:
            connection.declare_exchange(exchange, "fanout")
            for queue in queues:
                connection.bind(queue, exchange, "")

    def declare_stream(self, name: str) -> None:
        with amqp.Connection(self.port(1)) as connection:
            connection.declare_queue(name, {"x-queue-type": "stream", "x-max-length-bytes": STREAM_BYTES})

    def delete(self, queues: Sequence[str], exchanges: Sequence[str] = ()) -> None:
        """Those that are missing are no error."""
        with amqp.Connection(self.port(1)) as connection:
            for name in queues:
                connection.delete_queue(name)
            for name in exchanges:
                connection.delete_exchange(name)

    def leader_of_new(self, queue):
        """The leader of a queue that was just declared through node 1."""
        return self.leader_of(queue)

    def pids(self):
        return [pid for node in self.numbers() if (pid := self.pid(node)) is not None]

    def numbers(self):
        return range(1, self.nodes + 1)

    def uri(self, node):
        return f"amqp://guest:guest@127.0.0.1:{self.port(node)}/%2f"

    def rss_by_node(self):
        """Resident bytes of each running node."""
        return [rss_bytes(pid) for pid in self.pids()]

    def resident(self):
        """Resident memory of all nodes, and of the largest."""
        by_node = self.rss_by_node()
        if not by_node:
            raise Failure(f"{self.title}: no node is running")
        return {"rss_mib": sum(by_node) / 2**20, "largest_rss_mib": max(by_node) / 2**20}

    def used_bytes(self):
        """Memory in use by all nodes together: resident memory, unless the runtime of the broker keeps freed memory."""
        return sum(self.rss_by_node())

    def signal(self, node, number):
        pid = self.pid(node)
        if pid is None:
            raise Failure(f"{self.title}: node {node} does not run")
        os.kill(pid, number)
        if number == signal.SIGKILL:
            await_condition(f"{self.title}: the end of node {node}", lambda: not is_alive(pid), 10)

    def check_alive(self):
        dead = [str(node) for node in self.numbers() if self.pid(node) is None]
        if dead:
            raise Failure(f"{self.title}: node {', '.join(dead)} has ended")

    def await_serving(self, timeout_s=60):
        """Waits until every node can declare a queue, so that it has joined and a leader exists."""
        deadline = time.monotonic() + timeout_s
        for node in self.numbers():
            while True:
                try:
                    with amqp.Connection(self.port(node), timeout_s=10) as connection:
                        connection.declare_queue("compare-ready", self.queue_arguments())
                        connection.delete_queue("compare-ready")
                    break
                except (OSError, amqp.AmqpError) as failure:
                    if time.monotonic() > deadline:
                        raise Failure(f"{self.title}: node {node} does not serve clients: {failure}") from failure
                    time.sleep(0.3)

    def queue_arguments(self):
        """Arguments of a queue, which is replicated if there is more than one node."""
        return {"x-queue-type": "quorum"} if self.nodes > 1 else {}

"""The program benchmarks/many-queues: what the number of queues costs in time and memory, at a failover and at a restart."""
import argparse
import shutil
import signal
import statistics
import tempfile
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from . import amqp, failover, machine
from .brokers import await_condition
from .perftest import BENCHMARKS
from .processes import Failure, cpu_sample, run_program
from .quorate import Quorate

BODY = bytes(100)
UNCONFIRMED = 50
# An idle queue loses its leader within 30 s.
REST_S = 32
IDLE_S = 5
AFTER_FAULT_S = 4
MIB = 2**20

Figures = dict[str, float]


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="benchmarks/many-queues",
        description="For each size, starts a new cluster, declares that many queues and publishes one message to each. Then it measures "
        "memory, kills nodes under a publisher, and starts them again. The last column is the ratio of the last size to the first.",
    )
    parser.add_argument("sizes", nargs="*", type=int, default=[10_000, 100_000], metavar="QUEUES", help="default: 10000 100000")
    parser.add_argument("--nodes", type=int, default=9, choices=range(3, 10), metavar="N", help="3 to 9; default 9")
    parser.add_argument("--clients", type=int, default=180, metavar="N", help="connections that each wait for their replies; default 180")
    parser.add_argument("--kills", type=int, default=3, metavar="N", help="of another node each time; default 3")
    parser.add_argument("--heap", default="1g", metavar="SIZE", help="of each node; default 1g")
    parser.add_argument("--dist", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    parser.add_argument("--keep", action="store_true", help="keep the data and the logs of the nodes in benchmarks/target")
    machine.add_options(parser)
    options = parser.parse_args(arguments)
    if min(options.clients, options.kills, *options.sizes) < 1:
        parser.error("expected at least one queue, one client and one kill")
    return options


def _declare(connection: amqp.Connection, queues: list[str]) -> None:
    for queue in queues:
        connection.declare_queue(queue, {"x-queue-type": "quorum"})


def _fill(connection: amqp.Connection, queues: list[str]) -> None:
    connection.confirm_select()
    confirmed = 0
    for published, queue in enumerate(queues, 1):
        connection.publish(queue, BODY)
        deadline = time.monotonic() + connection.timeout_s
        while published - confirmed > (0 if published == len(queues) else UNCONFIRMED):
            confirmed = max(confirmed, connection.settled_tag(1) or 0)
            if time.monotonic() > deadline:
                raise Failure(f"no confirm within {connection.timeout_s:.0f} s")


def _time_clients(cluster: Quorate, clients: int, queues: list[str], work: Callable[[amqp.Connection, list[str]], None]) -> float:
    """Each client has its part of the queues, and all nodes have clients. Returns the seconds without those to connect."""
    connections = [amqp.Connection(cluster.port(i % cluster.nodes + 1)) for i in range(clients)]
    try:
        with ThreadPoolExecutor(clients) as pool:
            began = time.monotonic()
            list(pool.map(work, connections, [queues[i::clients] for i in range(clients)]))
            return time.monotonic() - began
    finally:
        for connection in connections:
            connection.close()


def _heap_mib(cluster: Quorate) -> float:
    return statistics.mean(cluster.heap_bytes(pid) for pid in cluster.pids()) / MIB


def _idle_cpu_ms(cluster: Quorate) -> float:
    before = cpu_sample(cluster.pids())
    time.sleep(IDLE_S)
    after = cpu_sample(cluster.pids())
    return 1000 * (after.broker_s - before.broker_s) / (after.at_s - before.at_s) / cluster.nodes


def _serves(cluster: Quorate, node: int, queue: str) -> bool:
    """Whether the node is ready for a load balancer, and a client finds the message of a queue."""
    try:
        urllib.request.urlopen(f"http://127.0.0.1:{15691 + node + cluster.port_offset}/health/ready", timeout=10).close()
        with amqp.Connection(cluster.port(node), timeout_s=10) as connection:
            return connection.message_count(queue) == 1
    except (OSError, amqp.AmqpError):
        return False


def _kill_and_restart(cluster: Quorate, number: int, last_queue: str) -> tuple[float, float]:
    """Returns the longest time without a confirm, and the time until the node serves again."""
    probe = f"probe-{number}"
    with amqp.Connection(cluster.port(number % cluster.nodes + 1)) as connection:
        _declare(connection, [probe])
    leader = cluster.leader_of(probe)
    with amqp.Connection(cluster.port(leader % cluster.nodes + 1)) as connection:
        connection.confirm_select()
        publisher = failover.Publisher(connection, probe, 0, AFTER_FAULT_S)
        gap_s = publisher.run(partial(cluster.signal, leader, signal.SIGKILL))["gap_ms"] / 1000
    began = time.monotonic()
    cluster.restart(leader)
    await_condition(f"the start of node {leader}", partial(_serves, cluster, leader, last_queue), 120)
    restart_s = time.monotonic() - began
    await_condition("a healthy cluster", lambda: cluster.cli("cluster", "status").split()[1:2] == ["ok"], 120)
    return gap_s, restart_s


def _measure(cluster: Quorate, size: int, options: argparse.Namespace) -> Figures:
    queues = [f"queue-{i}" for i in range(size)]
    empty_mib = _heap_mib(cluster)
    figures = {"declare all queues, s": _time_clients(cluster, options.clients, queues, _declare)}
    declared_mib = _heap_mib(cluster)
    figures["publish a message to each, s"] = _time_clients(cluster, cluster.nodes, queues, _fill)
    time.sleep(REST_S)
    figures["CPU time of an idle node per second, ms"] = _idle_cpu_ms(cluster)
    figures["resident memory of the largest node, MiB"] = cluster.resident()["largest_rss_mib"]
    figures["live heap of a node without queues, MiB"] = empty_mib
    figures["more with the queues, MiB"] = declared_mib - empty_mib
    figures["more with a message in each, MiB"] = _heap_mib(cluster) - declared_mib
    gaps, restarts = zip(*(_kill_and_restart(cluster, number, queues[-1]) for number in range(options.kills)))
    figures["failover, median, s"], figures["failover, longest, s"] = statistics.median(gaps), max(gaps)
    figures["restart of a node, median, s"], figures["restart of a node, longest, s"] = statistics.median(restarts), max(restarts)
    with amqp.Connection(cluster.port(1)) as connection:
        lost = [queue for queue in queues[:: size // 200 + 1] if connection.message_count(queue) != 1]
    if lost:
        raise Failure(f"expected one message in each queue, got another number in {', '.join(lost[:10])}")
    cluster.check_alive()
    return figures


def _run(size: int, options: argparse.Namespace) -> Figures:
    data = Path(tempfile.mkdtemp(prefix="many-queues-", dir=BENCHMARKS / "target"))
    cluster = Quorate(
        data / "cluster", options.nodes, options.port_offset, options.dist and options.dist.resolve(), {"QUORATE_HEAP": options.heap}, True
    )
    try:
        cluster.start()
        print(f"{size:,} queues on {options.nodes} nodes of Quorate {cluster.version()}", flush=True)
        figures = _measure(cluster, size, options)
        print("\n".join(f"  {name}: {value:.2f}" for name, value in figures.items()), flush=True)
        return figures
    except (OSError, amqp.AmqpError) as failure:
        raise Failure(f"a client has failed: {failure}") from failure
    finally:
        cluster.stop()
        if not options.keep:
            shutil.rmtree(data, ignore_errors=True)


def measure(options: argparse.Namespace) -> int:
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    results = [_run(size, options) for size in options.sizes]
    print("\n| Figure | " + " | ".join(f"{size:,} queues" for size in options.sizes) + " | Ratio |")
    print("|---|" + "---:|" * (len(results) + 1))
    for name, first in results[0].items():
        ratio = f"{results[-1][name] / first:.1f}" if first > 0 else "–"
        print(f"| {name} | " + " | ".join(f"{figures[name]:.2f}" for figures in results) + f" | {ratio} |")
    return 0


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    return run_program("many-queues", lambda: measure(options))

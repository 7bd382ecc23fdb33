"""The workloads by name, with their load, their compared figures and the targets of Quorate."""
from dataclasses import dataclass, replace

from . import amqp, backlog, everyday, failover, footprint, streams
from .everyday import BULK
from .perftest import summarize

# The warm-up that a broker gets before the first workload that asks for it.
COLD, GENERATOR, PERF_TEST, STREAM_LOADS = "none", "generator", "PerfTest", "streams"


@dataclass(frozen=True)
class Metric:
    """A compared figure. `target` is the minimum ratio of Quorate to `baseline`, `limit` an absolute bound."""

    key: str
    label: str
    unit: str
    more_is_better: bool = False
    target: float = None
    limit: float = None
    baseline: str = "rabbitmq"


def rate(target=None):
    return Metric("rate", "rate", "msg/s", more_is_better=True, target=target)


def cpu(target=None):
    return Metric("cpu_us_per_message", "broker CPU", "µs/msg", target=target)


def node_memory(limit):
    return Metric("largest_rss_mib", "resident, largest node", "MiB", limit=limit)


RSS = Metric("rss_mib", "resident, all nodes", "MiB")
CONFIRM_P50 = Metric("confirm_p50_us", "confirm p50", "µs")
CONFIRM_P99 = Metric("confirm_p99_us", "confirm p99", "µs")
CONSUMER_P50 = Metric("consumer_p50_us", "end to end p50", "µs")
CONSUMER_P99 = Metric("consumer_p99_us", "end to end p99", "µs")
LATENCIES = (CONFIRM_P50, CONFIRM_P99, CONSUMER_P50, CONSUMER_P99)


@dataclass(frozen=True)
class PerfTestWork:
    """One PerfTest run with its own queues, which are deleted afterwards.

    `arguments` can contain {queue}, the prefix of the queues' names. `counted` is PerfTest's rate of messages: sent or received.
    """

    name: str
    title: str
    arguments: str
    metrics: tuple
    counted: str = "received"
    nodes: int = 3
    queues: int = 1
    spread: bool = False
    exchange: str = None
    bindings: int = 0
    brokers: tuple = ("rabbitmq", "quorate")
    warm_up: str = PERF_TEST

    def run(self, context):
        broker, prefix = context.broker, context.queue_prefix(self.name)
        with amqp.Connection(broker.port(1)) as connection:
            if self.bindings:
                self._bind(connection, prefix, broker.queue_arguments())
        arguments = self._arguments(context, prefix)
        arguments += ["-z", context.warm_up_s + context.window_s]
        try:
            limit_s = context.warm_up_s + context.window_s + 60
            intervals = context.perf_test(self.name, arguments, limit_s)
            return {**summarize(intervals, self.counted, context.warm_up_s), **broker.resident()}
        finally:
            self._delete(context, prefix)

    def _arguments(self, context, prefix):
        uris = context.uris(self.spread)
        queue = ["--queue-pattern", f"{prefix}-%d", "--queue-pattern-from", 1, "--queue-pattern-to", self.queues]
        if self.queues == 1:
            queue = ["-u", prefix]
        kind = ["-qq"] if self.nodes > 1 else []
        words = self.arguments.replace("{queue}", prefix).split()
        return ["-H", uris, *queue, *kind, "-ad", "false", "-f", "persistent", "-i", 1, *words]

    def _bind(self, connection, prefix, arguments):
        connection.declare_exchange(f"{prefix}-exchange", "topic")
        connection.declare_queue(prefix, arguments)
        for number in range(self.bindings):
            connection.bind(prefix, f"{prefix}-exchange", f"region.{number}.*.temperature.#")

    def _delete(self, context, prefix):
        names = [prefix] if self.queues == 1 else [f"{prefix}-{number}" for number in range(1, self.queues + 1)]
        context.delete(names, [f"{prefix}-exchange"] if self.exchange else [])


@dataclass(frozen=True)
class LoadWork(PerfTestWork):
    """One queue with load from the generator. For TLS, which the generator lacks, PerfTest gets the same arguments.

    `warm_up_arguments` replace a load that is too light to make any code hot.
    """

    warm_up: str = GENERATOR
    warm_up_arguments: str = None

    def run(self, context):
        if context.generator is None:
            return super().run(context)
        return everyday.load(context, self.name, self.arguments, context.warm_up_s, context.window_s)


@dataclass(frozen=True)
class DrainWork:
    """Fills a queue with large windows, then measures the rate at which one consumer empties it."""

    name: str
    title: str
    metrics: tuple
    nodes: int = 3
    brokers: tuple = ("rabbitmq", "quorate")
    warm_up: str = PERF_TEST

    def run(self, context):
        queue = context.queue_prefix(self.name)
        try:
            count = backlog.fill(context, self.name, queue, context.backlog)
            filled = context.broker.resident()
            return {**backlog.drain(context, self.name, queue, count), **filled, "backlog": count}
        finally:
            context.delete([queue], [])


@dataclass(frozen=True)
class MeasuredWork:
    """A workload that PerfTest does not support, measured by a function of this program."""

    name: str
    title: str
    measure: object
    metrics: tuple
    nodes: int = 3
    brokers: tuple = ("rabbitmq", "quorate")
    warm_up: str = PERF_TEST

    def run(self, context):
        return self.measure(context)


# PerfTest declares all queues through one connection. Without this argument one node would lead them all.
BALANCED = "-qa x-queue-leader-locator=balanced"
FEW_AT_ONCE = "-x 1 -y 1 -s 1024 -c 3 -q 200"
WITH_NATS = ("rabbitmq", "quorate", "nats", "nats-forced")

# The default run, in its order. Loads that write much come last, so that the disk is quiet for the others.
EVERYDAY = [
    MeasuredWork(
        "start", "three nodes started in empty directories, then quorate cluster status; compared with --earlier", everyday.start,
        (
            Metric("ready_s", "all nodes ready after", "s", target=2, baseline="earlier"),
            Metric("status_s", "quorate cluster status", "s", target=2, baseline="earlier"),
        ),
        brokers=("quorate",), warm_up=COLD,
    ),
    MeasuredWork("before-load", "no traffic since the start", everyday.before_load, (node_memory(200), RSS), warm_up=COLD),
    MeasuredWork(
        "first-load", "the load of one-queue as the first after the start, without a warm-up", everyday.first_load, (rate(1.5), cpu()),
        warm_up=COLD,
    ),
    LoadWork(
        "one-queue", "1 queue, 1 + 1 clients, 1 KiB, 200 unconfirmed, prefetch 200", BULK, (rate(6), cpu(7), *LATENCIES, RSS),
        brokers=WITH_NATS,
    ),
    LoadWork(
        "reconnecting", "1 queue, 1 + 1 clients, 1 KiB; for each message: connect, declare, publish, confirm, close",
        "-x 1 -y 1 -s 1024 -q 200 -n", (rate(2), cpu(), CONFIRM_P50, CONFIRM_P99),
    ),
    LoadWork(
        "one-by-one", "1 queue, 1 + 1 clients, 1 KiB, the publisher waits for each confirm", "-x 1 -y 1 -s 1024 -c 1 -q 200",
        (rate(2), cpu(), *LATENCIES),
    ),
    LoadWork(
        "paced", "1 queue, 1 + 1 clients, 1 KiB, 1,000 msg/s", f"{BULK} -r 1000",
        (cpu(2), replace(CONFIRM_P50, target=2), CONFIRM_P99, CONSUMER_P50, CONSUMER_P99, rate()),
        brokers=WITH_NATS, warm_up_arguments=FEW_AT_ONCE,
    ),
    LoadWork(
        "trickle", "1 queue, 1 + 1 clients, 1 KiB, 100 msg/s", f"{BULK} -r 100",
        (cpu(1.5), CONFIRM_P50, replace(CONFIRM_P99, target=1), CONSUMER_P50, CONSUMER_P99, rate()), warm_up_arguments=FEW_AT_ONCE,
    ),
    LoadWork(
        "publish-only", "1 queue, 1 publisher, no consumer, 1 KiB, 200 unconfirmed", "-x 1 -y 0 -s 1024 -c 200",
        (rate(4), cpu(), CONFIRM_P50, CONFIRM_P99, RSS), counted="sent", brokers=WITH_NATS,
    ),
    LoadWork(
        "large", "1 queue, 1 + 1 clients, 64 KiB, 50 unconfirmed, prefetch 200", "-x 1 -y 1 -s 65536 -c 50 -q 200",
        (rate(2), cpu(), *LATENCIES, RSS),
    ),
    MeasuredWork(
        "after-load", "no traffic after the loads, one empty queue", everyday.after_load,
        (Metric("idle_ms_per_s", "idle CPU, all nodes", "ms/s", target=1), node_memory(300), RSS), warm_up=GENERATOR,
    ),
]

# The group "streams".
STREAMS = [
    MeasuredWork(name, title, measure, metrics, warm_up=STREAM_LOADS)
    for name, title, measure, metrics in (
        ("stream-small", "1 stream, stream protocol, 1 + 1 clients, 10 B", streams.small, (rate(1.5), cpu(2), RSS)),
        ("stream-amqp", "1 stream, AMQP 0-9-1, 1 + 1 clients, 1 KiB", streams.one_reader, (rate(1.5), cpu(), *LATENCIES, RSS)),
        (
            "stream-readers", "1 stream, AMQP 0-9-1, 1 publisher, 50 readers, 1 KiB; deliveries are counted", streams.fifty_readers,
            (rate(2), cpu(), RSS),
        ),
        ("stream-kib", "1 stream, stream protocol, 1 + 1 clients, 1 KiB", streams.kib, (rate(0.6), cpu(), RSS)),
        (
            "stream-beside", "confirms of a queue with 200 msg/s, beside the load of stream-kib", streams.beside,
            (replace(CONFIRM_P99, limit=100_000), CONFIRM_P50, replace(rate(), label="rate of the stream")),
        ),
        (
            "stream-replay", "a stream of 1 KiB messages (--stream-mib), read from its first message", streams.replay,
            (
                replace(rate(0.8), label="stream protocol"),
                Metric("amqp_rate", "AMQP 0-9-1", "msg/s", more_is_better=True, target=2),
                Metric("heap_mib", "heap in use, largest node", "MiB"),
                Metric("heap_growth_mib", "more heap than when empty, largest node", "MiB", limit=50),
                RSS,
            ),
        ),
    )
]
GENERATOR_ONLY = ("first-load", "reconnecting", *(work.name for work in STREAMS))

WORKLOADS = [
    *EVERYDAY,
    LoadWork(
        "one-queue-wide", "1 queue, 1 + 1 clients, 1 KiB, 2,000 unconfirmed, prefetch 2,000",
        "-x 1 -y 1 -s 1024 -c 2000 -q 2000", (rate(), cpu(), *LATENCIES, RSS), brokers=WITH_NATS,
    ),
    PerfTestWork(
        "two-by-two", "1 queue, 2 + 2 clients, 12 B, 1,000 unconfirmed, prefetch 1,000", "-x 2 -y 2 -s 12 -c 1000 -q 1000",
        (rate(5), cpu(), *LATENCIES, RSS),
    ),
    PerfTestWork(
        "eight-queues", "8 queues, 8 + 8 clients spread over the nodes, 1 KiB, 200 unconfirmed, prefetch 200",
        f"-x 8 -y 8 -s 1024 -c 200 -q 200 {BALANCED}", (rate(5), cpu(), *LATENCIES, RSS), queues=8, spread=True,
    ),
    DrainWork("drain", "1 queue with a backlog of 1 KiB messages, 1 consumer, prefetch 200", (rate(4), cpu(), RSS)),
    PerfTestWork(
        "fanout", "fanout exchange with 50 queues, 1 publisher, 50 consumers, 1 KiB; deliveries are counted",
        f"-t fanout -e {{queue}}-exchange -x 1 -y 50 -s 1024 -c 50 -q 200 {BALANCED}", (rate(), cpu(), *LATENCIES, RSS), queues=50,
        exchange="fanout",
    ),
    PerfTestWork(
        "topic", "topic exchange with 1,000 bindings of one queue, 1 + 1 clients, 1 KiB",
        f"-p -t topic -e {{queue}}-exchange -k region.500.hall.temperature.outside {BULK}", (rate(), cpu(), *LATENCIES, RSS),
        exchange="topic", bindings=1000,
    ),
    MeasuredWork(
        "failover-kill", "the queue's leader killed (SIGKILL): longest gap between confirms at another node",
        failover.after_kill, (Metric("gap_ms", "gap", "ms", target=1),),
    ),
    MeasuredWork(
        "failover-stop", "the queue's leader frozen (SIGSTOP): longest gap between confirms at another node",
        failover.after_stop, (Metric("gap_ms", "gap", "ms", limit=1000),),
    ),
    MeasuredWork(
        "many-queues", "many durable queues declared one after the other; then no traffic", footprint.many_queues,
        (
            Metric("declared_per_s", "declared", "queues/s", more_is_better=True, limit=167),
            Metric("kib_per_queue", "memory per queue and node", "KiB", limit=5),
            Metric("idle_percent_per_node", "idle CPU per node", "% of a core", limit=3),
            Metric("start_s", "all nodes restarted, ready after", "s", limit=10),
        ),
    ),
    MeasuredWork(
        "many-connections", "many idle connections with a channel each, spread over the nodes", footprint.many_connections,
        (
            Metric("opened_per_s", "opened", "connections/s", more_is_better=True),
            Metric("kib_per_connection", "memory per connection", "KiB", limit=40),
        ),
    ),
    MeasuredWork(
        "backlog", "a long queue of 1 KiB messages: filled, all nodes restarted, emptied; Quorate only", backlog.measure,
        (
            Metric("filled_per_s", "filled", "msg/s", more_is_better=True),
            Metric("heap_mib", "heap in use, largest node", "MiB", limit=1024),
            Metric("peak_rss_mib", "most resident, largest node", "MiB", limit=1536),
            Metric("start_s", "all nodes ready after", "s", limit=10),
            Metric("drained_per_s", "emptied", "msg/s", more_is_better=True),
            Metric("percent_of_short", "relative to a short queue", "%", more_is_better=True, limit=80),
        ),
        brokers=("quorate",),
    ),
    *STREAMS,
    PerfTestWork(
        "single", "one node, 1 queue (RabbitMQ: classic), 1 + 1 clients, 1 KiB, 200 unconfirmed, prefetch 200", BULK,
        (rate(), cpu(), *LATENCIES, RSS), nodes=1,
    ),
    PerfTestWork(
        "single-no-confirms", "one node, 1 queue (RabbitMQ: classic), 1 + 1 clients, 1 KiB, no confirms, prefetch 200",
        "-x 1 -y 1 -s 1024 -q 200", (rate(), cpu(), CONSUMER_P50, CONSUMER_P99, RSS), nodes=1,
    ),
]

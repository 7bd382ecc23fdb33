"""Measures streams: over the stream protocol with RabbitMQ's Java client, and over AMQP 0-9-1 with the generator."""
from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from . import amqp, everyday, generator
from .context import Context
from .perftest import BENCHMARKS, Interval, summarize
from .processes import Failure
from .quorate import Quorate

LOAD = BENCHMARKS / "streams" / "StreamLoad.java"
KIB = 1024
# The Java client compiles its source, starts and connects.
CLIENT_START_S = 5
QUEUE_LOAD = "-x 1 -y 1 -s 1024 -c 200 -q 200 -r 200"


@contextmanager
def _stream(context: Context, name: str) -> Iterator[str]:
    """A new stream. Both brokers give its lead to the node of the declaring client."""
    stream = context.queue_prefix(name)
    try:
        with amqp.Connection(context.broker.port(1)) as connection:
            connection.declare_queue(stream, {"x-queue-type": "stream"})
        yield stream
    finally:
        context.delete([stream], [])


def _java(context: Context, stream: str, words: Sequence[object], limit_s: float) -> list[Interval]:
    arguments = [context.broker.stream_port(1), stream, *words]
    return context.java_load(f"{stream}-{words[0]}", LOAD, arguments, limit_s + 60)


def _generate(context: Context, stream: str, arguments: str, warm_up_s: float, window_s: float, readers: int = 1) -> dict[str, float]:
    """The rate is that of deliveries."""
    words = ["-p", str(context.broker.port(1)), "-u", stream, "-e", "-w", f"{warm_up_s:g}", "-z", f"{window_s:g}", "-y", str(readers)]
    words += arguments.split()
    context.commands.append(" ".join(["load", *words]))
    counts, before, after = generator.run(context.generator, words, context.broker.pids())
    due = counts["received"] if "-m" in words else counts["confirmed"] * readers
    return generator.summarize({**counts, "confirmed": due}, before, after, has_consumer=True)


def _native(context: Context, name: str, size: int, warm_up_s: int, window_s: int) -> dict[str, float]:
    with _stream(context, name) as stream:
        intervals = _java(context, stream, ["live", size, warm_up_s + window_s], warm_up_s + window_s)
        return {**summarize(intervals, "received", warm_up_s), **context.broker.resident()}


def small(context: Context) -> dict[str, float]:
    return _native(context, "stream-small", 10, context.warm_up_s, context.window_s)


def kib(context: Context) -> dict[str, float]:
    return _native(context, "stream-kib", KIB, context.warm_up_s, context.window_s)


def _over_amqp(context: Context, readers: int, warm_up_s: float, window_s: float) -> dict[str, float]:
    with _stream(context, f"stream-amqp-{readers}") as stream:
        return {**_generate(context, stream, "-s 1024 -c 200 -q 200", warm_up_s, window_s, readers), **context.broker.resident()}


def one_reader(context: Context) -> dict[str, float]:
    return _over_amqp(context, 1, context.warm_up_s, context.window_s)


def fifty_readers(context: Context) -> dict[str, float]:
    return _over_amqp(context, 50, context.warm_up_s, context.window_s)


def beside(context: Context) -> dict[str, float]:
    """The queue is declared through the same node as the stream, which puts it into the same shard."""
    seconds = CLIENT_START_S + context.warm_up_s + context.window_s + 2
    with _stream(context, "stream-beside") as stream, ThreadPoolExecutor(1) as pool:
        flood = pool.submit(_java, context, stream, ["live", KIB, seconds], seconds)
        time.sleep(CLIENT_START_S)
        of_queue = everyday.load(context, "queue-beside", QUEUE_LOAD, context.warm_up_s, context.window_s)
        if flood.done():
            flood.result()
            raise Failure("the load of the stream ended before that of the queue")
        of_stream = summarize(flood.result(), "received", context.warm_up_s)
    return {**of_stream, **{key: of_queue[key] for key in ("confirm_p50_us", "confirm_p99_us")}}


def replay(context: Context) -> dict[str, float]:
    """Fills a stream, reads it over both protocols, and compares the heaps with those before."""
    broker, count = context.broker, context.stream_mib * KIB
    seconds = context.warm_up_s + context.window_s
    with _stream(context, "stream-replay") as stream:
        empty = _heaps(context)
        _java(context, stream, ["fill", KIB, count], context.stream_mib)
        figures = summarize(_java(context, stream, ["replay", count, seconds], seconds), "received", context.warm_up_s)
        over_amqp = _generate(context, stream, f"-x 0 -q 1000 -m {count}", 0, seconds)
        figures.update(amqp_rate=over_amqp["rate"], amqp_cpu_us_per_message=over_amqp["cpu_us_per_message"], **broker.resident())
        if empty:
            full = _heaps(context)
            figures["heap_mib"] = max(full) / 2**20
            figures["heap_growth_mib"] = max(after - before for after, before in zip(full, empty)) / 2**20
        return figures


def _heaps(context: Context) -> list[int]:
    broker = context.broker
    return [broker.heap_bytes(pid) for pid in broker.pids()] if isinstance(broker, Quorate) else []


def warm_up(context: Context, seconds: float) -> None:
    """Divides the time among the paths that are measured."""
    share_s = max(2, round(seconds / (4 if context.broker.compiles_hot_code else 20)))
    _native(context, "stream-warm-up", KIB, 0, share_s)
    _native(context, "stream-warm-up", 10, 0, share_s)
    _over_amqp(context, 1, 0, share_s)
    _over_amqp(context, 50, 0, share_s)

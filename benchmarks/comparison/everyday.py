"""Measures a cluster from its start to its rest: the start, loads from the generator, and the idle time after them."""
from __future__ import annotations

import re
import statistics
import time
from collections.abc import Sequence

from . import generator
from .amqp import AmqpError
from .brokers import PREFETCH
from .context import Context
from .processes import Failure, cpu_sample

BULK = "-x 1 -y 1 -s 1024 -c 200 -q 200"
STATUS_RUNS = 3


def start(context: Context) -> dict[str, float]:
    broker = context.broker
    return {"ready_s": broker.ready_s, "status_s": statistics.median(broker.time_status() for _ in range(STATUS_RUNS))}


def before_load(context: Context) -> dict[str, float]:
    time.sleep(context.window_s)
    return context.broker.resident()


def first_load(context: Context) -> dict[str, float]:
    return load(context, "first-load", BULK, 0, context.first_load_s)


def load(context: Context, name: str, arguments: str, warm_up_s: float, window_s: float) -> dict[str, float]:
    """Loads a new queue through the node that leads it."""
    broker, queue = context.broker, context.queue_prefix(name)
    try:
        _declare(context, queue, arguments)
        node = broker.leader_of_new(queue)
        return {**_generate(context, node, queue, arguments, warm_up_s, window_s), **broker.resident(), "node": node}
    finally:
        context.delete([queue], [])


def warm_up(context: Context, loads: Sequence[str], seconds: float) -> None:
    """Divides the time among the loads. A load that fails here is reported again by its workload, and does not stop the others."""
    if not context.broker.compiles_hot_code:
        seconds /= 5
    for number, arguments in enumerate(loads):
        queue = context.queue_prefix(f"warm-up-{number}")
        try:
            _declare(context, queue, arguments)
            _generate(context, 1, queue, arguments, 0, seconds / len(loads))
        except (Failure, AmqpError) as failure:
            print(f"  warm-up with {arguments}: {failure}", flush=True)
        finally:
            context.delete([queue], [])


def after_load(context: Context) -> dict[str, float]:
    """CPU time in the last quarter of the rest, and memory at its end. The cluster has one empty queue and no clients.

    The goal for memory is no ratio, so RabbitMQ rests only as long as the figure for its CPU time needs.
    """
    broker, queue = context.broker, context.queue_prefix("after-load")
    is_whole_rest = broker.name != "rabbitmq"
    window_s = context.rest_s / 4
    try:
        _declare(context, queue)
        time.sleep(context.rest_s - window_s if is_whole_rest else context.rest_s / 6)
        before = cpu_sample(broker.pids())
        time.sleep(window_s)
        after = cpu_sample(broker.pids())
        cpu = {"idle_ms_per_s": (after.broker_s - before.broker_s) / (after.at_s - before.at_s) * 1000}
        return {**cpu, **broker.resident()} if is_whole_rest else cpu
    finally:
        context.delete([queue], [])


def _declare(context: Context, queue: str, arguments: str = "") -> None:
    prefetch = re.search(r"-q (\d+)", arguments)
    context.broker.declare_queues([queue], 1, int(prefetch[1]) if prefetch else PREFETCH)


def _generate(context: Context, node: int, queue: str, arguments: str, warm_up_s: float, window_s: float) -> dict[str, float]:
    words = f"-P {context.broker.protocol} -p {context.broker.port(node)} -u {queue} -w {warm_up_s:g} -z {window_s:g} {arguments}".split()
    context.commands.append(" ".join(["load", *words]))
    counts, before, after = generator.run(context.generator, words, context.broker.pids())
    return generator.summarize(counts, before, after, has_consumer="-y 0" not in arguments)

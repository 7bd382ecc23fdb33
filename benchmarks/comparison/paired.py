"""All clusters stay up and take short turns, so that the drift of a shared machine meets them alike."""
from __future__ import annotations

import os
import time
from argparse import Namespace
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from . import celery_worker, generator, http_load, mqtt
from .brokers import CLASSIC, Broker
from .paired_works import (
    AFTER_LOAD,
    BACKLOG,
    CELERY,
    DRAIN_RATE,
    FAN_OUT,
    FILL_RATE,
    HTTP,
    IDLE_CPU,
    MQTT,
    PATTERNS,
    QUEUES,
    RATE,
    STREAM,
    TLS,
    WARM_UP,
    Work,
)
from .processes import CpuSample, Failure, cpu_sampler
from .summary import SUBJECT

Figures = dict[str, float]
# The figures of each cluster, by its name.
Round = dict[str, Figures]

ATTEMPTS = 3
IDLE_ROUNDS = 4
WARM_UP_PASSES = 2
SETTLED_CORES = 0.3
FILL_ROUNDS = 4
# A fill or a drain has failed if it is slower than this many messages a second.
SLOWEST_BACKLOG = 100
# A workload's own warm-up and the warm-up of a peer are this many times shorter than the common warm-up of Quorate.
SHORTER = 5
LONGEST_FILL_S = 60


def order(brokers: Sequence[Broker], number: int) -> Sequence[Broker]:
    """The turns of a round. Each order is followed by its reverse, which cancels a steady drift."""
    first = number // 2 % len(brokers)
    rotated = [*brokers[first:], *brokers[:first]]
    return rotated[::-1] if number % 2 else rotated


class Turns:
    """Measures running clusters."""

    def __init__(self, brokers: Sequence[Broker], program: Path, options: Namespace) -> None:
        self.brokers = brokers
        self.program = program
        self.options = options
        # The seconds for which Quorate has had load.
        self.loaded_s = 0.0
        self.crowded: set[Broker] = set()

    def warm_up(self) -> None:
        for number, work in enumerate(WARM_UP * WARM_UP_PASSES):
            with _declared(self.brokers, work):
                self._warm_up(order(self.brokers, number), work, self.options.broker_warm_up / WARM_UP_PASSES / len(WARM_UP))

    def _warm_up(self, brokers: Sequence[Broker], work: Work, seconds: float) -> None:
        for broker in brokers:
            self._load(broker, work, _leader(broker, work), 0, seconds if broker.compiles_hot_code else seconds / SHORTER)

    def measure(self, work: Work) -> dict[str, Any]:
        """Returns the rounds, the seconds of load that Quorate had before them, and the reason for each broker that is left out."""
        left_out = {broker.name: reason for broker in self.brokers if (reason := _why_left_out(broker, work))}
        brokers = [broker for broker in self.brokers if broker.name not in left_out]
        with _declared(brokers, work):
            for broker in brokers:
                self._prepare(broker, work)
            if work.warms_up_again:
                self._warm_up(brokers, work, self.options.broker_warm_up / SHORTER)
            loaded_s = round(self.loaded_s)
            if work.name == AFTER_LOAD:
                rounds = self._rest()
            else:
                rounds = self._backlog(work) if work.name == BACKLOG else self._rounds(brokers, work)
            for broker in self.brokers:
                broker.check_alive()
        return {"rounds": rounds, "loaded_s": loaded_s, "left_out": left_out}

    def _prepare(self, broker: Broker, work: Work) -> None:
        if work.fill:
            self._load(broker, replace(work, step="", arguments=work.fill), 1, 0, LONGEST_FILL_S)
        if work.is_crowded and broker not in self.crowded:
            http_load.import_queues(broker, self.options.queues)
            self.crowded.add(broker)

    def _rounds(self, brokers: Sequence[Broker], work: Work) -> list[Round]:
        count = work.rounds(vars(self.options))
        rounds = [{broker.name: self.turn(broker, work) for broker in order(brokers, number)} for number in range(count)]
        # A classic queue of RabbitMQ has no leader, and stays at its node.
        for broker in brokers if work.queue_type != CLASSIC else ():
            if work.has_one_leader() and not broker.moves_leaders and broker.leader_of(work.name) != _leader(broker, work):
                raise Failure(f"{broker.title}: the leader of {work.name} has changed")
        return rounds

    def turn(self, broker: Broker, work: Work) -> Figures:
        """A turn counts only if the queue had the same leader before and after it."""
        for attempt in range(ATTEMPTS):
            leader = _leader(broker, work)
            if leader != 1:
                # The warm-up has compiled the code of a leader mostly on node 1.
                _delete(broker, work)
                _declare(broker, work)
                leader = _leader(broker, work)
            self._settle()
            counted = self._load(broker, work, leader, self.options.warm_up, self.options.window * work.windows)
            if _leader(broker, work) == leader:
                figures = generator.summarize(*counted, has_consumer=True)
                return {**figures, "leader": leader, "repeated": attempt} if work.has_one_leader() else figures
        raise Failure(f"{broker.title}: the leader of {work.name} changed in {ATTEMPTS} turns in a row")

    def _load(self, broker: Broker, work: Work, leader: int, warm_up_s: float, window_s: float, more: str = "") -> tuple[Figures, CpuSample, CpuSample]:
        if work.kind == CELERY:
            counted = celery_worker.run(broker, work.queue_names(), warm_up_s, window_s)
        elif work.kind == HTTP:
            counted = http_load.run(broker, work.arguments, work.body, warm_up_s, window_s)
        else:
            counted = self._generate(broker, work, leader, warm_up_s, window_s, more)
        if broker.name == SUBJECT:
            self.loaded_s += counted[0]["seconds"] + (0 if work.runs_to_end() else warm_up_s)
        return counted

    def _generate(self, broker: Broker, work: Work, leader: int, warm_up_s: float, window_s: float, more: str) -> tuple[Figures, CpuSample, CpuSample]:
        ports = {MQTT: (MQTT, broker.mqtt_port), STREAM: (STREAM, broker.stream_port), TLS: (f"{broker.protocol} --tls", broker.tls_port)}
        protocol, port = ports.get(work.kind, (broker.protocol, broker.port))
        timing = f"-a -z {warm_up_s + window_s:g}" if work.runs_to_end() else f"-w {warm_up_s:g} -z {window_s:g}"
        words = [f"-p{port(node)}" for node in _client_nodes(broker, work, leader)] + (["--step", work.step] if work.step else [])
        words += f"-P {protocol} -u {work.name} -Q {work.queues} -y {work.consumers} -e -d {timing} {work.arguments} {more}".split()
        return generator.run(self.program, words, broker.pids())

    def _backlog(self, work: Work) -> list[Round]:
        """The queues are filled and drained in alternating parts, so that all rest for about as long. A consumer can take more than its part,
        because it acks all that it has received."""
        total = self.options.backlog
        parts = [count for number in range(FILL_ROUNDS) if (count := (total + number) // FILL_ROUNDS)]
        rounds: list[Round] = []
        for number, count in enumerate(parts):
            rounds.append({broker.name: self._move(broker, work, count, FILL_RATE)[0] for broker in order(self.brokers, number)})
        time.sleep(self.options.rest)
        for broker in self.brokers:
            rounds[-1][broker.name].update(broker.resident())
        left = dict.fromkeys(self.brokers, total)
        for number, figures in enumerate(rounds):
            if min(left.values()) < len(rounds) - number:
                break
            for broker in order(self.brokers, number):
                drained, count = self._move(broker, work, left[broker] // (len(rounds) - number), DRAIN_RATE)
                figures[broker.name][DRAIN_RATE] = drained[DRAIN_RATE]
                left[broker] -= count
        return rounds

    def _move(self, broker: Broker, work: Work, count: int, key: str) -> tuple[Figures, int]:
        """Publishes or consumes at least that many messages. Also returns how many they were."""
        counter, more = ("confirmed", f"-y 0 -C {count}") if key == FILL_RATE else ("received", f"-x 0 -D {count}")
        self._settle()
        counts, before, after = self._load(broker, work, _leader(broker, work), 0, 60 + count / SLOWEST_BACKLOG, more)
        if counts[counter] < count:
            raise Failure(f"{broker.title}: expected {count} {counter} messages, got {counts[counter]} in {counts['seconds']:.0f} s")
        figures = generator.summarize({**counts, "confirmed": counts[counter]}, before, after, has_consumer=False)
        return {key: figures[RATE], "other_cores": figures["other_cores"]}, int(counts[counter])

    def _settle(self) -> None:
        """Gives the writes and the compilers of the last turn up to half a second, since they would slow down another cluster."""
        os.sync()
        sample = cpu_sampler([pid for broker in self.brokers for pid in broker.pids()])
        for _ in range(10):
            before = sample()
            time.sleep(0.05)
            after = sample()
            if after.broker_s - before.broker_s < SETTLED_CORES * (after.at_s - before.at_s):
                return

    def _rest(self) -> list[Round]:
        """All clusters rest together. CPU time is that of the second half, and memory that of the end."""
        samplers = {broker.name: cpu_sampler(broker.pids()) for broker in self.brokers}
        time.sleep(self.options.rest / 2)
        rounds: list[Round] = []
        for _ in range(IDLE_ROUNDS):
            before = {name: sample() for name, sample in samplers.items()}
            time.sleep(self.options.rest / 2 / IDLE_ROUNDS)
            ends = ((name, before[name], sample()) for name, sample in samplers.items())
            rounds.append({name: {IDLE_CPU: (b.broker_s - a.broker_s) / (b.at_s - a.at_s) * 1000} for name, a, b in ends})
        for broker in self.brokers:
            rounds[-1][broker.name].update(broker.resident())
        return rounds


@contextmanager
def _declared(brokers: Sequence[Broker], work: Work) -> Iterator[None]:
    try:
        for broker in brokers:
            _declare(broker, work)
        yield
    finally:
        for broker in brokers:
            _delete(broker, work)


def _client_nodes(broker: Broker, work: Work, leader: int) -> Sequence[int]:
    """The worker that answers the calls of a step stays at the leader."""
    if work.queues > 1:
        return broker.numbers()
    if not work.is_elsewhere:
        return [leader]
    other = leader % broker.nodes + 1
    return [leader, other] if work.step else [other]


def _why_left_out(broker: Broker, work: Work) -> str:
    """Empty if the broker can take this load."""
    if work.kind == CELERY and broker.protocol != "amqp":
        return "NATS is left out of Celery's rows, because Celery cannot use it."
    if work in PATTERNS and broker.protocol != "amqp":
        return "NATS is left out of the patterns, because they are those of RabbitMQ's clients."
    return broker.lacks_streams if work.kind == STREAM else ""


def _leader(broker: Broker, work: Work) -> int:
    """The leaders of many queues may be anywhere."""
    return broker.leader_of_new(work.name) if work.has_one_leader() else 1


def _declare(broker: Broker, work: Work) -> None:
    """Of many queues, a third is declared at the node that the generator publishes to, and a third at the one that it consumes from.
    The generator itself makes the sessions of MQTT, and Celery declares its queues."""
    if work.kind == FAN_OUT:
        broker.declare_fan_out(work.name, work.queue_names())
    elif work.kind == STREAM:
        broker.declare_stream(work.name)
    elif work.kind != MQTT and work.queue_type:
        broker.declare_of_type(work.name, work.queue_type)
    elif work.kind == QUEUES:
        for node in broker.numbers():
            names = [name for number, name in enumerate(work.queue_names()) if (number + number // broker.nodes) % broker.nodes + 1 == node]
            broker.declare_queues(names, node)


def _delete(broker: Broker, work: Work) -> None:
    if work.kind == MQTT:
        for name in work.queue_names():
            mqtt.end_session(broker.mqtt_port(1), name)
    elif work.kind == CELERY:
        broker.delete(work.queue_names(), work.queue_names())
    else:
        broker.delete(work.queue_names(), [work.name] if work.kind == FAN_OUT or work.step else [])

"""The workloads of a paired run, with their goals."""
from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from .summary import BASELINE, NATS, NATS_FORCED

FIRST_MINUTE, AFTER_LOAD, BACKLOG = "first-minute", "after-load", "backlog"
RATE, FILL_RATE, DRAIN_RATE = "rate", "fill_rate", "drain_rate"
CPU, P50, P99, IDLE_CPU, RSS = "cpu_us_per_message", "confirm_p50_us", "confirm_p99_us", "idle_ms_per_s", "rss_mib"
MORE_IS_BETTER = (RATE, FILL_RATE, DRAIN_RATE)
# A goal with this name holds for the cluster of --before, if the name of its archive begins so.
RELEASE_0_3 = "quorate-0.3.0"

# What a load is published to.
QUEUES, FAN_OUT, MQTT, STREAM, CELERY = "queues", "fan-out", "mqtt", "stream", "celery"


@dataclass(frozen=True)
class Work:
    """`figures` are reported. `goals` has the least ratio for a figure and a peer. A light or coarse load needs several `windows` for a turn.

    Each of the `consumers` gets every message. A load that `warms_up_again` gets a warm-up of its own just before its rounds.
    """

    name: str
    title: str
    arguments: str
    figures: tuple[str, ...] = (RATE, CPU)
    goals: Mapping[tuple[str, str], float] = field(default_factory=dict)
    kind: str = QUEUES
    windows: int = 1
    queues: int = 1
    consumers: int = 1
    is_elsewhere: bool = False
    warms_up_again: bool = False

    def turn_s(self, options: Mapping[str, Any]) -> float:
        return options["warm_up"] + options["window"] * self.windows

    def rounds(self, options: Mapping[str, Any]) -> int:
        """A JVM compiles what it has run, so the first minute is that of a cluster's own turns."""
        return min(options["rounds"], max(1, int(60 / self.turn_s(options)))) if self.name == FIRST_MINUTE else options["rounds"]

    def describe(self, options: Mapping[str, Any]) -> str:
        return self.title.format(**options, load_s=round(self.rounds(options) * self.turn_s(options)))

    def queue_names(self) -> list[str]:
        """The names of the queues, of the stream, or of MQTT's sessions."""
        count = max(self.queues, self.consumers)
        return [self.name] if count == 1 else [f"{self.name}-{number}" for number in range(count)]

    def has_one_leader(self) -> bool:
        return len(self.queue_names()) == 1

    def runs_to_end(self) -> bool:
        """Whether a turn is measured from its first message to its last, because a broker can confirm this load in lumps of seconds."""
        return self.kind != QUEUES


LIGHT_GOALS = {(key, BASELINE): 1.25 for key in (CPU, P50, P99)}
# A publisher stays at most ten windows ahead (-A). Otherwise a broker that confirms faster than it delivers would spend its turn on a backlog.
BULK = Work("one-queue", "200 unconfirmed messages", "-c 200 -A 2000", goals={(RATE, BASELINE): 6.5})
ONE_BY_ONE = Work("one-by-one", "the publisher waits for each confirm", "-c 1", goals={(RATE, BASELINE): 2.5})
ELSEWHERE = Work("other-node", "one by one, at another node than the leader's", "-c 1", goals={(RATE, BASELINE): 1.8}, is_elsewhere=True)
APPLICATION = Work("application", "60 queues, 300 messages per second", "-r 300", (CPU, P50, P99), LIGHT_GOALS, windows=2, queues=60)
LARGE = Work("large", "messages of 64 KiB", "-s 65536 -c 50 -A 500", goals={(RATE, BASELINE): 1.5})

# In the order of a run. The goals of one-by-one and other-node are for the time just after the warm-up. The loads that write most come late, so
# that the disk is quiet for the others, and the backlog comes last, so that after-load does not count its memory.
WORKS = (
    Work(FIRST_MINUTE, "cold: 100 messages per second in the first {load_s} s", "-r 100", (CPU, P50, P99), {(P50, BASELINE): 1, (P99, BASELINE): 1},
         windows=2),
    ONE_BY_ONE,
    ELSEWHERE,
    BULK,
    APPLICATION,
    Work("trickle", "100 messages per second", "-r 100", (CPU, P50, P99), LIGHT_GOALS, windows=2),
    Work("fanout", "fan-out: each message goes to 100 queues", "-F -c 50 -A 100", kind=FAN_OUT, consumers=100, warms_up_again=True),
    Work("mqtt", "MQTT with QoS 1: each message goes to 100 persistent sessions", "-c 50 -A 100", kind=MQTT, consumers=100, warms_up_again=True),
    Work("stream", "a stream, by the stream protocol", "-c 10000 -A 100000", goals={(RATE, BASELINE): 0.9}, kind=STREAM, windows=2,
         warms_up_again=True),
    Work("celery", "short jobs of one Celery worker with 21 queues, which are classic ones in RabbitMQ", "", goals={(RATE, BASELINE): 1},
         kind=CELERY, windows=4, queues=21, warms_up_again=True),
    LARGE,
    Work("one-by-one-warm", "one by one, after the other loads", "-c 1", goals={(RATE, NATS_FORCED): 3, (RATE, NATS): 1.3}, warms_up_again=True),
    Work(AFTER_LOAD, "idle, {rest} s after load", "", (IDLE_CPU, RSS), {(IDLE_CPU, BASELINE): 0.5, (RSS, BASELINE): 0.6}),
    Work(BACKLOG, "a backlog of {backlog:,} messages, which rests for {rest} s", "-c 1000", (RSS, FILL_RATE, DRAIN_RATE), {(RSS, RELEASE_0_3): 2.7}),
)
# The same for every choice of workloads, because a compiler that has seen only one load makes better code than a server gets.
WARM_UP = (LARGE, BULK, replace(APPLICATION, arguments="-c 1", queues=9), ELSEWHERE, ONE_BY_ONE)


def named(name: str) -> Work:
    return next(work for work in WORKS if work.name == name)

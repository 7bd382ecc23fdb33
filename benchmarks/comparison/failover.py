"""Measures the time without confirms after the leader of a queue fails. The publisher is connected to another node."""
import signal
import time
from collections import deque

from . import amqp
from .processes import Failure

PERIOD_S = 0.002
UNCONFIRMED_LIMIT = 200
BODY = bytes(1024)
SETTLED_S = 3.0


def after_kill(context):
    return _measure(context, signal.SIGKILL)


def after_stop(context):
    return _measure(context, signal.SIGSTOP)


def _measure(context, number):
    broker, queue = context.broker, context.queue_prefix(f"failover-{int(number)}")
    with amqp.Connection(broker.port(1)) as connection:
        connection.declare_queue(queue, broker.queue_arguments())
    leader = broker.leader_of(queue)
    other = next(node for node in broker.numbers() if node != leader)
    try:
        with amqp.Connection(broker.port(other)) as connection:
            connection.confirm_select()
            return Publisher(connection, queue, context.window_s).run(lambda: broker.signal(leader, number))
    finally:
        if number == signal.SIGSTOP:
            broker.signal(leader, signal.SIGCONT)
        else:
            broker.restart(leader)
        broker.await_serving(120)
        context.delete([queue], [])


class Publisher:
    """Publishes 500 messages a second while fewer than 200 are unconfirmed, and records the time of the confirms."""

    def __init__(self, connection, queue, steady_s, after_fault_s=15):
        self.after_fault_s = after_fault_s
        self.connection = connection
        self.queue = queue
        self.steady_s = max(steady_s / 3, 2)
        self.published = 0
        self.confirmed = 0
        self.last_confirm = time.monotonic()
        self.waiting = deque()
        self.longest_wait_s = 0.0

    def run(self, fault):
        steady_gap_s = self._go_on(lambda now, began, _gap: now - began > self.steady_s, limit_s=60)
        confirmed_before = self.confirmed
        self.longest_wait_s = 0.0
        fault()
        gap_s = self._go_on(self._is_over, limit_s=90)
        return {
            "gap_ms": gap_s * 1000,
            "longest_confirm_ms": self.longest_wait_s * 1000,
            "steady_gap_ms": steady_gap_s * 1000,
            "confirmed_before": confirmed_before,
            "confirmed_after": self.confirmed - confirmed_before,
        }

    def _is_over(self, now, began, quiet_since):
        """Detection can take more than ten seconds. So a run ends only after a finished gap, or after a long time without one."""
        return now - began > self.after_fault_s and now - quiet_since > SETTLED_S

    def _go_on(self, is_over, limit_s):
        """Publishes until is_over(now, began, quiet_since). Returns the longest gap between two confirms in seconds. quiet_since is
        the end of the last gap of more than a quarter of a second."""
        began = now = quiet_since = time.monotonic()
        self.last_confirm = began
        next_publish = began
        longest = 0.0
        while not is_over(now, began, quiet_since):
            if now - began > limit_s:
                raise Failure(f"no confirms within {limit_s} s: {self.published - self.confirmed} are missing")
            if now >= next_publish and self.published - self.confirmed < UNCONFIRMED_LIMIT:
                self.connection.publish(self.queue, BODY)
                self.published += 1
                self.waiting.append((self.published, now))
                next_publish = max(next_publish + PERIOD_S, now - 10 * PERIOD_S)
            tag = self.connection.settled_tag(min(max(next_publish - now, 0), PERIOD_S) or PERIOD_S / 10)
            now = time.monotonic()
            if tag is not None:
                gap = now - self.last_confirm
                longest = max(longest, gap)
                if gap > 0.25:
                    quiet_since = now
                self._note(tag, now)
            elif now - self.last_confirm > 0.25:
                quiet_since = now
        return longest

    def _note(self, tag, now):
        self.last_confirm = now
        # The highest tag confirms all before it, so the gap does not depend on the order within a batch.
        while self.waiting and self.waiting[0][0] <= tag:
            _, sent_at = self.waiting.popleft()
            self.longest_wait_s = max(self.longest_wait_s, now - sent_at)
        self.confirmed = max(self.confirmed, tag)

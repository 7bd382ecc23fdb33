"""The parts in which messages pile up."""

import time

from applications import EXPORT_BYTES
from checks import LOG, MIB, require, wait_for
from cluster import FOUNDERS, VHOST
from life import Life
from manual import quote

# The default of disk.free-limit.
FREE_LIMIT_BYTES = 256 * MIB
# The first alarms end by themselves, when the nodes have purged their Raft logs.
BLOCKED_SECONDS = 20


def lose_consumer(life: Life) -> None:
    count = life.dice.randint(2048, 2200) * MIB // EXPORT_BYTES
    LOG.info("the consumer of exports is down until %d MiB wait", count * EXPORT_BYTES // MIB)
    life.applications.stop("exports-receiver")
    life.applications.publish("exports", count)
    life.alerts.await_alert("QuorateDiskFilling", 60)
    life.alerts.await_alert("fast:QuorateQueueWithoutConsumers", 120, vhost=VHOST, queue="exports")
    ready = life.cluster.count_ready("exports")
    life.findings.expect(ready >= count, f"{count} waiting exports", ready)
    troubled = [queue["name"] for queue in life.cluster.ask(quote("troubleshooting", "quorate queue list --filter problem:yes"))["queues"]]
    life.findings.expect(troubled == ["exports"], "exports as the only queue with a problem", troubled)
    life.applications.await_traffic()
    LOG.info("the consumer returns")
    life.applications.start("exports-receiver")


def fill_disks(life: Life) -> None:
    """The quota keeps a queue from filling a disk alone, so a file of another program takes most of it. One disk is full before the others."""
    first = life.cluster.server(life.dice.choice(FOUNDERS))
    for server in life.cluster.servers():
        server.disk.fill(FREE_LIMIT_BYTES + (400 if server.number == first.number else 900) * MIB)
    life.applications.stop("exports-receiver")
    begin = life.ledgers.next_number("exports")
    life.applications.start("exports-sender")
    life.alerts.await_alert("QuorateDiskFilling")
    life.alerts.await_alert("QuorateAlarm", instance=f"{first.address}:15692", reason="disk")
    await_blocked_publisher(life, begin)

    LOG.info("the publishers are blocked, and the operator follows 'A disk is full'")
    status = life.cluster.run(quote("troubleshooting", "quorate cluster status"))
    life.findings.expect("queue 'exports'" in status, "a status that names the queue exports", status)
    # The list ends with 4 if a full disk has left the shard of another queue without a leader.
    listed = life.cluster.ask(quote("troubleshooting", "quorate queue list --filter 'bytes>100000000'"), codes=(0, 4))
    large = [queue["name"] for queue in listed["queues"]]
    life.findings.expect(large == ["exports"], "exports as the only large queue", large)
    later = life.ledgers.next_number("exports")
    life.applications.start("exports-receiver")
    wait_for("that the blocked publisher goes on by itself", lambda: not life.ledgers.confirmed("exports", later) and "no confirm", 240)
    life.applications.stop("exports-sender")
    life.audit.expect_all("exports", "exports-receiver")
    life.cluster.await_health()  # The node that sits out has to return before it gets more room.
    for server in life.cluster.servers():
        server.disk.release()


def await_blocked_publisher(life: Life, begin: int) -> None:
    count, since = 0, time.monotonic()

    def find_progress() -> str | None:
        nonlocal count, since
        if (now := life.applications.count_confirmed("exports", begin)) > count:
            count, since = now, time.monotonic()
        return None if time.monotonic() - since >= BLOCKED_SECONDS else f"{count} confirms, and further ones"

    wait_for("a publisher that stays blocked", find_progress, 360)
    life.applications.require_running()
    problems = life.cluster.status()["named_problems"]
    require(len({problem["node"] for problem in problems if problem["kind"] == "low_disk"}) >= 2, "two full disks behind the blocked publisher", problems)

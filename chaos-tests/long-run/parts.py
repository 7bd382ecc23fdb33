"""The parts in their order, with the alerts of each."""

from collections.abc import Callable
from dataclasses import dataclass

import arrival
import backlogs
import failures
import growth
import inspections
import maintenance
import mistakes
from life import Life


@dataclass(frozen=True)
class Part:
    name: str
    play: Callable[[Life], None]
    summary: str
    expected: tuple[str, ...] = ()
    # Only fast copies can be tolerated: their times shrink, but the start of a node or the installation of a package does not.
    tolerated: tuple[str, ...] = ()


STARTING = ("fast:QuorateNodeNotReady", "fast:QuorateReplicaBehind")
NO_SPARE = "fast:QuorateNoSpareNode"
NO_CONSUMER = "fast:QuorateQueueWithoutConsumers"
FLOODED = ("fast:QuorateDiskFullSoon", "fast:QuorateOverloaded")

PARTS = [
    Part("install", arrival.install, "three servers get release 0.4.0, with TLS and the checklist"),
    Part("migration", arrival.migrate, "the applications move from RabbitMQ 3.13"),
    Part("upgrade", maintenance.upgrade, "a rolling upgrade to this release", tolerated=(*STARTING, NO_SPARE, "fast:QuorateOverloaded")),
    Part("restart", maintenance.restart, "a rolling restart with new settings", tolerated=(*STARTING, NO_SPARE)),
    Part("certificate", maintenance.renew_certificates, "a certificate is about to end, and all are renewed", ("QuorateCertificateEnds",)),
    Part("baseline", inspections.take_baseline, "the first backup, the doctor, and the early levels"),
    Part("backlog", backlogs.lose_consumer, "a consumer is down until more than 2 GiB wait", ("QuorateDiskFilling", NO_CONSUMER), FLOODED),
    Part("full-disk", backlogs.fill_disks, "the disks fill until the publishers are blocked", ("QuorateDiskFilling", "QuorateAlarm"),
         (*FLOODED, *STARTING, NO_SPARE, NO_CONSUMER)),
    Part("purge", mistakes.undo_purge, "a queue is purged, and restored from the trash", tolerated=(NO_CONSUMER,)),
    Part("backup", mistakes.restore_queue, "a queue is deleted for ever, and restored from a backup", tolerated=(NO_CONSUMER,)),
    Part("kill", failures.kill_node, "a node is killed", ("QuorateNodeUnreachable", NO_SPARE), STARTING),
    Part("dead-server", failures.lose_server, "a server dies with its disk, and is replaced", ("QuorateNodeUnreachable", NO_SPARE), STARTING),
    Part("levels", inspections.compare_levels, "the nodes are back at their early levels"),
    Part("growth", growth.grow_and_shrink, "the cluster grows to five nodes, and shrinks to three", tolerated=STARTING),
    Part("later-levels", inspections.compare_levels, "the same, before the power cut gives all nodes a new process"),
    Part("power-cut", failures.lose_power, "all servers lose their power", ("QuorateNoMetrics",), (*STARTING, NO_SPARE, NO_CONSUMER)),
    Part("end", inspections.take_stock, "the whole stream, the doctor, and the levels once more"),
]

"""The program benchmarks/backup: what a full backup, the next one and a restore take, beside a copy of the same bytes."""
import argparse
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from datetime import datetime
from pathlib import Path

from . import amqp, machine
from .perftest import BENCHMARKS
from .processes import Failure, run_program
from .quorate import Quorate

MB = 1_000_000
BODY_BYTES = 16_000
WINDOW = 250
# Each node declares one of each, so that all shards grow.
QUEUES = {f"{kind}-{node}": (node, kind) for node in (1, 2, 3) for kind in ("quorum", "stream")}
HEAP = "256m"
GOAL_MB = 200
GOAL_S = 15
GOAL_OF_CP = 0.5


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="benchmarks/backup",
        description="Fills queues and streams on three nodes, and times a full backup into a directory, a second one after further "
        f"messages, and a restore with {HEAP} of heap. It fails if the second backup takes {GOAL_MB} MB or {GOAL_S} s, or if the first "
        "or the restore has less than half the speed of cp with sync. All begin with a cold page cache. It needs five times the stored "
        "size on the disk.",
    )
    parser.add_argument("--stored", type=int, default=5000, metavar="MB", help="before the first backup; default 5000")
    parser.add_argument("--new", type=int, default=50, metavar="MB", help="before the second backup; default 50")
    parser.add_argument("--dist", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    machine.add_options(parser)
    return parser.parse_args(arguments)


def _publish(cluster: Quorate, megabytes: int) -> int:
    """Returns the number of messages for each queue."""
    count = megabytes * MB // BODY_BYTES // len(QUEUES)
    body = os.urandom(BODY_BYTES)
    for queue, (node, kind) in QUEUES.items():
        with amqp.Connection(cluster.port(node)) as connection:
            connection.declare_queue(queue, {"x-queue-type": kind})
            connection.publish_confirmed(queue, body, count, WINDOW)
    return count


def _back_up(cluster: Quorate, place: Path) -> tuple[float, float]:
    """Returns the megabytes that the nodes have sent, and the seconds of the whole command."""
    machine.evict(cluster.directory)
    began = time.monotonic()
    told = cluster.cli("cluster", "backup", str(place), "--output", "json", timeout_s=3600)
    seconds = time.monotonic() - began
    if not (summary := re.search(r"^\{.*\}", told, re.DOTALL | re.MULTILINE)):
        raise Failure(f"the backup has failed: {told[-400:]}")
    return json.loads(summary[0])["copied_bytes"] / MB, seconds


def _copy_s(source: Path, target: Path) -> float:
    """A backup is on the disk when its command ends, so the copy has to be too."""
    machine.evict(source)
    began = time.monotonic()
    subprocess.run(["cp", "-r", "--reflink=never", str(source), str(target)], check=True)
    subprocess.run(["sync", "--file-system", str(target)], check=True)
    seconds = time.monotonic() - began
    shutil.rmtree(target)
    return seconds


class Restored(Quorate):
    """One node that starts from a backup."""

    def __init__(self, original: Quorate, place: Path) -> None:
        super().__init__(original.directory.with_name("restored"), 1, original.port_offset, original.distribution, {"QUORATE_HEAP": HEAP})
        self.place = place

    def up(self) -> None:
        self.started = True
        self._launcher(
            "up", "--port-offset", str(self.port_offset), "--restore", str(self.place), "--timeout", "3600", *self._distribution(),
            timeout_s=3600,
        )

    def restore_s(self) -> float:
        """By the node's log, because the start of a node is no part of the copy."""
        log = (self.directory / "node-1" / "node.log").read_text(encoding="utf-8")
        times = re.findall(r"^(\d{4}-\d\d-\d\d.[\d:.]+).* (?:restoring the backup|restored \d+ groups)", log, re.MULTILINE)
        if len(times) != 2:
            raise Failure(f"expected the beginning and the end of the restore in the log, got {log[-400:]}")
        return (datetime.fromisoformat(times[1]) - datetime.fromisoformat(times[0])).total_seconds()


def _restore_s(cluster: Quorate, place: Path, messages: int) -> float:
    restored = Restored(cluster, place)
    try:
        restored.prepare()
        machine.evict(place)
        restored.up()
        with amqp.Connection(restored.port(1)) as connection:
            counts = {connection.message_count(queue) for queue in QUEUES}
        if counts != {messages}:
            raise Failure(f"expected {messages} messages in each restored queue, got {sorted(counts)}")
        return restored.restore_s()
    finally:
        restored.stop()


def _measure(cluster: Quorate, data: Path, options: argparse.Namespace) -> int:
    place = data / "backups"
    messages = _publish(cluster, options.stored)
    full_mb, full_s = _back_up(cluster, place)
    copy_s = _copy_s(place, data / "copy")
    print(f"cp with sync: {full_mb:.0f} MB in {copy_s:.1f} s")
    print(f"full backup: {full_s:.1f} s, {copy_s / full_s:.2f} times the speed of cp", flush=True)
    messages += _publish(cluster, options.new)
    next_mb, next_s = _back_up(cluster, place)
    print(f"backup after {options.new} MB: {next_mb:.0f} MB in {next_s:.1f} s", flush=True)
    cluster.check_alive()
    cluster.stop()
    restore_s = _restore_s(cluster, place, messages)
    restore_ratio = (full_mb + next_mb) / restore_s / (full_mb / copy_s)
    print(f"restore: {restore_s:.1f} s, {restore_ratio:.2f} times the speed of cp")
    goals = {
        "the second backup": next_mb < GOAL_MB and next_s < GOAL_S,
        "the full backup": copy_s / full_s >= GOAL_OF_CP,
        "the restore": restore_ratio >= GOAL_OF_CP,
    }
    if missed := [name for name, is_met in goals.items() if not is_met]:
        raise Failure(f"too slow: {', '.join(missed)}")
    return 0


def measure(options: argparse.Namespace) -> int:
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    data = Path(tempfile.mkdtemp(prefix="backup-", dir=BENCHMARKS / "target"))
    cluster = Quorate(data / "cluster", 3, options.port_offset, options.dist and options.dist.resolve())
    try:
        cluster.start()
        return _measure(cluster, data, options)
    except (OSError, amqp.AmqpError) as failure:
        raise Failure(f"a client has failed: {failure}") from failure
    finally:
        cluster.stop()
        shutil.rmtree(data, ignore_errors=True)


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    return run_program("backup", lambda: measure(options))

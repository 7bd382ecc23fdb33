"""The everyday figures beside their goals, as a Markdown table."""
from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .summary import SUBJECT, TITLES, Compared, Row, number

# Workload and figure, in the order of the tables.
ROWS = (
    ("one-by-one", "rate"),
    ("paced", "confirm_p50_us"),
    ("paced", "cpu_us_per_message"),
    ("trickle", "confirm_p99_us"),
    ("trickle", "cpu_us_per_message"),
    ("reconnecting", "rate"),
    ("one-queue", "rate"),
    ("one-queue", "cpu_us_per_message"),
    ("publish-only", "rate"),
    ("large", "rate"),
    ("first-load", "rate"),
    ("start", "ready_s"),
    ("start", "status_s"),
    ("after-load", "idle_ms_per_s"),
    ("before-load", "largest_rss_mib"),
    ("after-load", "largest_rss_mib"),
)
LOADS = {
    "one-by-one": "the publisher waits for each confirm",
    "paced": "1,000 messages per second",
    "trickle": "100 messages per second",
    "reconnecting": "a connection for each message",
    "one-queue": "200 unconfirmed messages",
    "publish-only": "no consumer",
    "large": "messages of 64 KiB",
    "first-load": "the first {first_load} s of load",
    "start": "start",
    "before-load": "idle after the start",
    "after-load": "idle, {rest} s after load",
    "eight-queues": "eight queues at full speed",
    "failover-kill": "the queue's leader is killed",
    "failover-stop": "the queue's leader is frozen",
}
FIGURES = {
    "rate": "messages per second",
    "fill_rate": "filled, messages per second",
    "drain_rate": "drained, messages per second",
    "cpu_us_per_message": "CPU time per message, µs",
    "confirm_p50_us": "confirm latency, median, µs",
    "confirm_p99_us": "confirm latency, 99th percentile, µs",
    "ready_s": "three nodes are ready, s",
    "status_s": "`quorate cluster status`, s",
    "idle_ms_per_s": "CPU time per second, ms",
    "largest_rss_mib": "resident memory of a node, MiB",
    "rss_mib": "resident memory of three nodes, MiB",
    "gap_ms": "longest pause of confirms, ms",
}


def select(results: Mapping[str, Any], compared: Sequence[Compared], wanted: Sequence[tuple[str, str]]) -> list[tuple[str, Row]]:
    """The wanted rows that were measured for Quorate, each with its first two cells."""
    measured = {(item.work.name, row.metric.key): row for item in compared for row in item.rows if SUBJECT in row.spreads}
    return [
        (f"{LOADS[work].format_map(results['options'])} | {FIGURES[key]}", measured[work, key]) for work, key in wanted if (work, key) in measured
    ]


def figure_cells(row: Row) -> str:
    """The medians of the other broker and of Quorate, and their ratio."""
    theirs = row.spreads[row.baseline].median if row.baseline else None
    ratio = "–" if row.ratio is None else f"{row.ratio:.2f}"
    return f"{number(theirs)} | {number(row.spreads[SUBJECT].median)} | {ratio}"


def render(results: Mapping[str, Any], compared: Sequence[Compared]) -> str:
    """Empty if the run has none of the figures."""
    lines = [
        f"| {names} | {TITLES.get(row.baseline, '–')} | {figure_cells(row)} | {row.verdict or '–'} | {row.spreads[SUBJECT].rounds} |\n"
        for names, row in select(results, compared, ROWS)
    ]
    head = "| Load | Figure | Compared with | Its figure | Quorate | Ratio | Goal | Rounds |\n|---|---|---|---:|---:|---:|---|---:|\n"
    return head + "".join(lines) if lines else ""

"""The program benchmarks/definitions-diff: how long quorate definitions diff takes, and how that grows with the queues."""
import argparse
import json
import shutil
import statistics
import tempfile
import time
from pathlib import Path

from . import machine
from .perftest import BENCHMARKS
from .processes import Failure, run_program
from .quorate import Quorate

GOAL_QUEUES = 10_000
GOAL_S = 5.0
# Ten times the queues may cost fifteen times as much.
GOAL_GROWTH = 1.5
TIMEOUT_S = 1_200

Figures = dict[str, float]


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="benchmarks/definitions-diff",
        description="For each size, starts three nodes and applies a file with that many queues, each with a binding. Then it times the "
        "whole command 'quorate definitions diff --prune' for three files. It fails if a diff of up to 10,000 queues takes more than 5 s, "
        "or if the time grows more than 1.5 times as fast as the queues.",
    )
    parser.add_argument("sizes", nargs="*", type=int, default=[10_000, 100_000], metavar="QUEUES", help="default: 10000 100000")
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="of each diff, of which the median counts; default 3")
    parser.add_argument("--heap", default="2g", metavar="SIZE", help="of each node; default 2g")
    parser.add_argument("--dist", type=Path, metavar="ARCHIVE", help="quorate-VERSION.tar.gz; default: of this checkout")
    machine.add_options(parser)
    options = parser.parse_args(arguments)
    if min(options.rounds, *options.sizes) < 1:
        parser.error("expected at least one queue and one round")
    options.sizes.sort()
    return options


def _write(path: Path, size: int, max_length: int) -> Path:
    names = [f"queue-{i}" for i in range(size)]
    definitions = {
        "vhosts": [{"name": "/"}],
        "exchanges": [{"vhost": "/", "name": "kept", "type": "direct"}],  # a file with nothing in a vhost cannot prune it
        "queues": [{"vhost": "/", "name": name, "type": "quorum", "arguments": {"x-max-length": max_length}} for name in names],
        "bindings": [{"vhost": "/", "source": "amq.direct", "destination": name, "routing_key": name} for name in names],
    }
    path.write_text(json.dumps(definitions))
    return path


def _time(cluster: Quorate, verb: str, file: Path, expected: str) -> float:
    began = time.monotonic()
    told = cluster.cli("definitions", verb, str(file), "--prune", timeout_s=TIMEOUT_S)
    elapsed_s = time.monotonic() - began
    if not told.endswith(expected + "\n"):
        raise Failure(f"quorate definitions {verb}: expected '{expected}' at the end, got {told[-400:]}")
    return elapsed_s


def _measure(cluster: Quorate, directory: Path, size: int, rounds: int) -> Figures:
    same = _write(directory / "same.json", size, 1_000)
    _time(cluster, "apply", same, f"Applied: {2 * size + 1:,} added, 0 changed, 0 removed.")
    summary = "0 to add, {:,} to change, {:,} to remove. Nothing has changed."
    diffs = {
        "no difference": (same, "The cluster has all that the file says."),
        "a lower limit for each queue": (_write(directory / "lower.json", size, 500), summary.format(size, 0)),
        "each queue removed": (_write(directory / "none.json", 0, 0), summary.format(0, 2 * size)),
    }
    figures = {name: statistics.median(_time(cluster, "diff", *diff) for _ in range(rounds)) for name, diff in diffs.items()}
    cluster.check_alive()
    return figures


def _run(size: int, options: argparse.Namespace) -> Figures:
    data = Path(tempfile.mkdtemp(prefix="definitions-diff-", dir=BENCHMARKS / "target"))
    cluster = Quorate(data / "cluster", 3, options.port_offset, options.dist and options.dist.resolve(), {"QUORATE_HEAP": options.heap})
    try:
        cluster.start()
        return _measure(cluster, data, size, options.rounds)
    finally:
        cluster.stop()
        shutil.rmtree(data, ignore_errors=True)


def measure(options: argparse.Namespace) -> int:
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    results = [_run(size, options) for size in options.sizes]
    ratios = {name: results[-1][name] / first for name, first in results[0].items()}
    print("| Diff, s | " + " | ".join(f"{size:,} queues" for size in options.sizes) + " | Ratio |")
    print("|---|" + "---:|" * (len(results) + 1))
    for name, ratio in ratios.items():
        print(f"| {name} | " + " | ".join(f"{figures[name]:.2f}" for figures in results) + f" | {ratio:.1f} |")
    if any(size <= GOAL_QUEUES and max(figures.values()) > GOAL_S for size, figures in zip(options.sizes, results)):
        raise Failure(f"a diff has taken more than {GOAL_S:.0f} s")
    if max(ratios.values()) > GOAL_GROWTH * options.sizes[-1] / options.sizes[0]:
        raise Failure(f"the time has grown more than {GOAL_GROWTH} times as fast as the queues")
    return 0


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    return run_program("definitions-diff", lambda: measure(options))

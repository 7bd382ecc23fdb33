"""The program benchmarks/start: measures the start and the first minute of load for several variants of Quorate in turn."""
import argparse
import json
import shlex
import shutil
import statistics
import tempfile
import time
from pathlib import Path

from . import machine, perftest
from .brokers import require_free
from .perftest import BENCHMARKS, PerfTest
from .processes import Failure, rss_bytes, run_program
from .quorate import Quorate

STATUS_RUNS = 5
LOAD = "-x 1 -y 1 -s 1024 -c 200 -q 200 -qq -u start -ad false -f persistent -i 1"
PARTS_S = ((0, 10), (10, 20), (20, 30), (30, 60), (60, 120), (120, 600))


def parse(arguments):
    parser = argparse.ArgumentParser(
        prog="benchmarks/start",
        description="Measures a start of three nodes, the command line's answer, and the rate of one queue from the first second on.",
        epilog="A variant is written as before a command: 'QUORATE_AOT_CACHE=off QUORATE_HEAP=2g'. A word without '=' in "
        "it is a quorate-VERSION.tar.gz to run. Without variants: the distribution of this checkout with and without its AOT cache.",
    )
    parser.add_argument("variants", nargs="*", metavar="VARIANT", help="variables and archive of one variant; '' for the defaults")
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="starts of each variant, in turn; default 3")
    parser.add_argument("--load", type=int, default=60, metavar="SECONDS", help="load after each start, 0 for none; default 60")
    machine.add_options(parser)
    return parser.parse_args(arguments)


class Variant:
    def __init__(self, text):
        self.name = text or "defaults"
        words = shlex.split(text)
        self.environment = dict(word.split("=", 1) for word in words if "=" in word)
        archives = [Path(word).resolve() for word in words if "=" not in word]
        if len(archives) > 1 or not all(archive.is_file() for archive in archives):
            raise Failure(f"{text}: expected variables and at most one archive, got {', '.join(map(str, archives))}")
        self.distribution = archives[0] if archives else None
        self.runs = []

    def measure(self, directory, options, perf_test, log):
        cluster = Quorate(directory, 3, options.port_offset, self.distribution, self.environment)
        require_free([cluster.port(node) for node in cluster.numbers()], cluster.title)
        cluster.prepare()
        try:
            began = time.monotonic()
            cluster.up()
            run = {"ready_s": time.monotonic() - began}
            run["status_s"] = statistics.median(cluster.time_status() for _ in range(STATUS_RUNS))
            if options.load:
                words = ["-H", cluster.uri(1), *LOAD.split(), "-z", options.load]
                run.update(_parts(perf_test.run(words, cluster.pids(), log, options.load + 60)))
            run["rss_mib"] = sum(rss_bytes(pid) for pid in cluster.pids()) / 2**20
        finally:
            cluster.stop()
        self.runs.append(run)
        print(f"  {self.name}: " + ", ".join(f"{key} {value:.2f}" for key, value in run.items()), flush=True)


def _parts(intervals):
    """Mean rates and broker CPU per message of the parts of the load."""
    figures = {}
    for start_s, end_s in PARTS_S:
        inside = [(a, b) for a, b in zip(intervals, intervals[1:]) if start_s <= a.time_s and b.time_s <= end_s + 1]
        messages = sum(b.rates.get("received", 0) * (b.time_s - a.time_s) for a, b in inside)
        if messages:
            seconds = sum(b.time_s - a.time_s for a, b in inside)
            broker_s = inside[-1][1].cpu.broker_s - inside[0][0].cpu.broker_s
            figures[f"rate_{start_s}s"] = messages / seconds
            figures[f"cpu_us_{start_s}s"] = broker_s / messages * 1e6
    return figures


def main(arguments):
    options = parse(arguments)
    return run_program("start", lambda: measure(options))


def measure(options):
    variants = [Variant(text) for text in options.variants or ["", "QUORATE_AOT_CACHE=off"]]
    java_home, java_version = perftest.find_java()
    if options.load:
        perftest.fetch()
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    state = machine.check_quiet(options.busy_ok)
    data = Path(tempfile.mkdtemp(prefix="start-", dir=BENCHMARKS / "target"))
    try:
        for number in range(1, options.rounds + 1):
            print(f"Round {number} of {options.rounds}, Java {java_version}", flush=True)
            for index, variant in enumerate(variants):
                directory = data / f"{number}-{index}"
                variant.measure(directory, options, PerfTest(java_home), data / f"load-{number}-{index}.log")
                shutil.rmtree(directory)
    finally:
        shutil.rmtree(data, ignore_errors=True)
    _show(variants)
    results = {"machine": machine.describe(BENCHMARKS), "state": state, "java": java_version,
               "variants": [{"name": variant.name, "runs": variant.runs} for variant in variants]}
    (BENCHMARKS / "target" / "start.json").write_text(json.dumps(results, indent=1) + "\n", encoding="utf-8")
    return 0


def _show(variants):
    """Prints medians, and their ratios to those of the first variant."""
    first = variants[0]
    for key in first.runs[0]:
        medians = [statistics.median(run.get(key, 0) for run in variant.runs) for variant in variants]
        cells = [f"{value:10.2f}" + (f" x{value / medians[0]:.2f}" if index and medians[0] else "      ")
                 for index, value in enumerate(medians)]
        print(f"{key:14}" + " ".join(cells))
    for index, variant in enumerate(variants):
        print(f"column {index + 1}: {variant.name}")

"""Compiles and runs the load generator of benchmarks/load."""
from __future__ import annotations

import json
import shutil
import signal
import subprocess
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path

from .perftest import BENCHMARKS
from .processes import CpuSample, Failure, cpu_sampler, spawn, stop

SOURCES = BENCHMARKS / "load"


def has_tls() -> bool:
    """Whether gcc finds the headers of OpenSSL, without which the generator is built without TLS."""
    return subprocess.run(["gcc", "-E", "-"], input=b"#include <openssl/ssl.h>\n", capture_output=True, check=False).returncode == 0


def build(directory: Path) -> Path:
    """Returns the program."""
    if not shutil.which("gcc"):
        raise Failure("the load generator needs gcc (apt-get install gcc libc6-dev)")
    program = directory / "load"
    command = ["gcc", "-O2", "-o", str(program), *map(str, sorted(SOURCES.glob("*.c")))]
    if has_tls():
        command.append("-lssl")
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise Failure(f"gcc could not compile the load generator:\n{result.stderr[-2000:]}")
    return program


class Load(AbstractContextManager):
    """A running generator. It has begun its window, or has failed, when the constructor returns."""

    def __init__(self, program: Path, arguments: Sequence[object], broker_pids: Sequence[int]) -> None:
        self._sample = cpu_sampler(broker_pids)
        self._samples: list[CpuSample] = []
        self._told = ""
        self.process = spawn([program, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True, errors="replace")
        self._read_up_to("begin\n")

    def __exit__(self, *_: object) -> None:
        stop(self.process, 5)
        self.process.stdout.close()

    def _read_up_to(self, last: str | None) -> None:
        for line in self.process.stdout:
            if line in ("begin\n", "end\n"):
                self._samples.append(self._sample())
            else:
                self._told += line
            if line == last:
                return

    def end_window(self) -> None:
        self.process.send_signal(signal.SIGINT)

    def result(self) -> tuple[dict[str, float], CpuSample, CpuSample]:
        """Waits for the end. Returns what the generator has counted, and the CPU time at the start and at the end of its window."""
        self._read_up_to(None)
        status = self.process.wait()
        if status == -signal.SIGALRM:
            raise Failure("load: the broker stopped answering")
        if status != 0:
            raise Failure(self._told.strip() or f"load: ended with status {status}")
        return json.loads(self._told), self._samples[0], self._samples[1]


def run(program: Path, arguments: Sequence[object], broker_pids: Sequence[int]) -> tuple[dict[str, float], CpuSample, CpuSample]:
    with Load(program, arguments, broker_pids) as load:
        return load.result()


def summarize(counts: dict[str, float], start: CpuSample, end: CpuSample, has_consumer: bool) -> dict[str, float]:
    """A message counts when it is confirmed and received, so a broker gains nothing from a growing backlog."""
    messages = min(counts["confirmed"], counts["received"]) if has_consumer else counts["confirmed"]
    if messages <= 0:
        raise Failure("no messages in the measured window")
    seconds, broker_s = counts["seconds"], end.broker_s - start.broker_s
    return {
        **counts,
        "rate": messages / seconds,
        "cpu_us_per_message": broker_s / messages * 1e6,
        "broker_cores": broker_s / seconds,
        "client_cores": counts["client_s"] / seconds,
        "other_cores": max(0.0, (end.machine_s - start.machine_s - broker_s - counts["client_s"]) / seconds),
    }

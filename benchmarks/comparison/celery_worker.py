"""Measures how fast one real Celery worker does the short jobs that wait in its queues."""
from __future__ import annotations

import os
import subprocess
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

from .brokers import Broker
from .perftest import BENCHMARKS
from .processes import CpuSample, Failure, cpu_sampler, spawn, stop

# Another Python that comes first in the path does not see Debian's packages.
PYTHON = "/usr/bin/python3"
APPLICATION = BENCHMARKS / "celery-worker"
# A turn has this many jobs for each second that it should last.
JOBS_PER_S = 1000
STALL_S = 60


def require() -> None:
    if not os.access(PYTHON, os.X_OK) or subprocess.run([PYTHON, "-c", "import celery"], capture_output=True, check=False).returncode != 0:
        raise Failure("the workload celery needs Celery (apt-get install python3-celery)")


def run(broker: Broker, queues: Sequence[str], warm_up_s: float, window_s: float) -> tuple[dict[str, float], CpuSample, CpuSample]:
    """Returns what generator.run does. The jobs are sent before the worker starts, so that their sender takes no CPU time from it."""
    per_queue = max(1, round((warm_up_s + window_s) * JOBS_PER_S / len(queues)))
    total = per_queue * len(queues)
    with tempfile.TemporaryDirectory() as directory:
        counter, log = Path(directory, "counter"), Path(directory, "log")
        counter.touch()
        with log.open("w") as output:

            def start(*arguments: object) -> subprocess.Popen[bytes]:
                environment = {**os.environ, "BROKER": broker.uri(1), "COUNTER": str(counter)}
                return spawn([PYTHON, "-B", *arguments], cwd=APPLICATION, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

            if start("jobs.py", per_queue, *queues).wait() != 0:
                raise Failure(f"{broker.title}: Celery could not send its jobs:\n{log.read_text()[-2000:]}")
            worker = start("-m", "celery", "-q", "-A", "jobs", "worker", f"--queues={','.join(queues)}")
            try:
                return _measure(broker, worker, counter, max(1, int(total * warm_up_s / (warm_up_s + window_s))), total)
            except Failure as failure:
                raise Failure(f"{broker.title}: {failure}\n{log.read_text()[-2000:]}") from failure
            finally:
                stop(worker)


def _measure(broker: Broker, worker: subprocess.Popen[bytes], counter: Path, skipped: int, total: int) -> tuple[dict[str, float], CpuSample, CpuSample]:
    _await_jobs(worker, counter, 1)  # by then the worker has its processes
    of_broker, of_worker = cpu_sampler(broker.pids()), cpu_sampler([worker.pid])
    first = _await_jobs(worker, counter, skipped)
    before, worker_before = of_broker(), of_worker()
    jobs = _await_jobs(worker, counter, total) - first
    after, worker_after = of_broker(), of_worker()
    counts = {"confirmed": jobs, "received": jobs, "seconds": after.at_s - before.at_s, "client_s": worker_after.broker_s - worker_before.broker_s}
    return counts, before, after


def _await_jobs(worker: subprocess.Popen[bytes], counter: Path, count: int) -> int:
    """Returns how many jobs have finished, which is at least that count."""
    last, deadline = 0, time.monotonic() + STALL_S
    while (done := counter.stat().st_size) < count:
        if done > last:
            last, deadline = done, time.monotonic() + STALL_S
        elif worker.poll() is not None or time.monotonic() > deadline:
            raise Failure(f"expected {count} finished jobs of Celery, got {done}")
        time.sleep(0.01)
    return done

"""One worker is full of long jobs, and another one does all short jobs of 21 queues: python3 tenants.py BUSY_URL IDLE_URL CLIENT_URL.

Celery has its default settings, with which a worker's queues share one prefetch count. Prints how many short jobs have finished.
"""
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from celery import Celery

QUEUES = [f"celery-tenant-{number}" for number in range(21)]
SHORT_JOBS = 200
PROCESSES = 2
LIMIT_S = 60
BUSY, IDLE = "busy@localhost", "idle@localhost"

app = Celery("tenants", broker=os.environ.get("BROKER") or sys.argv[3])


@app.task(name="long")
def long_job() -> None:
    time.sleep(3600)


@app.task(name="short")
def short_job(path: str) -> None:
    Path(path).touch()


def start_worker(name: str, url: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        [sys.executable, "-B", "-m", "celery", "-q", "-A", "tenants", "worker", f"--concurrency={PROCESSES}", f"--hostname={name}",
         f"--queues={','.join(QUEUES)}"],
        cwd=Path(__file__).parent, env={**os.environ, "BROKER": url}, stdout=sys.stderr, start_new_session=True)


def is_met_in_time(condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + LIMIT_S
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True


def await_consumers(count: int) -> None:
    with app.connection() as connection:
        channel = connection.channel()
        if not is_met_in_time(lambda: all(app.amqp.queues[name](channel).queue_declare().consumer_count == count for name in QUEUES)):
            sys.exit(f"failed: expected {count} consumers of each queue")


def fill_busy_worker() -> None:
    """A job is acked when it begins, so the worker takes one for each process besides its prefetch count."""
    prefetch = PROCESSES * app.conf.worker_prefetch_multiplier
    for _ in range(PROCESSES + prefetch):
        long_job.apply_async(queue=QUEUES[0])
    worker = app.control.inspect([BUSY])
    if not is_met_in_time(lambda: [len((jobs or {}).get(BUSY, ())) for jobs in (worker.active(), worker.reserved())] == [PROCESSES, prefetch]):
        sys.exit("failed: the first worker has not taken all long jobs")


def count_short_jobs(directory: str) -> int:
    for number in range(SHORT_JOBS):
        short_job.apply_async([f"{directory}/{number}"], queue=QUEUES[1 + number % (len(QUEUES) - 1)])
    is_met_in_time(lambda: len(os.listdir(directory)) == SHORT_JOBS)
    return len(os.listdir(directory))


def main() -> None:
    workers = [start_worker(BUSY, sys.argv[1])]
    try:
        await_consumers(1)
        fill_busy_worker()
        workers.append(start_worker(IDLE, sys.argv[2]))
        await_consumers(2)
        with tempfile.TemporaryDirectory() as directory:
            print(f"{count_short_jobs(directory)} of {SHORT_JOBS} short jobs have finished")
    finally:
        for worker in workers:
            os.killpg(worker.pid, signal.SIGKILL)


if __name__ == "__main__":
    main()

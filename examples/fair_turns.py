"""Fair turns: one customer sends hundreds of jobs to Celery, and twenty others send one each. They wait long without a policy, and hardly with it.

usage: fair_turns.py [URL of a node] [URL of its HTTP API] [file for a picture.svg]
"""
import base64
import json
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import NamedTuple

from celery import Celery

LARGE_JOBS, SMALL_CUSTOMERS, PROCESSES = 400, 20, 4
JOB_S, SMALL_EVERY_S, LIMIT_S = 0.05, 0.15, 120
POLICY = {"pattern": "^documents-fair$", "definition": {"tenant-key": "header:customer"}}

app = Celery("fair_turns")
# Nothing overtakes the jobs that a worker already has, so it takes one for each process, and acks it when it is done.
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1, broker_transport_options={"confirm_publish": True})


class Job(NamedTuple):
    customer: str
    sent: float
    began: float


@app.task(name="convert")
def convert(customer: str, sent: float, log: str) -> None:
    with open(log, "a", encoding="utf-8") as file:
        file.write(json.dumps([customer, sent, time.time()]) + "\n")
    time.sleep(JOB_S)


def send(queue: str, customer: str, log: Path) -> None:
    convert.apply_async([customer, time.time(), str(log)], queue=queue, headers={"customer": customer})


def await_jobs(log: Path, count: int) -> list[Job]:
    deadline = time.monotonic() + LIMIT_S
    while len(lines := log.read_text(encoding="utf-8").splitlines()) < count:
        if time.monotonic() > deadline:
            sys.exit(f"expected {count} jobs to begin, got {len(lines)}")
        time.sleep(0.02)
    return sorted((Job(*json.loads(line)) for line in lines), key=lambda job: job.began)


def run(url: str, queue: str) -> list[Job]:
    """Returns the jobs in the order in which they began."""
    with tempfile.NamedTemporaryFile() as file, app.connection() as connection:
        log = Path(file.name)
        for _ in range(LARGE_JOBS):
            send(queue, "large", log)
        worker = subprocess.Popen(
            [sys.executable, "-B", "-m", "celery", "-q", "-b", url, "-A", "fair_turns", "worker", f"--concurrency={PROCESSES}", f"--queues={queue}",
             "--without-mingle", "--without-gossip"],
            cwd=Path(__file__).parent, stdout=sys.stderr, start_new_session=True)
        try:
            await_jobs(log, 1)
            for number in range(SMALL_CUSTOMERS):
                time.sleep(SMALL_EVERY_S)
                send(queue, f"small {number}", log)
            return await_jobs(log, LARGE_JOBS + SMALL_CUSTOMERS)
        finally:
            os.killpg(worker.pid, signal.SIGKILL)
            connection.channel().queue_delete(queue)


def set_policy(api: str) -> None:
    """The same as: quorate policy set documents '^documents-fair$' tenant-key=header:customer"""
    headers = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode(), "Content-Type": "application/json"}
    urllib.request.urlopen(urllib.request.Request(f"{api}/api/policies/%2F/documents", json.dumps(POLICY).encode(), headers, method="PUT")).close()


def small(jobs: list[Job]) -> list[Job]:
    return [job for job in jobs if job.customer != "large"]


def median_wait(jobs: list[Job]) -> str:
    return f"{statistics.median(job.began - job.sent for job in small(jobs)):.2f} s"


def describe(jobs: list[Job]) -> str:
    passed = statistics.median_low(sum(job.sent < other.began < job.began for other in jobs) for job in small(jobs))
    return f"a small customer waits for {median_wait(jobs)} and {passed} other jobs; the first one has place {jobs.index(small(jobs)[0]) + 1} of {len(jobs)}"


def draw(runs: dict[str, list[Job]]) -> str:
    """Each run has a bar for the work on the large customer's jobs, and a line for each small customer's wait."""
    left, width, run_height = 130, 570, 150
    seconds = int(max(jobs[-1].began - jobs[0].began for jobs in runs.values())) + 1
    bottom = run_height * len(runs)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="720" height="{bottom + 30}" viewBox="0 0 720 {bottom + 30}" role="img">',
        "<title>How long small customers wait behind a large one, without and with fair turns</title>",
        "<style>text { font: 13px system-ui, sans-serif; fill: #1b1f24; }</style>",
        f'<rect width="720" height="{bottom + 30}" fill="#fff"/>',
    ]

    def bar(since_s: float, until_s: float, y: int, height: int, color: str) -> str:
        length = max(2, (until_s - since_s) / seconds * width)
        return f'<rect x="{left + since_s / seconds * width:.1f}" y="{y}" width="{length:.1f}" height="{height}" fill="{color}"/>'

    for top, (title, jobs) in zip(range(0, bottom, run_height), runs.items()):
        start, last = jobs[0].began, max(job.began for job in jobs if job.customer == "large")
        parts.append(f'<text x="10" y="{top + 20}" style="font-weight: 600">{title}: a small customer waits for {median_wait(jobs)}</text>')
        parts.append(f'<text x="10" y="{top + 43}">{LARGE_JOBS} jobs of one</text>' + bar(0, last + JOB_S - start, top + 32, 14, "#b6bdc6"))
        parts.append(f'<text x="10" y="{top + 98}">waits of {SMALL_CUSTOMERS} others</text>')
        parts += [bar(job.sent - start, job.began - start, top + 54 + 4 * row, 3, "#1457b8") for row, job in enumerate(sorted(small(jobs), key=lambda job: job.sent))]
    parts.append(f'<path d="M{left},{bottom}h{width}" stroke="#7d8590"/>')
    for second in range(seconds + 1):
        x = left + second * width // seconds
        parts.append(f'<path d="M{x},{bottom}v5" stroke="#7d8590"/><text x="{x}" y="{bottom + 20}" text-anchor="middle">{second} s</text>')
    return "\n  ".join(parts) + "\n</svg>\n"


def main(url: str = "amqp://guest:guest@127.0.0.1:5672//", api: str = "http://127.0.0.1:15672", picture: str = "") -> None:
    app.conf.broker_url = url
    set_policy(api)
    runs = {"Without the policy": run(url, "documents"), "With the policy": run(url, "documents-fair")}
    for title, jobs in runs.items():
        print(f"{title}, {describe(jobs)}.")
    if picture:
        Path(picture).write_text(draw(runs), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])

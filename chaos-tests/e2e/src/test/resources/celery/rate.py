"""Two workers at two nodes share the rate of their queue: python3 rate.py URL URL. Prints "ok" at the end."""
import os
import subprocess
import sys
import time

from celery import Celery
from kombu import Queue

QUEUE = "celery-rate"
RATE = 20
TASKS = 62
LIMIT_S = 60

app = Celery("rate", broker=os.environ.get("BROKER") or sys.argv[1], backend="rpc://")
app.conf.update(task_default_queue=QUEUE, task_queues=[Queue(QUEUE, queue_arguments={"x-max-delivery-rate": RATE})])


@app.task(bind=True, name="who")
def who(self):
    return self.request.hostname


def start_worker(number, url):
    return subprocess.Popen(
        [sys.executable, "-m", "celery", "-q", "-A", "rate", "worker", "--pool=solo", "--without-mingle", "--without-gossip",
         f"--hostname=rate{number}@localhost"],
        cwd=os.path.dirname(os.path.abspath(__file__)), env={**os.environ, "BROKER": url}, stdout=sys.stderr)


def await_consumers(count):
    deadline = time.monotonic() + LIMIT_S
    with app.connection() as connection:
        queue = app.amqp.queues[QUEUE](connection.channel())
        while queue.queue_declare().consumer_count < count:
            if time.monotonic() > deadline:
                sys.exit("failed: the workers did not start")
            time.sleep(0.1)


def main():
    workers = [start_worker(number, url) for number, url in enumerate(sys.argv[1:3])]
    try:
        await_consumers(len(workers))
        started = time.monotonic()
        names = [result.get(timeout=LIMIT_S) for result in [who.delay() for _ in range(TASKS)]]
        seconds = time.monotonic() - started
        if len(set(names)) != len(workers):
            sys.exit(f"failed: only {set(names)} had tasks")
        # two tasks can pass at once; a slow machine only takes longer
        if seconds < (TASKS - 2) / RATE:
            sys.exit(f"failed: {TASKS} tasks in {seconds:.2f} s")
        print(f"{TASKS} tasks in {seconds:.2f} s, {names.count(names[0])} of them by one worker, ok")
    finally:
        for worker in workers:
            worker.kill()


if __name__ == "__main__":
    main()

"""A Celery application with default settings. As a program it sends jobs: python3 jobs.py JOBS_PER_QUEUE QUEUE...

The variable BROKER has the address of the broker. Each job appends one byte to the file that the variable COUNTER names.
"""
import functools
import os
import sys
import time

from celery import Celery

LIMIT_S = 60

app = Celery("jobs", broker=os.environ["BROKER"])


@functools.cache
def counter() -> int:
    return os.open(os.environ["COUNTER"], os.O_WRONLY | os.O_APPEND)


@app.task(name="short")
def short_job() -> None:
    os.write(counter(), b".")


def send(count: int, queues: list[str]) -> None:
    """Returns when the queues have all jobs. Celery asks for no confirms."""
    for _ in range(count):
        for queue in queues:
            short_job.apply_async(queue=queue)
    deadline = time.monotonic() + LIMIT_S
    with app.connection() as connection:
        channel = connection.channel()
        for queue in queues:
            while (found := channel.queue_declare(queue, passive=True).message_count) != count:
                if time.monotonic() > deadline:
                    sys.exit(f"expected {count} jobs in {queue}, got {found}")
                time.sleep(0.05)


if __name__ == "__main__":
    send(int(sys.argv[1]), sys.argv[2:])

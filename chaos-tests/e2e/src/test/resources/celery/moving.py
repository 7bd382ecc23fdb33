"""Moves two workers and two clients under load: python3 moving.py workers-first|clients-first OLD_URL NEW_URL.

Prints a line when they work and another when they have moved, and after each waits for a line of input. The last line counts the results.
"""

import itertools
import os
import signal
import subprocess
import sys
import threading
import time

from celery import Celery, exceptions

order, old, new = sys.argv[1:4]

BATCH = 30
LIMIT_S = 60


class Worker:
    numbers = itertools.count()

    def __init__(self):
        self.start(old)

    def start(self, url):
        self.is_ready = False
        self.process = subprocess.Popen(
            [sys.executable, "-B", "-m", "celery", "-A", "tasks", "worker", "--loglevel=INFO", "--concurrency=2", f"--hostname=w{next(self.numbers)}@localhost"],
            cwd=os.path.dirname(os.path.abspath(__file__)), env={**os.environ, "BROKERS": url, "QUEUE": "tasks"},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True)
        threading.Thread(target=self.copy_log, args=(self.process, url), daemon=True).start()

    def copy_log(self, process, url):
        for line in process.stdout:
            if line.endswith("@localhost ready.\n"):
                self.is_ready = True
            sys.stderr.write(f"{name_of(url)}: {line}")

    def move(self):
        """A warm shutdown gives the tasks with a countdown back to the old broker."""
        self.process.terminate()
        wait_until("a worker has ended", lambda: self.process.poll() is not None)
        self.start(new)


class Client(threading.Thread):
    """Sends batches and collects their results. A short-lived client has a new reply queue for each batch, as a script has."""

    def __init__(self, is_short_lived):
        super().__init__(daemon=True)
        self.is_short_lived, self.url, self.batches, self.failure = is_short_lived, old, 0, None
        self.start()

    def move(self):
        self.url = new

    def run(self):
        # The name of the reply queue depends on the address of its application, which must not be used again.
        applications = []
        while url := self.url:
            app = Celery(broker=url, backend="rpc://", set_as_current=False)
            app.conf.update(task_default_queue="tasks", broker_transport_options={"confirm_publish": True})
            applications.append(app)
            try:
                with app.connection_for_write() as connection:
                    self.run_batch(app, connection)
                    while url == self.url and not self.is_short_lived:
                        self.run_batch(app, connection)
                app.backend.result_consumer.stop()
            except Exception as e:
                self.failure = f"a {'short' if self.is_short_lived else 'long'}-lived client of the {name_of(url)}: {e!r}"
                raise

    def run_batch(self, app, connection):
        expected = []
        for i in range(BATCH):
            if i % 5 == 4:
                expected.append((app.send_task("tasks.succeeds_when_tried_again", (i % 2,), connection=connection), 1))
            else:
                expected.append((app.send_task("tasks.square", (i,), countdown=1 if i % 5 == 3 else None, connection=connection), i * i))
            time.sleep(0.01)
        for result, value in expected:
            try:
                # For a result that has arrived with an earlier one, get() alone would wait a second for another message.
                app.backend.add_pending_result(result)
                got = result.get(timeout=LIMIT_S)
            except exceptions.TimeoutError as e:
                got = e
            if got != value:
                raise AssertionError(f"task {result.id} with the reply queue {app.backend.oid}: expected {value}, got {got!r}")
        self.batches += 1


def name_of(url):
    return "old broker" if url == old else "new broker"


def say(text):
    print(f"Celery, {order}, {text}", flush=True)


def wait_until(what, condition):
    deadline = time.monotonic() + 2 * LIMIT_S
    while True:
        is_met = condition()
        failures = [client.failure for client in clients if client.failure]
        if failures or time.monotonic() > deadline:
            say(f"failed before {what}: {failures or 'no progress'}")
            sys.exit(1)
        if is_met:
            return
        time.sleep(0.1)


def work_a_while():
    """Until each client has begun and completed a batch with everybody in the present place."""
    wait_until("the workers are ready", lambda: all(worker.is_ready for worker in workers))
    goals = [client.batches + 2 for client in clients]
    wait_until("each client has its results", lambda: all(client.batches >= goal for client, goal in zip(clients, goals)))


# The workers have their own sessions, so only the last lines of this program end them.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
workers = [Worker(), Worker()]
clients = [Client(is_short_lived=True), Client(is_short_lived=False)]
try:
    work_a_while()
    say("works")
    input()
    for mover in {"workers-first": workers + clients, "clients-first": clients + workers}[order]:
        mover.move()
        work_a_while()
    say("has moved")
    input()
    work_a_while()
    for each in clients:
        each.url = None
    wait_until("the clients have ended", lambda: not any(client.is_alive() for client in clients))
    say(f"has all {BATCH * sum(client.batches for client in clients)} results")
finally:
    for each in workers:
        if each.process.poll() is None:
            os.killpg(each.process.pid, signal.SIGKILL)

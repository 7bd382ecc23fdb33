"""Usage: load.py URL. Publishes and consumes until SIGTERM, and fails if a message was lost or a client had to wait."""

import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pika
from pika.adapters.blocking_connection import BlockingChannel

CLIENTS = 6
LONGEST_WAIT_S = 3
PAUSE_S = 0.1
# So many messages stay in each queue, so that every change of the cluster has some to lose.
BACKLOG = 200


class Client:
    """One connection with a queue of its own."""

    def __init__(self, url: str, queue: str) -> None:
        self.parameters = pika.URLParameters(url)
        self.queue = queue
        self.confirmed = 0
        self.missing: set[int] = set()
        self.connections = 0
        self.longest_wait_s = 0.0
        self.longest_connect_s = 0.0

    def connect(self) -> BlockingChannel:
        began = time.monotonic()
        while time.monotonic() - began < 60:
            try:
                channel = pika.BlockingConnection(self.parameters).channel()
                channel.confirm_delivery()
            except pika.exceptions.AMQPConnectionError:
                time.sleep(PAUSE_S)
                continue
            self.connections += 1
            self.longest_connect_s = max(self.longest_connect_s, time.monotonic() - began)
            return channel
        raise TimeoutError("no connection within a minute")

    def take(self, channel: BlockingChannel) -> bool:
        method, _, body = channel.basic_get(self.queue)
        if method:
            self.missing.discard(int(body))
            channel.basic_ack(method.delivery_tag)
        return method is not None

    def exchange(self, channel: BlockingChannel) -> None:
        channel.basic_publish("", self.queue, str(self.confirmed), pika.BasicProperties(delivery_mode=2))
        self.missing.add(self.confirmed)
        self.confirmed += 1
        if len(self.missing) > BACKLOG:
            self.take(channel)

    def fill(self) -> BlockingChannel:
        channel = self.connect()
        channel.queue_declare(self.queue, durable=True)
        channel.queue_purge(self.queue)
        while self.confirmed < BACKLOG:
            self.exchange(channel)
        return channel

    def run(self, channel: BlockingChannel, stop: threading.Event) -> None:
        waited_s = 0.0
        while not stop.wait(PAUSE_S):
            began = time.monotonic()
            try:
                self.exchange(channel)
            except pika.exceptions.AMQPError as error:
                waited_s += time.monotonic() - began + PAUSE_S
                print(time.strftime("%T"), self.queue, "reconnects:", repr(error))
                channel = self.connect()
                continue
            waited_s += time.monotonic() - began
            if waited_s > 1:
                print(time.strftime("%T"), self.queue, f"has waited {waited_s:.1f} s")
            self.longest_wait_s = max(self.longest_wait_s, waited_s)
            waited_s = 0.0
        self.longest_wait_s = max(self.longest_wait_s, waited_s)
        while self.take(channel):
            pass


def main() -> int:
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    clients = [Client(sys.argv[1], f"orders-{number}") for number in range(CLIENTS)]
    with ThreadPoolExecutor(CLIENTS) as threads:
        channels = list(threads.map(Client.fill, clients))
        print("Running")
        list(threads.map(lambda client, channel: client.run(channel, stop), clients, channels))
    for one in clients:
        print(
            f"{one.queue}: {one.confirmed} confirmed, {len(one.missing)} lost, {one.connections} connections,",
            f"longest wait {one.longest_wait_s:.2f} s, longest connect {one.longest_connect_s:.2f} s",
        )
    failed = any(one.missing or one.confirmed <= BACKLOG or one.longest_wait_s > LONGEST_WAIT_S for one in clients)
    print("Failed" if failed else "Passed")
    return failed


if __name__ == "__main__":
    sys.exit(main())

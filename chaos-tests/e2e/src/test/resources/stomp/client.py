"""stomp.py while its node is killed: client.py FILE VERSION HOST:PORT...

Makes FILE when 50 of 200 messages are confirmed, and prints "ok" when all have arrived.
"""

import pathlib
import sys
import threading
import time

import stomp

COUNT = 200


class Client(stomp.ConnectionListener):
    def __init__(self, version: str, address: str) -> None:
        host, port = address.rsplit(":", 1)
        kind = {"1.0": stomp.Connection10, "1.1": stomp.Connection11, "1.2": stomp.Connection12}[version]
        options = {} if version == "1.0" else {"vhost": "/", "heartbeats": (10000, 10000)}
        self.version = version
        self.lost = threading.Event()
        self.connection = kind([(host, int(port))], **options)
        self.connection.set_listener("", self)
        self.connection.connect("guest", "guest", wait=True)
        self.connection.subscribe(queue, id="1", ack="client", headers={"prefetch-count": 10})

    def on_receipt(self, frame: stomp.utils.Frame) -> None:
        confirmed.add(frame.headers["receipt-id"])

    def on_message(self, frame: stomp.utils.Frame) -> None:
        received[frame.body] = frame.headers["note"]
        if self.version == "1.1":
            self.connection.ack(frame.headers["message-id"], "1")
        else:
            self.connection.ack(frame.headers["ack" if self.version == "1.2" else "message-id"])

    def on_disconnected(self) -> None:
        self.lost.set()

    def send(self, numbers: range) -> None:
        for number in map(str, numbers):
            if number not in confirmed:
                self.connection.send(queue, number, headers={"receipt": number, "note": note})


file, version, first, second = sys.argv[1:]
queue = "/queue/stomp-py-" + version
note = "a:b ü" if version == "1.0" else "a:b\\c ü"  # stomp.py reads escapes in 1.0, but writes none
confirmed: set[str] = set()
received: dict[str, str] = {}

client = Client(version, first)
client.send(range(50))
while len(confirmed) < 50:
    time.sleep(0.01)
pathlib.Path(file).touch()
try:
    for number in range(50, 150):
        client.send(range(number, number + 1))
        time.sleep(0.005)
except (OSError, stomp.exception.NotConnectedException):
    pass
client.lost.wait()

client = Client(version, second)
client.send(range(COUNT))
while len(received) < COUNT or len(confirmed) < COUNT:
    time.sleep(0.01)
assert set(received.values()) == {note}, received
client.connection.disconnect()
print("ok")

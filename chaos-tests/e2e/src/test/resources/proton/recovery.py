"""Publishes and consumes with Qpid Proton until a message has gone through another node than the first: python3 recovery.py FILE QUEUE HOST:PORT
OTHER_HOST:PORT. Makes FILE when it is at work, and prints "ok" at the end."""

import sys
from pathlib import Path

from proton import Message
from proton.handlers import MessagingHandler
from proton.reactor import Container

file, queue, *nodes = sys.argv[1:]


class Recovery(MessagingHandler):
    def __init__(self):
        super().__init__()
        self.is_lost = False

    def on_start(self, event):
        urls = [f"amqp://guest:guest@{node}" for node in nodes]
        self.connection = event.container.connect(urls=urls, allowed_mechs="PLAIN")
        self.sender = event.container.create_sender(self.connection, f"/queues/{queue}")
        event.container.create_receiver(self.connection, f"/queues/{queue}")
        self.timer = event.container.schedule(0.2, self)

    def on_timer_task(self, event):
        if self.sender.credit > 0:
            self.sender.send(Message(body="after" if self.is_lost else "before", durable=True))
        self.timer = event.container.schedule(0.2, self)

    def on_disconnected(self, event):
        self.is_lost = True

    def on_message(self, event):
        Path(file).touch()
        if event.message.body == "after":
            self.timer.cancel()
            self.connection.close()
            print("ok")


Container(Recovery()).run()

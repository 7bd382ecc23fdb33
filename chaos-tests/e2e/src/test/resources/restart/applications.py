"""Applications that reconnect: applications.py DIRECTORY HOST PORT. See RollingRestartProof for the files in DIRECTORY.

Each function subscribes, and returns a function that sends a word to that subscription.
"""

import os
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import celery
import kombu
import oslo_messaging
import paho.mqtt.client as mqtt
import proton
import stomp
from kombu.mixins import ConsumerMixin
from oslo_config import cfg
from proton.handlers import MessagingHandler
from proton.reactor import Backoff, Container

DIRECTORY, HOST, PORT = Path(sys.argv[1]), sys.argv[2], int(sys.argv[3])
URL = f"amqp://guest:guest@{HOST}:{PORT}"
DELAY = 0.3
Words = Callable[[str], object]


def spawn(function: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


def read_word() -> str:
    return (DIRECTORY / "word").read_text()


def start_kombu(name: str, heard: Words) -> Words:
    class Worker(ConsumerMixin):
        connection = kombu.Connection(URL)

        def get_consumers(self, consumer: Callable[..., kombu.Consumer], channel: object) -> list[kombu.Consumer]:
            return [consumer([kombu.Queue(name)], no_ack=True, callbacks=[lambda word, _: heard(word)])]

    spawn(Worker().run)
    producer = kombu.Connection(URL, transport_options={"confirm_publish": True}).Producer()
    return lambda word: producer.publish(word, routing_key=name, retry=True)


def start_celery(name: str, heard: Words) -> Words:
    app = celery.Celery(broker=URL)
    app.set_default()  # for the thread of the worker
    app.conf.update(task_default_queue=name, broker_transport_options={"confirm_publish": True}, worker_enable_remote_control=False)

    @app.task
    def hear(word: str) -> None:
        heard(word)

    spawn(app.WorkController(pool="solo", without_heartbeat=True, without_gossip=True, without_mingle=True).start)
    return hear.delay


def start_oslo(name: str, heard: Words) -> Words:
    cfg.CONF([])
    transport = oslo_messaging.get_rpc_transport(cfg.CONF, URL.replace("amqp", "rabbit") + "/")
    target = oslo_messaging.Target(topic=f"{name}-calls", server="one")
    service = SimpleNamespace(hear=lambda _, word: heard(word))
    oslo_messaging.get_rpc_server(transport, target, [service], executor="threading").start()
    client = oslo_messaging.RPCClient(transport, target)
    return lambda word: client.cast({}, "hear", word=word)


def start_proton(name: str, heard: Words) -> Words:
    words: list[str] = []  # only the container's thread may send

    class Handler(MessagingHandler):
        def on_start(self, event: proton.Event) -> None:
            connection = event.container.connect(URL, allowed_mechs="PLAIN", reconnect=Backoff(max_delay=DELAY))
            event.container.create_receiver(connection, f"/queues/{name}")
            self.sender = event.container.create_sender(connection, f"/queues/{name}")
            event.container.schedule(DELAY, self)

        def on_timer_task(self, event: proton.Event) -> None:
            if words and self.sender.credit > 0:
                self.sender.send(proton.Message(body=words[-1]))
            event.container.schedule(DELAY, self)

        def on_message(self, event: proton.Event) -> None:
            heard(event.message.body)

    spawn(Container(Handler()).run)
    return words.append


def start_paho(name: str, heard: Words) -> Words:
    client = mqtt.Client(name, protocol=mqtt.MQTTv5)
    client.on_connect = lambda *_: client.subscribe(name, 1)
    client.on_message = lambda _client, _data, message: heard(message.payload.decode())
    client.reconnect_delay_set(DELAY, DELAY)
    client.connect(HOST, PORT)
    client.loop_start()
    return lambda word: client.publish(name, word)


def start_stomp(name: str, heard: Words) -> Words:
    """The library reports a lost connection, and leaves the rest to its user."""
    connections: list[stomp.Connection12] = []
    lost = threading.Event()
    lost.set()

    def send(word: str) -> None:
        if lost.is_set():
            connection = stomp.Connection12([(HOST, PORT)], vhost="/", reconnect_attempts_max=-1, reconnect_sleep_max=DELAY)
            listener = stomp.ConnectionListener()
            listener.on_connected = lambda _: connection.subscribe(f"/queue/{name}", id="1")
            listener.on_message = lambda frame: heard(frame.body)
            listener.on_disconnected = lost.set
            connection.set_listener("", listener)
            connections.append(connection)
            lost.clear()
            connection.connect("guest", "guest")
        connections[-1].send(f"/queue/{name}", word)

    return send


def repeat(name: str, send: Words) -> None:
    while True:
        try:
            send(read_word())
        except Exception as error:  # noqa: BLE001  # each library has its own errors for a lost connection
            print(f"{name}: {error!r}", flush=True)
        time.sleep(DELAY)


def run(name: str, start: Callable[[str, Words], Words]) -> None:
    spawn(repeat, name, start(f"restart-{name}", lambda word: (DIRECTORY / f"{name}.{word}").touch()))


run("kombu", start_kombu)
run("celery", start_celery)
run("oslo", start_oslo)
run("proton", start_proton)
run("paho-python", start_paho)
run("stomp-py", start_stomp)
while read_word() != "end":
    time.sleep(DELAY)
os._exit(0)

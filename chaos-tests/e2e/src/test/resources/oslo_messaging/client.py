"""OpenStack's messaging with quorum queues: python3 client.py FILE SERVERS_HOSTS CLIENTS_HOSTS TOPIC.

Hosts are lists of HOST:PORT with commas. Creates the file between two rounds of calls, casts, fanouts and notifications, and goes on
when the node of the first server host is gone, which the test kills. Prints "ok" at the end.
"""
import os
import pathlib
import queue
import socket
import sys
import time

import oslo_messaging
from oslo_config import cfg
from oslo_messaging._drivers import impl_rabbit

LIMIT_S = 60
COUNT = 20

at_work, servers_hosts, clients_hosts, topic = sys.argv[1:5]
arrived = queue.Queue()


class Service:
    def __init__(self, name):
        self.name = name

    def square(self, context, number):
        return number * number

    def identify(self, context):
        return self.name, context["project"]

    def fail(self, context):
        raise ValueError("as it should")

    def note(self, context, text):
        arrived.put(text)

    def announce(self, context, text):
        arrived.put(f"{self.name} {text}")


class Auditor:
    """Requeues each error once."""

    def __init__(self, pool):
        self.pool = pool
        self.seen = set()

    def info(self, context, publisher, event, payload, metadata):
        arrived.put(f"{self.pool} {payload}")

    def error(self, context, publisher, event, payload, metadata):
        if payload not in self.seen:
            self.seen.add(payload)
            return oslo_messaging.NotificationResult.REQUEUE
        arrived.put(f"{self.pool} {payload} again")
        return oslo_messaging.NotificationResult.HANDLED


def check(condition, what):
    if not condition:
        raise AssertionError(what)


def expect(texts):
    missing = set(texts)
    deadline = time.monotonic() + LIMIT_S
    while missing:
        try:
            missing.discard(arrived.get(timeout=max(0, deadline - time.monotonic())))
        except queue.Empty:
            raise AssertionError(f"not arrived: {sorted(missing)}") from None


def url(hosts):
    return "rabbit://" + ",".join(f"guest:guest@{host}" for host in hosts.split(",")) + "/"


def configuration():
    conf = cfg.CONF
    conf([])
    group = "oslo_messaging_rabbit"
    conf.register_opts(impl_rabbit.rabbit_opts, group)
    for name, value in {
        "rabbit_quorum_queue": True,
        "rabbit_quorum_delivery_limit": 10,
        "rabbit_quroum_max_memory_length": 1000,  # The options have this spelling.
        "rabbit_quroum_max_memory_bytes": 1000000,
    }.items():
        conf.set_override(name, value, group)
    return conf


def start_services(conf):
    transport = oslo_messaging.get_rpc_transport(conf, url(servers_hosts))
    for name in ("a", "b"):
        target = oslo_messaging.Target(topic=topic, server=name)
        oslo_messaging.get_rpc_server(transport, target, [Service(name)], executor="threading").start()
    transport = oslo_messaging.get_notification_transport(conf, url(servers_hosts))
    for pool in ("audit", "billing"):
        targets = [oslo_messaging.Target(topic=f"{topic}-events")]
        oslo_messaging.get_notification_listener(
            transport, targets, [Auditor(pool)], executor="threading", allow_requeue=True, pool=f"{topic}-{pool}").start()


def await_fanout(client, label):
    """A fanout reaches only the services that are connected, so it is repeated until both are."""
    missing = {f"a {label}", f"b {label}"}
    deadline = time.monotonic() + LIMIT_S
    while missing:
        check(time.monotonic() < deadline, f"no fanout: {sorted(missing)}")
        time.sleep(0.2)
        try:
            client.prepare(fanout=True).cast({}, "announce", text=label)
        except oslo_messaging.MessageDeliveryFailure:
            continue  # The queues of a fanout are transient: one that ends with its node refuses messages until it is known to be lost.
        while not arrived.empty():
            missing.discard(arrived.get())


def use(client, notifier, label):
    await_fanout(client, label)
    texts = [f"{label}-{number}" for number in range(COUNT)]
    check([client.call({}, "square", number=n) for n in range(COUNT)] == [n * n for n in range(COUNT)], "the results of calls")
    for name in ("a", "b"):
        check(client.prepare(server=name).call({"project": "p"}, "identify") == [name, "p"], f"a call of server {name}")
    try:
        client.call({}, "fail")
        check(False, "a failure had a result")
    except ValueError as error:
        check("as it should" in str(error), f"the exception of the service, not {error}")

    for text in texts:
        client.cast({}, "note", text=text)
        client.prepare(fanout=True).cast({}, "announce", text=text)
        notifier.info({}, "instance.created", text)
    notifier.error({}, "instance.failed", label)
    expect(texts + [f"{receiver} {text}" for receiver in ("a", "b", "audit", "billing") for text in texts]
           + [f"audit {label} again", f"billing {label} again"])


def await_end_of(host):
    name, port = host.rsplit(":", 1)
    while True:
        try:
            socket.create_connection((name, int(port))).close()
        except ConnectionError:
            return
        time.sleep(0.2)


def main():
    conf = configuration()
    start_services(conf)
    transport = oslo_messaging.get_rpc_transport(conf, url(clients_hosts))
    client = oslo_messaging.RPCClient(transport, oslo_messaging.Target(topic=topic), timeout=LIMIT_S)
    transport = oslo_messaging.get_notification_transport(conf, url(clients_hosts))
    notifier = oslo_messaging.Notifier(transport, "compute", driver="messagingv2", topics=[f"{topic}-events"])
    use(client, notifier, "before")
    pathlib.Path(at_work).touch()
    await_end_of(servers_hosts.split(",")[0])
    use(client, notifier, "after")
    print("ok", flush=True)


def end_with(*failure):
    sys.__excepthook__(*failure)
    os._exit(1)


# The threads of the services would keep the process alive.
sys.excepthook = end_with
main()
os._exit(0)

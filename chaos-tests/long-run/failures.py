"""The parts in which processes and servers fail."""

import os
import signal
import time
from collections.abc import Callable

import packages
from checks import LOG, require, wait_for
from cluster import VHOST
from life import Life
from manual import quote
from servers import cut_power


def kill_node(life: Life) -> None:
    """systemd restarts a killed node before any alert is due. So the node is killed twice, and stays down the second time."""
    server = life.cluster.server(life.cluster.killed)
    life.restarted.add(server.number)
    with life.applications.waiting_exports():
        LOG.info("killing node %d, which systemd starts again", server.number)
        killed = server.node_pid()
        os.kill(killed, signal.SIGKILL)
        wait_for("a new process of the node", lambda: server.node_pid() == killed and "the old one", 60)
        life.cluster.await_health()
        life.applications.await_traffic()

        LOG.info("killing node %d, which stays down", server.number)
        os.kill(server.node_pid(), signal.SIGKILL)
        server.run("systemctl stop quorate")
        life.applications.await_traffic()
        await_alerts_of_absence(life, server.number)
        server.run(quote("operations", "systemctl start quorate"))
        life.cluster.await_health()


def await_alerts_of_absence(life: Life, node: int) -> None:
    life.alerts.await_alert("QuorateNodeUnreachable", node=str(node))
    life.alerts.await_alert("fast:QuorateNoSpareNode")


def lose_server(life: Life) -> None:
    dead = life.cluster.server(life.cluster.dying)
    life.restarted.add(dead.number)
    with life.applications.waiting_exports():
        LOG.info("server %d dies with its disk", dead.number)
        life.state.servers.remove(dead.name)
        cut_power([dead])
        dead.discard()
        life.applications.await_traffic()
        replace_server(life, dead.number, before_start=lambda: await_alerts_of_absence(life, dead.number))
        life.cluster.await_health()
        nodes = {node["id"]: (node["host"], node["state"]) for node in life.cluster.status()["nodes"]}
        life.findings.expect(len(nodes) == 3 and nodes.get(dead.number) == (dead.address, "active"), f"three nodes, with node {dead.number} active", nodes)
        # The new node has to serve the waiting messages from its own copy.
        shard = life.cluster.ask(f"quorate queue show exports --vhost {VHOST}", codes=(0, 4))["queue"]["shard"]
        life.cluster.run(quote("admin", "quorate shard transfer-leader 0 2", {" 0 2": f" {shard} {dead.number}"}))


def replace_server(life: Life, number: int, before_start: Callable[[], None]) -> None:
    """The new server has the old address and the old configuration."""
    veteran = life.cluster.server(life.cluster.veteran)
    with life.cluster.begin(quote("operations", "quorate node replace 2", {" 2": f" {number}"})) as replacement:
        replacement.await_output("is to be replaced", 60)
        server = life.cluster.boot_new_server(number)
        packages.install_node(server, "current", life.certificates, veteran.read_settings() | {"node.id": str(number), "bind.host": server.address}, has_cache=True)
        packages.copy_key(veteran, server)
        before_start()
        LOG.info("the new server %d starts its node", number)
        life.state.servers.append(server.name)
        packages.start_node(server)
        replacement.finish(600)


def lose_power(life: Life) -> None:
    """The power fails during a burst of messages that nobody consumes, so the last confirms are for messages that only the disks have."""
    servers = life.cluster.servers()
    life.restarted.update(server.number for server in servers)
    with life.applications.waiting_exports():
        life.applications.stop("invoices-receiver")
        first = life.ledgers.next_number("refunds")
        life.applications.start("refunds-sender")
        wait_for("confirms for refunds-sender", lambda: not life.ledgers.confirmed("refunds", first) and "none", 60)
        time.sleep(life.dice.uniform(2, 6))
        LOG.info("all servers lose their power")
        cut_power(servers)
        life.applications.stop("refunds-sender")
        life.alerts.await_alert("QuorateNoMetrics")

        for server in life.dice.sample(servers, len(servers)):
            server.disk.mount()
            kept = server.disk.take_witnesses()
            require(kept == ["forced"], f"that the power cut has kept only the forced file on server {server.name}", kept)
            LOG.info("server %d has power again", server.number)
            server.power_on()
            time.sleep(life.dice.uniform(0, 5))
        life.cluster.await_health()
        life.applications.start("invoices-receiver")

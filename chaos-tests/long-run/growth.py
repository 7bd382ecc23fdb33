"""The part in which the cluster grows to five nodes and shrinks to three."""

import packages
from checks import LOG, wait_for
from cluster import FOUNDERS
from life import Life
from manual import quote
from network import address
from servers import Server

NEWCOMERS = (4, 5)


def grow_and_shrink(life: Life) -> None:
    with life.applications.waiting_exports():
        for number in NEWCOMERS:
            add_node(life, number)
        wait_for("five active nodes with replicas of shards, and no copy under way", lambda: find_unsettled(life), 360, pause=3)
        life.cluster.await_health()
        life.prometheus.await_sight()
        life.applications.await_traffic()
        for number in life.dice.sample(NEWCOMERS, len(NEWCOMERS)):
            remove_node(life, life.cluster.server(number))
            life.cluster.await_health()
        hosts = sorted(node["host"] for node in life.cluster.status()["nodes"])
        life.findings.expect(hosts == [address(number) for number in FOUNDERS], "the first three nodes", hosts)


def add_node(life: Life, number: int) -> None:
    LOG.info("server %d joins", number)
    veteran, server = life.cluster.server(life.cluster.veteran), life.cluster.boot_new_server(number)
    settings = {name: value for name, value in veteran.read_settings().items() if name not in ("node.id", "cluster.nodes")}
    packages.install_node(server, "current", life.certificates, settings | {"cluster.join": f"{veteran.address}:6671", "bind.host": server.address}, has_cache=False)
    packages.copy_key(veteran, server)
    life.state.servers.append(server.name)
    packages.start_node(server)
    life.prometheus.watch(life.list_hosts())
    life.cluster.await_ready(server)


def find_unsettled(life: Life) -> object:
    status = life.cluster.status()
    nodes = {node["id"]: (node["state"], [group for group in node["replicas"] if group >= 0]) for node in status["nodes"]}
    is_settled = len(nodes) == 5 and all(state == "active" and shards for state, shards in nodes.values()) and status["shards"] >= 5
    return None if is_settled and not status["copies"] else f"{status['shards']} shards, the nodes {nodes} and the copies {status['copies']}"


def remove_node(life: Life, server: Server) -> None:
    for node in life.cluster.status()["nodes"]:
        if node["host"] == server.address:
            LOG.info("node %d leaves", node["id"])
            life.cluster.run(quote("operations", "quorate node remove 4", {" 4": f" {node['id']}"}) + " --wait 10m", seconds=630)
            life.findings.wait_for(f"that the removed node {node['id']} exits",
                                   lambda: (state := server.run("systemctl show --property ActiveState --value quorate").strip()) != "inactive" and state, 60)
    life.state.servers.remove(server.name)
    server.discard()
    if life.prometheus.daemon.pid():
        life.prometheus.watch(life.list_hosts())

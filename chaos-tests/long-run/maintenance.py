"""The parts with planned work: the upgrade, a rolling restart and a new certificate."""

import packages
from checks import LOG, require
from cluster import FOUNDERS
from life import Life
from manual import quote
from places import PREPARED
from servers import Server


def upgrade(life: Life) -> None:
    """If the part is repeated, it installs the package of the present checkout."""
    version = next(PREPARED.glob("packages/current/*.deb")).name.split("_")[1]
    with life.applications.waiting_exports():
        for number in life.dice.sample(FOUNDERS, 3):
            upgrade_node(life, life.cluster.server(number))
            life.applications.await_traffic()
        nodes = life.cluster.status()["nodes"]
        require(all(node["version"] == version for node in nodes), f"version {version} on all nodes", nodes)
        highest = nodes[0]["max_level"]
        if life.cluster.status()["level"] < highest:
            life.cluster.run(quote("operations", "quorate cluster upgrade"))
        life.findings.wait_for(f"feature level {highest}", lambda: (level := life.cluster.status()["level"]) != highest and f"level {level}", 30)
        life.state.is_upgraded = True
        life.prometheus.load_alerts(life.find_alerts())


def upgrade_node(life: Life, server: Server) -> None:
    LOG.info("upgrading node %d", server.number)
    node = {" 2": f" {server.number}"}
    server.run("rm -rf /srv/new; mkdir /srv/new; tar -xzf /packages/current/quorate-*-linux-*.tar.gz -C /srv/new")
    check = server.run(quote("operations", "/opt/quorate-VERSION/bin/quorate-node --check-config --config /etc/quorate/quorate.conf "
                                           "--cluster-key /etc/quorate/cluster.pem --data-dir /var/lib/quorate/data", {"/opt/quorate-VERSION": "/srv/new/*"}))
    life.findings.expect("bind.host" in check and "warning:" not in check, "the settings, and no warning", check)
    life.cluster.run(quote("operations", "quorate node drain 2 --wait 60s", node), server)
    life.restarted.add(server.number)
    server.run(quote("operations", "systemctl stop quorate"))
    packages.install_package(server, "current", has_cache=True)
    server.run(quote("operations", "systemctl start quorate"))
    life.cluster.await_ready(server)
    life.cluster.run(quote("operations", "quorate node resume 2", node), server)
    life.cluster.await_health()


def restart(life: Life) -> None:
    """The restart closes the port without TLS, and ends the permission to reach RabbitMQ."""
    for server in life.cluster.servers():
        settings = {name: value for name, value in server.read_settings().items() if name != "bridge.allow"}
        server.write_settings(settings | {"amqp.plain": "false"})
    order = life.dice.sample(FOUNDERS, 3)
    command = f"{quote('operations', 'quorate cluster restart')} {' '.join(map(str, order))}"
    with life.applications.waiting_exports(), life.cluster.begin(command) as guide:
        for number in order:
            guide.await_output(f"restart node {number} on", 240)
            LOG.info("restarting node %d", number)
            life.restarted.add(number)
            life.cluster.server(number).run(quote("install", "systemctl restart quorate"))
        guide.finish(240)


def renew_certificates(life: Life) -> None:
    """One node gets a certificate with ten days left, which stands for the year that has passed."""
    aged = life.cluster.server(life.dice.choice(FOUNDERS))
    replace_certificate(life, aged, days=10)
    life.alerts.await_alert("QuorateCertificateEnds", 90)
    named = [problem["node"] for problem in life.cluster.status()["named_problems"] if problem["kind"] == "certificate_ends"]
    life.findings.expect(named == [aged.number], f"a status that names the certificate of node {aged.number}", f"the nodes {named}")
    for server in life.cluster.servers():
        replace_certificate(life, server, days=365)


def replace_certificate(life: Life, server: Server, days: int) -> None:
    life.certificates.issue(server.number, days)
    packages.install_certificate(server)
    life.findings.wait_for(f"the new certificate at node {server.number}", lambda: life.certificates.find_outdated_ports(server.number), 30)

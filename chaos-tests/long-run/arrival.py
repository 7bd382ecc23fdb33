"""The parts in which the team installs release 0.4.0 and leaves RabbitMQ."""

import packages
import rabbitmq
from applications import STEADY, USERS
from checks import LOG, require, wait_for
from cluster import FOUNDERS, OPERATOR, SCRAPER, VHOST, password_of
from life import Life
from manual import quote
from network import address

# The quota of the checklist has to be below the size of the disks.
QUOTA_BYTES = 3_000_000_000


def install(life: Life) -> None:
    life.certificates.make_authority()
    servers = [life.cluster.boot_new_server(number) for number in FOUNDERS]
    for server in servers:
        packages.install_node(server, "earlier", life.certificates, {
            "cluster.name": "production",
            "cluster.nodes": ",".join(f"{number}@{address(number)}:6671" for number in FOUNDERS),
            "node.id": str(server.number),
            "bind.host": server.address,
            "bridge.allow": ",".join(f"{rabbitmq.HOST}:{rabbitmq.PORTS[port]}" for port in ("management", "amqp", "mqtt")),
        }, has_cache=False)
    # The command of release 0.4.0 takes no file, unlike the one of the manual.
    servers[0].run("(umask 077 && /opt/quorate/bin/quorate cluster key > /etc/quorate/cluster.pem)")
    for server in servers[1:]:
        packages.copy_key(servers[0], server)
    for server in servers:
        life.state.servers.append(server.name)
        packages.start_node(server)
    for server in servers:
        life.cluster.await_ready(server)
    servers[0].run("\n".join([
        quote("install", "export PATH=/opt/quorate/bin:$PATH QUORATE_ADMIN=10.0.0.1:7671 QUORATE_KEY=/var/lib/quorate/data/operator.key"),
        f"echo {password_of(OPERATOR)} >/root/password",
        quote("install", "quorate user add alice --tag administrator") + " --password-file /root/password",
        quote("install", "quorate user grant alice /"),
        f"echo {password_of(SCRAPER)} >/root/prometheus.password",
        quote("metrics", "quorate user add prometheus --tag monitoring --password-file prometheus.password", {"prometheus.password": "/root/prometheus.password"}),
    ]))
    life.cluster.await_health()
    life.cluster.run(quote("production", "quorate vhost add accounting --limit max-queues=1000", {"accounting": VHOST}))
    life.cluster.run(quote("production", "quorate vhost set accounting --limit max-bytes=50000000000", {"accounting": VHOST, "50000000000": str(QUOTA_BYTES)}))
    life.start_monitoring()
    life.state.is_installed = True


def migrate(life: Life) -> None:
    require(not life.state.is_migrated, "a cluster before its migration", "one after it: only a new run can repeat this part")
    life.rabbitmq.start(USERS)
    life.applications.start_steady()
    life.applications.await_traffic()
    with life.applications.waiting_exports() as waiting:
        start_migration(life)
        names = [name for name in STEADY if name not in ("exports-receiver", "events-receiver")]
        life.dice.shuffle(names)
        for index, name in enumerate(names, 1):
            if name == "events-sender":
                move_stream(life)
            else:
                move(life, name)
            if index % 3 == 0:
                life.applications.await_traffic()
        life.applications.await_traffic()
        finish_migration(life, waiting)


def start_migration(life: Life) -> None:
    start = quote("migration", "quorate migrate start http://admin@rabbit:15672", {"rabbit": rabbitmq.HOST}) + " --password-file /root/rabbitmq --accept-harm"
    life.cluster.run(f"echo {password_of(rabbitmq.ADMINISTRATOR)} >/root/rabbitmq")
    harms = life.cluster.ask(f"{start} --plan")["harms"]
    life.findings.expect(len(harms) == 1 and "events" in harms[0], "a plan whose only harm is the stream 'events'", harms)
    life.cluster.run(start)


def move(life: Life, name: str) -> None:
    if name not in life.state.moved:
        LOG.info("%s moves to Quorate", name)
        life.applications.stop(name)
        life.state.moved.append(name)
        life.applications.start(name)


def move_stream(life: Life) -> None:
    """The publisher moves first, and the reader when it has read to the end of RabbitMQ's stream."""
    if "events-sender" not in life.state.moved:
        life.applications.stop("events-sender")
        life.audit.expect_all("events", "events-receiver")
        life.state.first_event = life.ledgers.next_number("events")
    move(life, "events-sender")
    move(life, "events-receiver")


def finish_migration(life: Life, waiting: int) -> None:
    # The command is refused while RabbitMQ still shows clients, which it does for up to ten seconds.
    wait_for("that the migration accepts its finish", lambda: not life.cluster.run(quote("migration", "quorate migrate finish")), 120, pause=5)
    # The servers have release 0.4.0, whose command can return before the end.
    wait_for("the phase 'finished'", lambda: (status := life.cluster.ask("quorate migrate status"))["phase"] != "finished" and status, 180, pause=3)
    account = {row["name"]: row for row in life.cluster.ask("quorate migrate status")["account"]}
    exports = account.get("exports", {})
    life.findings.expect(exports.get("stored", 0) >= waiting and exports.get("left") == 0, f"an account with {waiting} stored exports", account)
    life.rabbitmq.stop()
    life.state.is_migrated = True

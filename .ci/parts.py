"""The parts of .ci/run. A part with JUnit tests is the tag of these tests."""

from typing import NamedTuple


class Step(NamedTuple):
    """Parts that run in one call, and share its processes and its cluster. The name of a step stands for all its parts."""

    lane: str
    parts: dict[str, str]


# The lanes "left" and "right" run beside each other after "build", and "lint" runs beside all three. The lane "alone" comes last.
# A browser aborts its requests when a network interface appears, so the lane "right" has neither.
STEPS = {
    "readme": Step("build", {"readme": 'the commands of README.md on a bare Debian, with "mvn verify"; always on the last commit'}),
    "verify": Step("build", {"verify": '"mvn verify": the build, and the tests without a tag'}),
    "lint": Step("lint", {
        "static": "the static checks",
        "planted-errors": "the static checks, and that each of them finds a planted error",
    }),
    "model": Step("lint", {"model": "the small searches in the model of who may vote, with Spin"}),
    "quick": Step("left", {
        directory: 'the unit tests of "mvn verify" in this directory'
        for directory in ("raft-queue/", "amqp-frontend/", "bridges/", "admin-api/", "node/", "chaos-tests/")
    }),
    "replication": Step("left", {
        "raft": "Ratis and its adapter",
        "cluster": "links, members, backups and storage, with nodes in the process of the test",
        "shards": "the mutations of the simulations, and large queues and catalogs",
    }),
    "nodes": Step("right", {
        "amqp": "AMQP 0-9-1, with nodes in the process of the test, as in all parts of this step",
        "amqp10": "AMQP 1.0",
        "mqtt": "MQTT",
        "stomp": "STOMP",
        "streams": "the stream protocol",
        "frontend": "what the protocols share: listeners, memory and alarms",
        "queues": "the features, moves and repairs of queues",
        "shovels": "shovels, federation and webhooks",
        "admin": "the APIs for gRPC and HTTP, and definitions",
        "commands": "the command lines",
        "logins": "logins, rights and TLS",
        "metrics": "the metrics",
        "lifecycle": "the configuration, start and stop of a node",
    }),
    "clients": Step("left", {
        "protocols": "one client for each protocol, from the other parts of this step",
        "libraries": "client libraries of AMQP 0-9-1, and how clients recover",
        "frameworks": "Spring, Celery and other frameworks",
        "other-clients": "clients of AMQP 1.0, MQTT and STOMP, and command line clients",
        "stream-clients": "clients of streams",
    }),
    "console": Step("left", {"console": "the web console and single sign-on, in a browser"}),
    "recovery": Step("left", {
        "outages": "nodes without a majority, with a full disk or far behind",
        "injection": "that each kind of fault takes effect",
    }),
    "deployment": Step("left", {
        "images": "the images, with Docker Compose and Testcontainers",
        "service": "the systemd service",
    }),
    "releases": Step("left", {
        "data-0.1.0": "the data and the backup that nodes of this release write",
        "data-0.2.0": "the same for this release",
        "data-0.3.0": "the same for this release",
        "data-0.4.0": "the same for this release",
        "low-levels": "nodes that wait beside a cluster of 0.3.0, or one that was held at its level",
    }),
    "tools": Step("right", {
        "manual": "the examples of the manual",
        "access": "proxies, LDAP, tokens and rights",
        "monitoring": "alerts, events and traces",
        "differential": "the comparison with RabbitMQ",
        "operator-tools": "the command line, and RabbitMQ's tools and definitions",
        "benchmarks": "the scripts of the benchmarks",
    }),
    "operations": Step("right", {
        "upgrade": "the rolling upgrade from the last release",
        "launcher": "the launcher of local clusters",
        "procedures": "changes of members and backups, as the manual describes them",
        "helm": "the Helm chart",
    }),
    "bridges": Step("right", {
        "remote-shovels": "shovels to RabbitMQ, and webhooks",
        "federation": "federation, and bridges between two clusters",
        "migration": "the migration from RabbitMQ",
    }),
    "faults": Step("alone", {
        "failover": "a killed and a frozen leader",
        "crashes": "nodes that are killed together, or again and again",
        "input": "bad input and hostile clients",
        "limits": "valid input just below the limits",
        "overload": "fast publishers, slow disks, and many connections and bindings",
    }),
    "chaos": Step("alone", {"chaos": "the short chaos suite, the workload backlog, and a mutant"}),
    "everything": Step("alone", {"everything": "three minutes of the chaos workload with that name"}),
    "containers": Step("alone", {"containers": "a short chaos run on the image"}),
    "timing": Step("alone", {"timing": "the upper bounds on the wall clock, from the tests of all other parts"}),
    "source-image": Step("alone", {"source-image": "Docker Compose compiles the last commit; it builds again, so it runs only by its name"}),
}

PARTS = {part for step in STEPS.values() for part in step.parts}


def expand(names: str) -> set[str]:
    """Returns the parts for names of parts and steps, which spaces separate."""
    parts = {part for name in names.split() for part in (STEPS[name].parts if name in STEPS else [name])}
    if not parts <= PARTS:
        raise ValueError(f"unknown part '{min(parts - PARTS)}'; see .ci/run --help")
    return parts


QUICK = expand("quick")
TAGS = PARTS - expand("readme verify quick lint model service benchmarks source-image")
ALL = PARTS - expand("verify quick source-image")  # The part "readme" has "mvn verify".
SUBJECTS = ALL - expand("readme timing")
# The two parts that the core lacks take a third of the step "nodes", and with them the gate exceeds its budget.
CORE = expand("verify static model replication nodes protocols upgrade failover chaos everything") - expand("commands lifecycle")
FURTHER = sorted(SUBJECTS - CORE)
CHAOS_RUNS = ["queue", "order", "catalog", "large", "atomic", "dead-letters", "lifecycle", "many-queues", "tenants", "backlog"]

"""The servers that have a node, and the operator's command line."""

import json
import random
from pathlib import Path
from typing import Any

from checks import wait_for
from network import Network, address, fetch
from processes import Command
from servers import Server
from state import State

FOUNDERS = (1, 2, 3)
VHOST = "shop"
OPERATOR = "alice"
SCRAPER = "prometheus"


def password_of(user: str) -> str:
    return f"secret-of-{user}"


class Cluster:
    def __init__(self, directory: Path, network: Network, state: State, seed: int) -> None:
        self.directory, self.network, self.state = directory, network, state
        # The veteran's process runs from the early levels to the power cut, so that a leak has time to show.
        self.veteran, self.killed, self.dying = random.Random(seed).sample(FOUNDERS, 3)

    def servers(self) -> list[Server]:
        return [Server(self.directory, self.network, name) for name in sorted(self.state.servers)]

    def server(self, number: int) -> Server:
        return {server.number: server for server in self.servers()}[number]

    def all_servers(self) -> list[Server]:
        """With those that have left the cluster, or have not joined it yet."""
        return [Server(self.directory, self.network, path.name) for path in sorted(self.directory.glob("servers/*"))]

    def boot_new_server(self, number: int) -> Server:
        server = Server(self.directory, self.network, f"{number}-{sum(other.number == number for other in self.all_servers()) + 1}")
        server.power_on()
        server.await_boot()
        return server

    @staticmethod
    def log_in(server: Server, script: str) -> str:
        """Returns a script in which "quorate" acts as the operator, and asks the server's own node first."""
        endpoints = ",".join(f"{address(number)}:7671" for number in dict.fromkeys((server.number, *FOUNDERS)))
        return f"export QUORATE_ADMIN={endpoints} QUORATE_CA=/tls/ca.pem QUORATE_USER={OPERATOR} QUORATE_PASSWORD={password_of(OPERATOR)}; {script}"

    def begin(self, command: str, server: Server | None = None) -> Command:
        """Starts a command line of the operator, by default on the veteran's server."""
        server = server or self.server(self.veteran)
        return server.begin(self.log_in(server, command), title=command)

    def run(self, command: str, server: Server | None = None, seconds: float = 120, codes: tuple[int, ...] = (0,)) -> str:
        with self.begin(command, server) as running:
            return running.finish(seconds, codes)

    def ask(self, command: str, codes: tuple[int, ...] = (0,)) -> Any:
        return json.loads(self.run(f"{command} --output json", codes=codes))

    def status(self) -> Any:
        return self.ask("quorate cluster status")

    def count_ready(self, queue: str) -> int:
        return int(self.ask(f"quorate queue show {queue} --vhost {VHOST}")["queue"]["stats"]["ready"])

    def await_ready(self, server: Server) -> None:
        wait_for(f"that the node of server {server.name} is ready", lambda: not fetch(f"http://{server.address}:15692/health/ready"), 240)

    def await_health(self) -> None:
        wait_for("the health ok and a spare node", self.find_trouble, 240, pause=2)

    def find_trouble(self) -> str | None:
        for server in self.servers():  # The pages cost far less than the command.
            fetch(f"http://{server.address}:15692/health/ready")
            fetch(f"http://{server.address}:15692/health/cluster")
        status = self.status()
        if status["health"] == "ok" and status["nodes_to_lose"] >= 1:
            return None
        return f"the health {status['health']} with {status['nodes_to_lose']} nodes to lose: {status['problems']}"

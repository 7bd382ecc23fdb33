"""NATS JetStream with its defaults or with forced writes. A stream with a consumer stands for a queue."""
import re
import shutil
import subprocess
from collections.abc import Sequence

from .brokers import PREFETCH, Broker, await_condition, is_taken, require_free
from .jetstream import JetStream
from .processes import Failure, is_alive, spawn, stop

FIRST_WITH_SYNC_INTERVAL = (2, 10)


def _version():
    told = subprocess.run([Nats.server, "--version"], capture_output=True, text=True, check=False)
    return re.sub(r"^nats-server: v", "", (told.stdout + told.stderr).strip())


class Nats(Broker):
    name = "nats"
    title = "NATS JetStream"
    protocol = "nats"
    lacks_streams = "NATS is left out of the stream's rows, because it does not speak the stream protocol."
    server = None
    storage_settings = ""
    promise = "no fsync before the confirm"

    def __init__(self, directory, nodes, port_offset):
        super().__init__(directory, nodes, port_offset)
        self.processes = {}

    @staticmethod
    def locate(program):
        """Chooses the program for all clusters: the given one, else the one in the path."""
        Nats.server = shutil.which(program or "nats-server")
        if program and not Nats.server:
            raise Failure(f"{program}: expected the program nats-server")

    @staticmethod
    def missing():
        return None if Nats.server else "nats-server (put it in the path, or use --nats)"

    def port(self, node):
        return 4221 + node + self.port_offset

    def mqtt_port(self, node):
        return 1892 + node + self.port_offset

    def _cluster_port(self, node):
        return 4321 + node + self.port_offset

    def start(self):
        require_free([port(node) for node in self.numbers() for port in (self.port, self.mqtt_port, self._cluster_port)], self.title)
        for node in self.numbers():
            self.restart(node)
        for node in self.numbers():
            await_condition(f"{self.title} node {node}", lambda number=node: self._answers(number), 30)
        self._api().await_leader()

    def restart(self, node):
        routes = ", ".join(f'"nats://127.0.0.1:{self._cluster_port(other)}"' for other in self.numbers())
        configuration = self.directory / f"node-{node}.conf"
        mqtt = f"mqtt {{ listen: 127.0.0.1:{self.mqtt_port(node)} }}\n" if "mqtt" in self.further_protocols else ""
        configuration.write_text(
            f'server_name: n{node}\nhost: 127.0.0.1\nport: {self.port(node)}\n'
            f'jetstream {{ store_dir: "{self.directory}/node-{node}"{self.storage_settings} }}\n{mqtt}'
            f'cluster {{ name: compare, host: 127.0.0.1, port: {self._cluster_port(node)}, routes: [{routes}] }}\n'
        )
        with open(self.directory / f"node-{node}.log", "ab") as log:
            self.processes[node] = spawn(
                [self.server, "-c", configuration], stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd=self.directory
            )

    def _answers(self, node):
        if self.pid(node) is None:
            raise Failure(f"{self.title}: node {node} ended during its start; see {self.directory}/node-{node}.log")
        return is_taken(self.port(node))

    def _api(self) -> JetStream:
        return JetStream(self.port(1))

    def declare_queues(self, names: Sequence[str], node: int, prefetch: int = PREFETCH) -> None:
        """NATS chooses leaders at random. Those of a single queue are moved to the node, which is the best case for NATS, as it is for the others."""
        api = self._api()
        for name in names:
            api.create_stream(name, self.nodes, "workqueue")
            api.create_consumer(name, name, prefetch)
        if len(names) == 1:
            api.move_leader("STREAM", names[0], f"n{node}")
            api.move_leader("CONSUMER", f"{names[0]}.{names[0]}", f"n{node}")

    def declare_fan_out(self, exchange: str, queues: Sequence[str]) -> None:
        """One stream keeps each message until all its consumers have acked it."""
        api = self._api()
        api.create_stream(exchange, self.nodes, "interest")
        api.move_leader("STREAM", exchange, "n1")
        for queue in queues:
            api.create_consumer(exchange, queue, PREFETCH)

    def delete(self, queues: Sequence[str], exchanges: Sequence[str] = ()) -> None:
        for name in (*queues, *exchanges):
            self._api().delete_stream(name)

    def stop(self):
        for process in self.processes.values():
            stop(process)

    def pid(self, node):
        process = self.processes.get(node)
        if process is None or process.poll() is not None or not is_alive(process.pid):
            return None
        return process.pid

    def leader_of(self, queue):
        leader = self._api().leader("STREAM", queue)
        if not leader:
            raise Failure(f"{self.title}: {queue} has no leader")
        return int(leader.removeprefix("n"))

    def version(self):
        return f"{_version()} (R3, file storage; {self.promise})"


class ForcedNats(Nats):
    name = "nats-forced"
    title = "NATS JetStream, forced"
    storage_settings = ", sync_interval: always"
    promise = "fsync before the confirm"

    def __init__(self, directory, nodes, port_offset):
        # Both kinds of NATS run at the same time in a paired run.
        super().__init__(directory, nodes, port_offset + 10)

    @staticmethod
    def missing():
        if Nats.server and tuple(map(int, re.findall(r"\d+", _version()))) < FIRST_WITH_SYNC_INTERVAL:
            return f"nats-server 2.10 or newer, got {_version()} (use --nats)"
        return Nats.missing()

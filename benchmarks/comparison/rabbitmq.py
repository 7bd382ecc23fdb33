"""RabbitMQ 4.2 from conda-forge, or an installed one, separate from any service, with its own names, ports, directories and epmd."""
import os
import re
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from .brokers import Broker, await_condition, is_taken, make_certificate, require_free
from .perftest import BENCHMARKS
from .processes import Failure, is_alive, spawn, stop

DEBIAN_SCRIPTS = Path("/usr/lib/rabbitmq/bin")
PACKAGE = "rabbitmq-server=4.2.4"
PLUGINS = {"mqtt": ["mqtt"], "stream": ["stream"], "tls": [], "http": ["management", "prometheus"]}
PREFIX = BENCHMARKS / "target" / PACKAGE.replace("=", "-")


def _scripts_in(directory):
    """The directory with the scripts, of a conda environment or of an unpacked release; None if there is none."""
    places = (directory / "lib" / "rabbitmq" / "sbin", directory / "sbin", directory)
    return next((place for place in places if (place / "rabbitmq-server").exists()), None)


def _install():
    print(f"Installing {PACKAGE} from conda-forge into {PREFIX}", flush=True)
    result = subprocess.run(
        ["micromamba", "create", "-y", "-q", "-p", str(PREFIX), "-c", "conda-forge", PACKAGE], stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, check=False,
    )
    if result.returncode != 0:
        raise Failure(f"micromamba could not install {PACKAGE}:\n{result.stdout[-2000:]}")


class RabbitMq(Broker):
    name = "rabbitmq"
    title = "RabbitMQ"
    scripts = None

    def __init__(self, directory, nodes, port_offset, settings: Sequence[str] = ()):
        """The settings are further lines of rabbitmq.conf."""
        super().__init__(directory, nodes, port_offset)
        self.settings = settings
        self.processes = {}
        self.epmd = None

    @staticmethod
    def locate(directory):
        """Chooses the installation for all clusters: the given one, else that of conda-forge, else Debian's."""
        if directory:
            RabbitMq.scripts = _scripts_in(directory)
            if RabbitMq.scripts is None:
                raise Failure(f"{directory}: expected rabbitmq-server in it, in sbin or in lib/rabbitmq/sbin")
            return
        if _scripts_in(PREFIX) is None and shutil.which("micromamba"):
            _install()
        RabbitMq.scripts = _scripts_in(PREFIX) or _scripts_in(DEBIAN_SCRIPTS)

    @staticmethod
    def missing():
        return None if RabbitMq.scripts else "rabbitmq-server (install micromamba, or use --rabbitmq)"

    def port(self, node):
        return 5771 + node + self.port_offset

    def stream_port(self, node):
        return 5971 + node + self.port_offset

    def mqtt_port(self, node):
        return 1882 + node + self.port_offset

    def tls_port(self, node: int) -> int:
        return 5760 + node + self.port_offset

    def api_port(self, node: int) -> int:
        return 15771 + node + self.port_offset

    def metrics_port(self, node: int) -> int:
        return 15791 + node + self.port_offset

    def _further_ports(self, node):
        ports = {"mqtt": [self.mqtt_port], "stream": [self.stream_port], "tls": [self.tls_port], "http": [self.api_port, self.metrics_port]}
        return [port(node) for name in self.further_protocols for port in ports[name]]

    def _distribution_port(self, node):
        return 5871 + node + self.port_offset

    def _epmd_port(self):
        return 4369 + self.port_offset

    def _environment(self, node):
        home = self.directory
        return {
            # A conda environment has its own Erlang.
            "PATH": f"{self.scripts.parent.parent.parent / 'bin'}:{os.environ['PATH']}",
            "LANG": "C.UTF-8",
            "HOME": str(home),
            # Ignores the package's settings in /etc/rabbitmq.
            "RABBITMQ_CONF_ENV_FILE": str(home / "rabbitmq-env.conf"),
            "RABBITMQ_CONFIG_FILE": str(home / f"rabbitmq-{node}.conf"),
            "RABBITMQ_ADVANCED_CONFIG_FILE": str(home / "advanced.config"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(home / "enabled_plugins"),
            "RABBITMQ_NODENAME": f"compare{node}@localhost",
            "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODE_PORT": str(self.port(node)),
            "RABBITMQ_DIST_PORT": str(self._distribution_port(node)),
            "RABBITMQ_MNESIA_BASE": str(home / "mnesia"),
            "RABBITMQ_LOG_BASE": str(home / "log"),
            "RABBITMQ_PID_FILE": str(home / f"node-{node}.pid"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
            # A late rabbitmqctl must not start a daemon.
            "RABBITMQ_CTL_ERL_ARGS": "-start_epmd false",
            # The script execs the Erlang VM.
            "RABBITMQ_ALLOW_INPUT": "1",
            "ERL_EPMD_PORT": str(self._epmd_port()),
            "ERL_EPMD_ADDRESS": "127.0.0.1",
        }

    def start(self):
        ports = [self._epmd_port()]
        for node in self.numbers():
            ports += [self.port(node), *self._further_ports(node), self._distribution_port(node)]
        require_free(ports, self.title)
        self._write_configuration()
        with open(self.directory / "epmd.log", "ab") as log:
            self.epmd = spawn(
                ["epmd", "-address", "127.0.0.1", "-port", self._epmd_port()], stdout=log, stderr=log,
                stdin=subprocess.DEVNULL, env=self._environment(1),
            )
        await_condition("epmd", lambda: is_taken(self._epmd_port()), 10)
        for node in self.numbers():
            self._launch(node)
            if self.scripts == DEBIAN_SCRIPTS:  # RabbitMQ 3 joins only running nodes, RabbitMQ 4 waits for all of its list.
                self._await_answer(node)
        for node in self.numbers():
            self._await_answer(node)
        self.await_serving()
        members = self._ctl("eval", "length(nodes()) + 1.").strip()
        if members != str(self.nodes):
            raise Failure(f"{self.title}: expected a cluster of {self.nodes} nodes, got {members}")

    def _write_configuration(self):
        self.directory.mkdir(parents=True, exist_ok=True)
        cookie = self.directory / ".erlang.cookie"
        cookie.write_text("quorate-compare")
        cookie.chmod(0o400)
        lines = ["cluster_formation.peer_discovery_backend = classic_config"]
        lines += [f"cluster_formation.classic_config.nodes.{n} = compare{n}@localhost" for n in self.numbers()]
        lines += ["log.file.level = warning", *self.settings]
        if self.scripts == DEBIAN_SCRIPTS:  # RabbitMQ 4 has no such delay, nor these settings.
            lines += ["cluster_formation.randomized_startup_delay_range.min = 0"]
            lines += ["cluster_formation.randomized_startup_delay_range.max = 1"]
        if "tls" in self.further_protocols:
            key, certificate = make_certificate(self.directory)
            lines += [f"ssl_options.keyfile = {key}", f"ssl_options.certfile = {certificate}", "ssl_options.verify = verify_none"]
        for node in self.numbers():
            listeners = {
                "stream": [f"stream.listeners.tcp.1 = 127.0.0.1:{self.stream_port(node)}", "stream.advertised_host = 127.0.0.1"],
                # By default a persistent session is not replicated, unlike those of the other brokers.
                "mqtt": [f"mqtt.listeners.tcp.1 = 127.0.0.1:{self.mqtt_port(node)}", "mqtt.durable_queue_type = quorum"],
                "tls": [f"listeners.ssl.1 = 127.0.0.1:{self.tls_port(node)}"],
                "http": ["management.tcp.ip = 127.0.0.1", f"management.tcp.port = {self.api_port(node)}",
                         "prometheus.tcp.ip = 127.0.0.1", f"prometheus.tcp.port = {self.metrics_port(node)}"],
            }
            of_node = [line for name in self.further_protocols for line in listeners[name]]
            (self.directory / f"rabbitmq-{node}.conf").write_text("\n".join(lines + of_node) + "\n")
        (self.directory / "rabbitmq-env.conf").write_text("")
        (self.directory / "advanced.config").write_text("[].\n")
        plugins = [f"rabbitmq_{plugin}" for name in self.further_protocols for plugin in PLUGINS[name]]
        (self.directory / "enabled_plugins").write_text(f"[{','.join(plugins)}].\n")

    def _launch(self, node):
        with open(self.directory / f"node-{node}.log", "ab") as log:
            self.processes[node] = spawn(
                [self.scripts / "rabbitmq-server", "-noinput"], env=self._environment(node), cwd=self.directory, stdout=log, stderr=log,
                stdin=subprocess.DEVNULL,
            )

    def _await_answer(self, node):
        await_condition(f"{self.title} node {node}", lambda: self._answers(node), 90)

    def _answers(self, node):
        if self.pid(node) is None:
            raise Failure(f"{self.title}: node {node} ended during its start; see {self.directory}/node-{node}.log")
        return all(map(is_taken, [self.port(node), *self._further_ports(node)]))

    def restart(self, node):
        self._launch(node)

    def stop(self):
        # The data is not used again, and the last node of an orderly stop waits for a majority.
        for process in self.processes.values():
            stop(process, 0)
        stop(self.epmd)

    def pid(self, node):
        process = self.processes.get(node)
        if process is None or process.poll() is not None or not is_alive(process.pid):
            return None
        return process.pid

    def leader_of(self, queue):
        for line in self._ctl("list_queues", "--silent", "--no-table-headers", "name", "leader").splitlines():
            columns = line.split("\t")
            if columns[0] == queue and (found := re.fullmatch(r"compare(\d+)@.*", columns[-1])):
                return int(found[1])
        raise Failure(f"{self.title}: the leader of {queue} is unknown")

    def leader_of_new(self, queue):
        """RabbitMQ's default is the node of the declaring client, and it moves no leader by itself. Asking would take seconds."""
        return 1

    def version(self):
        text = "io:format(\"~s on Erlang/OTP ~s\", [rabbit_misc:version(), rabbit_misc:otp_release()])."
        return self._ctl("eval", text).strip().removesuffix("ok").strip()

    def _ctl(self, *arguments):
        result = subprocess.run(
            [str(self.scripts / "rabbitmqctl"), "-n", "compare1@localhost", *arguments], env=self._environment(1),
            cwd=self.directory, capture_output=True, text=True, timeout=60, check=False,
        )
        if result.returncode != 0:
            raise Failure(f"rabbitmqctl {' '.join(arguments)}: {result.stderr.strip()[:400]}")
        return result.stdout

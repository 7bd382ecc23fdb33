"""A Prometheus that reads the nodes and evaluates the alerts every five seconds."""

import json
import os
import shutil
import signal
import time
import urllib.parse
from pathlib import Path
from typing import Any

import yaml
from alert_rules import list_rules, make_fast_copies
from checks import wait_for
from cluster import SCRAPER, password_of
from network import fetch
from processes import Daemon, run

ADDRESS = "127.0.0.1:9090"


class Prometheus:
    def __init__(self, run_directory: Path) -> None:
        self.directory = run_directory / "prometheus"
        self.daemon = Daemon(run_directory, "prometheus")
        self.targets: list[str] = []

    def start_anew(self, alerts: Path, hosts: list[str]) -> None:
        """The data of an earlier start stays in a directory of its own, so that its alerts do not count again."""
        self.daemon.stop()
        self.directory.mkdir(exist_ok=True)
        self.targets = [f"{host}:15692" for host in hosts]
        self.write_rules(alerts)
        self.write_configuration()
        self.daemon.start(["prometheus", f"--config.file={self.directory}/prometheus.yaml", f"--web.listen-address={ADDRESS}",
                           f"--storage.tsdb.path={self.directory}/data-{time.strftime('%Y%m%d-%H%M%S')}"])
        self.await_sight()

    def load_alerts(self, alerts: Path) -> None:
        self.write_rules(alerts)
        self.reload()

    def watch(self, hosts: list[str]) -> None:
        self.targets = [f"{host}:15692" for host in hosts]
        self.reload()

    def reload(self) -> None:
        self.write_configuration()
        os.kill(self.daemon.require_running(), signal.SIGHUP)

    def write_rules(self, alerts: Path) -> None:
        shutil.copyfile(alerts, self.directory / "alerts.yaml")
        (self.directory / "fast.yaml").write_text(yaml.safe_dump(make_fast_copies(yaml.safe_load(alerts.read_text()))))

    def write_configuration(self) -> None:
        (self.directory / "prometheus.yaml").write_text(yaml.safe_dump({
            "global": {"scrape_interval": "5s", "scrape_timeout": "5s", "evaluation_interval": "5s"},
            "rule_files": ["alerts.yaml", "fast.yaml"],
            "scrape_configs": [{"job_name": "quorate", "static_configs": [{"targets": self.targets}],
                                "basic_auth": {"username": SCRAPER, "password": password_of(SCRAPER)}}],
        }))
        run("promtool", "check", "config", self.directory / "prometheus.yaml")

    def call(self, path: str) -> Any:
        return json.loads(fetch(f"http://{ADDRESS}/api/v1/{path}"))["data"]

    def select(self, query: str) -> list[dict[str, str]]:
        """Returns the labels of each series that the query has now."""
        return [row["metric"] for row in self.call("query?" + urllib.parse.urlencode({"query": query}))["result"]]

    def await_sight(self) -> None:
        """Without this, a Prometheus that sees nothing would pass for one without alerts."""
        wait_for(f"that Prometheus reads all nodes and evaluates all rules (see {self.daemon.log})", self.find_blind_spots, 60)

    def find_blind_spots(self) -> list[str]:
        read = {labels["instance"] for labels in self.select("quorate_build")}
        wanted = {rule["alert"] for name in ("alerts.yaml", "fast.yaml") for rule in list_rules(yaml.safe_load((self.directory / name).read_text()))}
        working = {rule["name"] for rule in list_rules(self.call("rules")) if rule["health"] == "ok"}
        return [f"no metrics of {target}" for target in self.targets if target not in read] + [f"no result of {name}" for name in sorted(wanted - working)]

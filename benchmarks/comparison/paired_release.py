"""What --release makes of paired runs: the tables for the manual, and the figures from which the README gets its headlines."""
from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from .goals import FIGURES
from .headlines import Figure, Headlines
from .paired import Round
from .paired_works import AFTER_LOAD, BACKLOG, PATTERNS, WORKS, Work, named
from .processes import Failure
from .ratios import CONTROL_HIGH, CONTROL_LOW, Results, is_even, median, others, ratio
from .summary import (
    BASELINE,
    BEFORE,
    CONTROL,
    NATS,
    NATS_FORCED,
    PEERS,
    SUBJECT,
    TITLES,
)

PROMISES = {
    SUBJECT: "Quorate forces each message to disk before its confirm, also in a stream.",
    BASELINE: "RabbitMQ forces the messages of its quorum queues, which it uses here, but not those of its streams.",
    NATS: "By default, NATS JetStream forces nothing before a confirm.",
    NATS_FORCED: "NATS forces its messages with `sync_interval: always`.",
}


@dataclass(frozen=True)
class Row:
    """One figure of a workload in one run."""

    results: Results
    run: Results
    key: str

    @property
    def work(self) -> Work:
        return named(self.run["workload"])

    @property
    def rounds(self) -> list[Round]:
        return self.run["rounds"]

    def peers(self) -> list[str]:
        return [name for name in PEERS if name in self.rounds[0]]

    def figure(self) -> Figure:
        return Figure(
            self.work.name, self.key, self.work.describe(self.results["options"]), median(self.rounds, self.key, SUBJECT),
            {name: median(self.rounds, self.key, name) for name in self.peers()},
            {name: ratio(self.rounds, self.key, name).median for name in self.peers()},
        )

    def is_even(self) -> bool:
        return CONTROL in self.rounds[0] and is_even(ratio(self.rounds, self.key, CONTROL))

    def line(self, columns: Sequence[str]) -> str:
        cells = [self.work.describe(self.results["options"]), FIGURES[self.key], f"{self.run['loaded_s']:,}"]
        return f"| {' | '.join([*cells, median(self.rounds, self.key, SUBJECT), *map(self._cell, columns)])} |\n"

    def _cell(self, name: str) -> str:
        if name not in self.rounds[0]:
            return "–"
        found = ratio(self.rounds, self.key, name)
        return str(found) if name == CONTROL else f"{median(self.rounds, self.key, name)}: × {found}"


def all_figures(release: str, runs: Sequence[Results]) -> str:
    """Each run has its own table, because a ratio holds only between clusters that took turns."""
    _check(runs)
    machine = runs[0]["machine"]
    head = (
        f"Messages have 1 KiB of random bytes. The machine has {machine['cores']} cores ({machine['cpu']}) and {machine['memory_gib']} GiB of memory. "
        f"Quorate ran on Java {runs[0]['versions'][SUBJECT].partition(' on Java ')[2]}. {_promises(runs)}\n\n"
        f"{_legend(runs[0])} A ratio can differ from that of the two medians.\n"
    )
    return "\n".join([head, *(_section(release, results) for results in runs)])


def _section(release: str, results: Results) -> str:
    rows, columns = _rows(results), others(results["versions"])
    text = f"```\n{_command(results)}\n```\n\n{_head(release, results, columns)}{''.join(row.line(columns) for row in rows)}\n"
    if CONTROL in columns:
        text += (
            "The control is the ratio of Quorate to a second cluster of the same build, so its distance from 1 shows the error of a row. "
            f"It is between {CONTROL_LOW} and {CONTROL_HIGH} in {sum(row.is_even() for row in rows)} of the {len(rows)} rows. "
        )
    return f"{text}{_left_out(rows)}{_disturbance(results)}".rstrip() + "\n"


def headlines(release: str, runs: Sequence[Results]) -> Headlines:
    _check(runs)
    figures: dict[tuple[str, str], Figure] = {}
    for row in (row for results in runs for row in _rows(results) if row.peers()):
        figures.setdefault((row.work.name, row.key), row.figure())
    peers = {name: _title(runs, name) for name in PEERS if any(name in figure.ratios for figure in figures.values())}
    return Headlines(release, runs[0]["machine"]["cores"], peers, list(figures.values()))


def _check(runs: Sequence[Results]) -> None:
    measured = {row.work.name for results in runs for row in _rows(results)}
    missing = [work.name for work in WORKS if work.name not in measured] + [name for name in (BASELINE, CONTROL) if name not in runs[0]["versions"]]
    if missing:
        raise Failure(f"no figures for a release: the run lacks {', '.join(missing)}")
    if any(results["options"]["quick"] or results["options"]["java_options"] for results in runs):
        raise Failure("no figures for a release: expected a run without --quick and --java-options")
    # The texts of a release speak of three nodes with quorum queues.
    if any(named(run["workload"]) in PATTERNS for results in runs for run in results["runs"]):
        raise Failure("no figures for a release: expected a run without patterns")
    if len({results["versions"][SUBJECT] for results in runs}) > 1:
        raise Failure("no figures for a release: expected the same build of Quorate in all runs")


def _rows(results: Results) -> list[Row]:
    return [Row(results, run, key) for run in results["runs"] if "rounds" in run for key in named(run["workload"]).figures]


def _command(results: Results) -> str:
    versions, works = results["versions"], [run["workload"] for run in results["runs"]]
    words, peers = ["benchmarks/compare --paired"], [name for name in PEERS if name in versions]
    if BEFORE in versions:
        words.append(f"--before {versions[BEFORE].split()[0]}")
    if peers != ([] if BEFORE in versions else list(PEERS)):
        words.append(f"--brokers {','.join(peers) or SUBJECT}")
    if (CONTROL in versions) == (BEFORE in versions):
        words.append("--control" if CONTROL in versions else "--no-control")
    if len(works) < len(WORKS):
        words.append(f"--only {','.join(works)}")
    amounts = ["rounds", "broker_warm_up", "warm_up", "window", "rest", *(["backlog"] if BACKLOG in works else [])]
    return " ".join([*words, *(f"--{name.replace('_', '-')} {results['options'][name]}" for name in amounts)])


def _title(runs: Sequence[Results], name: str) -> str:
    version = next(results["versions"][name] for results in runs if name in results["versions"]).split()[0]
    forms = {BASELINE: "RabbitMQ {}", NATS: "NATS {}, no fsync", NATS_FORCED: "NATS {}, with fsync", BEFORE: "Quorate {}", CONTROL: "Control"}
    return forms[name].format(version.removeprefix("quorate-").removesuffix(".tar.gz"))


def _head(release: str, results: Results, columns: Sequence[str]) -> str:
    titles = " | ".join(_title([results], name) for name in columns)
    return f"| Load | Figure | Load before, s | Quorate {release} | {titles} |\n|---|---|---:|---:|{'---:|' * len(columns)}\n"


def _legend(results: Results) -> str:
    return (
        "A peer's cell has its figure, and how many times better Quorate is: the median of alternating rounds, with its quartiles in brackets. "
        f"After the cold rows, Quorate had a warm-up of {results['options']['broker_warm_up']} s at full speed, and each peer a fifth of that. "
        "Quorate gets faster under load, so each row says how much load it has had since its start."
    )


def _promises(runs: Sequence[Results]) -> str:
    return " ".join(text for name, text in PROMISES.items() if any(name in results["versions"] for results in runs))


def _left_out(rows: Sequence[Row]) -> str:
    return "".join(f"{reason} " for reason in dict.fromkeys(reason for row in rows for reason in row.run["left_out"].values()))


def _disturbance(results: Results) -> str:
    """The control cannot show this error, since both clusters of Quorate have the same neighbours."""
    loaded = [each for run in results["runs"] if run["workload"] not in (AFTER_LOAD, BACKLOG) for each in run.get("rounds", [])]
    names = [name for name in (SUBJECT, *PEERS) if any(name in each for each in loaded)]
    if len(names) < 2:
        return ""
    cores = "; ".join(f"{TITLES[name]}: {median(loaded, 'other_cores', name)}" for name in names)
    return f"A broker has an advantage if the waiting clusters and other programs take fewer cores during its turns. The medians were: {cores}."

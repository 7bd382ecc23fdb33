"""The text that --release makes of paired runs: all figures for the manual, and the best and the worst for the README."""
from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from .goals import FIGURES
from .paired import Round
from .paired_works import AFTER_LOAD, BACKLOG, WORKS, Work, named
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

HEADLINES_OF_A_KIND = 4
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

    def lead(self) -> float:
        """The ratio to the strongest peer."""
        return min(ratio(self.rounds, self.key, name).median for name in self.peers())

    def is_even(self) -> bool:
        return CONTROL in self.rounds[0] and is_even(ratio(self.rounds, self.key, CONTROL))

    def line(self, columns: Sequence[str], mark: str = "") -> str:
        cells = [self.work.describe(self.results["options"]) + mark, FIGURES[self.key], f"{self.run['loaded_s']:,}"]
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
    text = f"```\n{_command(results)}\n```\n\n{_head(release, [results], columns)}{''.join(row.line(columns) for row in rows)}\n"
    if CONTROL in columns:
        text += (
            "The control is the ratio of Quorate to a second cluster of the same build, so its distance from 1 shows the error of a row. "
            f"It is between {CONTROL_LOW} and {CONTROL_HIGH} in {sum(row.is_even() for row in rows)} of the {len(rows)} rows. "
        )
    return f"{text}{_left_out(rows)}{_disturbance(results)}".rstrip() + "\n"


def headlines(release: str, runs: Sequence[Results]) -> str:
    _check(runs)
    rows: dict[tuple[str, str], Row] = {}
    for row in (row for results in runs for row in _rows(results) if row.peers()):
        rows.setdefault((row.work.name, row.key), row)
    best, worst = best_and_worst(list(rows.values()))
    shown = best + worst
    columns = [name for name in PEERS if any(name in row.peers() for row in shown)]
    table = _head(release, runs, columns)
    for title, group in (("Best", best), ("Worst", worst)):
        table += f"| **{title}** |{' |' * (3 + len(columns))}\n" + "".join(row.line(columns, "" if row.is_even() else " †") for row in group)
    uneven = "" if all(row.is_even() for row in shown) else "† No second cluster of the same build came within 5 % of this figure. "
    return (
        f"Three nodes and the client share {runs[0]['machine']['cores']} cores, and messages have 1 KiB. "
        f"These rows are the best and the worst of {len(rows)}, by the ratio to the strongest peer. {_legend(runs[0])}\n\n"
        f"{table}\n{_promises(runs)} {_left_out(shown)}{uneven}{_disturbance(runs[0])}".rstrip() + "\n"
    )


def best_and_worst(rows: Sequence[Row]) -> tuple[list[Row], list[Row]]:
    """Each group has a workload only once, because the figures of a workload mostly say the same."""
    ranked = sorted(rows, key=Row.lead)
    worst = _first_of_each_work(ranked)
    return _first_of_each_work([row for row in reversed(ranked) if row not in worst]), worst[::-1]


def _first_of_each_work(rows: Sequence[Row]) -> list[Row]:
    first: dict[str, Row] = {}
    for row in rows:
        first.setdefault(row.work.name, row)
    return list(first.values())[:HEADLINES_OF_A_KIND]


def _check(runs: Sequence[Results]) -> None:
    measured = {row.work.name for results in runs for row in _rows(results)}
    missing = [work.name for work in WORKS if work.name not in measured] + [name for name in (BASELINE, CONTROL) if name not in runs[0]["versions"]]
    if missing:
        raise Failure(f"no figures for a release: the run lacks {', '.join(missing)}")
    if any(results["options"]["quick"] or results["options"]["java_options"] for results in runs):
        raise Failure("no figures for a release: expected a run without --quick and --java-options")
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


def _head(release: str, runs: Sequence[Results], columns: Sequence[str]) -> str:
    versions = {name: version.split()[0] for results in runs for name, version in results["versions"].items()}
    forms = {BASELINE: "RabbitMQ {}", NATS: "NATS {}, default", NATS_FORCED: "NATS {}, forced", BEFORE: "Quorate {}", CONTROL: "Control"}
    titles = [forms[name].format(versions[name].removeprefix("quorate-").removesuffix(".tar.gz")) for name in columns]
    return f"| Load | Figure | Load before, s | Quorate {release} | {' | '.join(titles)} |\n|---|---|---:|---:|{'---:|' * len(columns)}\n"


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
    return f"The waiting clusters and other programs took a median of this many cores in each broker's turns, and less favours it: {cores}."

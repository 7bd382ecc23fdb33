"""The results of a paired run: each ratio is taken within a round, and reported as the median of the rounds with its quartiles."""
from __future__ import annotations

import statistics
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .goals import FIGURES
from .paired import AFTER_LOAD, CPU, FIRST_MINUTE, P50, WORKS, Round, Work
from .processes import Failure
from .summary import BASELINE, BEFORE, CONTROL, SUBJECT, TITLES, number

Results = Mapping[str, Any]

CONTROL_LOW, CONTROL_HIGH = 0.95, 1.05
HEADLINES = (
    ("one-queue", "rate"), ("one-by-one", "rate"), ("other-node", "rate"), ("large", "rate"), ("application", CPU), ("application", P50),
    (FIRST_MINUTE, P50), (AFTER_LOAD, "rss_mib"),
)


@dataclass(frozen=True)
class Ratio:
    median: float
    quartiles: tuple[float, float] | None

    def __str__(self) -> str:
        return f"{self.median:.2f}" + (f" ({self.quartiles[0]:.2f}–{self.quartiles[1]:.2f})" if self.quartiles else "")


def ratio(rounds: Sequence[Round], key: str, other: str) -> Ratio:
    """How many times better Quorate is than the other cluster."""
    values = [(each[SUBJECT][key] / each[other][key]) ** (1 if key == "rate" else -1) for each in rounds if key in each[SUBJECT]]
    if len(values) == 1:
        return Ratio(values[0], None)
    low, median, high = statistics.quantiles(values, method="inclusive")
    return Ratio(median, (low, high))


def _median(rounds: Sequence[Round], key: str, name: str) -> str:
    return number(statistics.median(each[name][key] for each in rounds if key in each[name]))


def _is_even(control: Ratio) -> bool:
    return CONTROL_LOW <= control.median <= CONTROL_HIGH


def _work(name: str) -> Work:
    return next(work for work in WORKS if work.name == name)


def render_run(results: Results, run: Results) -> str:
    work = _work(run["workload"])
    head = f"{work.name}: {work.title.format_map(results['options'])}"
    if "error" in run:
        return f"{head}\n  failed: {run['error']}"
    rounds = run["rounds"]
    others = [name for name in (BASELINE, BEFORE, CONTROL) if name in rounds[0]]
    lines = [f"{head}; {len(rounds)} rounds, ended after {run['ended_s']} s"]
    for key, goal in work.goals.items():
        line = f"  {FIGURES[key]:37}{_median(rounds, key, SUBJECT):>8}"
        for name in others:
            found = ratio(rounds, key, name)
            line += f" | {name} {_median(rounds, key, name)}: × {found}"
            if name == BASELINE and goal:
                line += f", goal {goal:g} {'met' if found.median >= goal else 'MISSED'}"
            if name == CONTROL and not _is_even(found):
                line += " UNEVEN"
        lines.append(line)
    if work.name != AFTER_LOAD:
        beside = ", ".join(f"{name} {_median(rounds, 'other_cores', name)}" for name in (SUBJECT, *others))
        repeated = sum(figures.get("repeated", 0) for each in rounds for figures in each.values())
        lines.append(f"  cores used by others in the turns of {beside}; turns repeated for a new leader: {repeated}")
    return "\n".join(lines)


def render(results: Results) -> str:
    lines = [f"{TITLES[name]}: {version}" for name, version in results["versions"].items()]
    lines.append("Each line has Quorate's median, then that of each other cluster, and how many times better Quorate is (quartiles).")
    return "\n".join([*lines, *(render_run(results, run) for run in results["runs"])]) + "\n"


def all_figures(release: str, results: Results) -> str:
    rounds, machine, options = _released_rounds(results), results["machine"], results["options"]
    rows = [(work.name, key) for work in WORKS for key in work.goals]
    even = sum(_is_even(ratio(rounds[name], key, CONTROL)) for name, key in rows)
    flags = " ".join(f"--{name.replace('_', '-')} {options[name]:g}" for name in ("rounds", "broker_warm_up", "warm_up", "window", "rest"))
    return (
        f"Messages have 1 KiB. The machine has {machine['cores']} cores ({machine['cpu']}) and {machine['memory_gib']} GiB of memory. "
        f"Quorate ran on Java {results['versions'][SUBJECT].partition(' on Java ')[2]}.\n"
        "The brokers took turns, and were warm except in the rows marked as cold. A ratio is the median of the rounds' ratios, "
        "so it can differ from the ratio of the two medians. Its quartiles are in brackets.\n\n"
        f"```\nbenchmarks/compare --paired {flags}\n```\n\n{_table(release, results, rows, {'Ratio': BASELINE, 'Control': CONTROL})}\n"
        "The control is the ratio of Quorate to a second cluster of the same build, so its distance from 1 shows the error of a row. "
        f"It is between {CONTROL_LOW} and {CONTROL_HIGH} in {even} of the {len(rows)} rows.\n\n{_disturbance(rounds)}\n"
    )


def headlines(release: str, results: Results) -> str:
    """A figure whose control did not hold is only named."""
    rounds = _released_rounds(results)
    even = [(name, key) for name, key in HEADLINES if _is_even(ratio(rounds[name], key, CONTROL))]
    uneven = [f"*{_work(name).title.format_map(results['options'])}* ({FIGURES[key]})" for name, key in HEADLINES if (name, key) not in even]
    return (
        f"Three nodes and the client share {results['machine']['cores']} cores. Messages have 1 KiB, and RabbitMQ uses quorum queues. "
        "A ratio above 1 means that Quorate is better. It is the median of alternating rounds, with its quartiles in brackets. "
        f"{_disturbance(rounds)}\n\n{_table(release, results, even, {'Ratio': BASELINE})}\n"
        "In each of these rows, a second cluster of the same build came within 5 % of the first."
        + (f" These rows are left out, because that control did not hold: {'; '.join(uneven)}.\n" if uneven else "\n")
    )


def _disturbance(rounds: Mapping[str, Sequence[Round]]) -> str:
    """The control cannot show this error, since both clusters of Quorate have the same neighbours."""
    loaded = [each for name, of_work in rounds.items() if name != AFTER_LOAD for each in of_work]
    return (
        f"The waiting clusters and other programs took a median of {_median(loaded, 'other_cores', BASELINE)} cores in RabbitMQ's turns "
        f"and {_median(loaded, 'other_cores', SUBJECT)} in Quorate's, which favours the broker with the lower figure."
    )


def _released_rounds(results: Results) -> dict[str, list[Round]]:
    rounds = {run["workload"]: run["rounds"] for run in results["runs"] if "rounds" in run}
    missing = [work.name for work in WORKS if work.name not in rounds] + [name for name in (BASELINE, CONTROL) if name not in results["versions"]]
    if missing:
        raise Failure(f"no figures for a release: the run lacks {', '.join(missing)}")
    if results["options"]["quick"] or results["options"]["java_options"]:
        raise Failure("no figures for a release: expected a run without --quick and --java-options")
    return rounds


def _table(release: str, results: Results, rows: Sequence[tuple[str, str]], columns: Mapping[str, str]) -> str:
    rounds = _released_rounds(results)
    text = f"| Load | Figure | RabbitMQ {results['versions'][BASELINE].split()[0]} | Quorate {release} | {' | '.join(columns)} |\n"
    text += f"|---|---|---:|---:|{'---:|' * len(columns)}\n"
    for name, key in rows:
        cells = [_work(name).title.format_map(results["options"]), FIGURES[key]]
        cells += [_median(rounds[name], key, broker) for broker in (BASELINE, SUBJECT)]
        cells += [str(ratio(rounds[name], key, other)) for other in columns.values()]
        text += f"| {' | '.join(cells)} |\n"
    return text

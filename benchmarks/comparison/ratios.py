"""The results of a paired run: each ratio is taken within a round, and reported as the median of the rounds with its quartiles."""
from __future__ import annotations

import statistics
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .paired import Round
from .paired_works import AFTER_LOAD, MORE_IS_BETTER, RELEASE_0_3, Work, named
from .summary import BEFORE, CONTROL, PEERS, SUBJECT, TITLES, number

Results = Mapping[str, Any]

CONTROL_LOW, CONTROL_HIGH = 0.95, 1.05


@dataclass(frozen=True)
class Ratio:
    median: float
    quartiles: tuple[float, float] | None

    def __str__(self) -> str:
        return f"{self.median:.2f}" + (f" ({self.quartiles[0]:.2f}–{self.quartiles[1]:.2f})" if self.quartiles else "")


def ratio(rounds: Sequence[Round], key: str, other: str) -> Ratio:
    """How many times better Quorate is than the other cluster."""
    values = [(each[SUBJECT][key] / each[other][key]) ** (1 if key in MORE_IS_BETTER else -1) for each in rounds if key in each[SUBJECT]]
    if len(values) == 1:
        return Ratio(values[0], None)
    low, middle, high = statistics.quantiles(values, method="inclusive")
    return Ratio(middle, (low, high))


def median(rounds: Sequence[Round], key: str, name: str) -> str:
    return number(statistics.median(each[name][key] for each in rounds if key in each.get(name, ())))


def is_even(control: Ratio) -> bool:
    return CONTROL_LOW <= control.median <= CONTROL_HIGH


def others(names: Collection[str]) -> list[str]:
    """The clusters that Quorate is compared with, in the order of the reports."""
    return [name for name in (*PEERS, BEFORE, CONTROL) if name in names]


def _goal(results: Results, work: Work, key: str, name: str) -> float | None:
    is_release = name == BEFORE and results["versions"][name].startswith(RELEASE_0_3)
    return work.goals.get((key, RELEASE_0_3 if is_release else name))


def render_run(results: Results, run: Results) -> str:
    work = named(run["workload"])
    head = f"{work.name}: {work.describe(results['options'])}"
    if "error" in run:
        return f"{head}\n  failed: {run['error']}"
    rounds = run["rounds"]
    names = others(rounds[0])
    lines = [f"{head}; {len(rounds)} rounds after {run.get('loaded_s', '?')} s of load, ended after {run['ended_s']} s"]
    for key in work.figures:
        line = f"  {work.label(key):37}{median(rounds, key, SUBJECT):>8}"
        for name in names:
            found = ratio(rounds, key, name)
            line += f" | {name} {median(rounds, key, name)}: × {found}"
            if goal := _goal(results, work, key, name):
                line += f", goal {goal:g} {'met' if found.median >= goal else 'MISSED'}"
            if name == CONTROL and not is_even(found):
                line += " UNEVEN"
        lines.append(line)
    if work.name != AFTER_LOAD:
        beside = ", ".join(f"{name} {median(rounds, 'other_cores', name)}" for name in (SUBJECT, *names))
        repeated = sum(figures.get("repeated", 0) for each in rounds for figures in each.values())
        lines.append(f"  cores used by others in the turns of {beside}; turns repeated for a new leader: {repeated}")
    lines += [f"  {reason}" for reason in dict.fromkeys(run.get("left_out", {}).values())]
    return "\n".join(lines)


def render(results: Results) -> str:
    lines = [f"{TITLES[name]}: {version}" for name, version in results["versions"].items()]
    lines.append("Each line has Quorate's median, then that of each other cluster, and how many times better Quorate is (quartiles).")
    return "\n".join([*lines, *(render_run(results, run) for run in results["runs"])]) + "\n"

"""Tests the choice of parts, and that its tables agree with the sources. Each .ci/run begins with these tests."""

import hashlib
import re
import unittest

from choice import for_changes, for_gate, for_names
from parts import ALL, CHAOS_RUNS, CORE, SUBJECTS, TAGS, expand
from sources import ROOT, read_sources
from subjects import TABLE

COMMITS = [hashlib.sha256(str(number).encode()).hexdigest() for number in range(1000)]
MQTT = "amqp-frontend/src/main/java/io/quorate/mqtt/Will.java"


class ChoiceTest(unittest.TestCase):
    def test_the_gate_has_the_core_two_chaos_runs_and_one_further_part(self) -> None:
        for choice in map(for_gate, COMMITS):
            self.assertLess(CORE, choice.parts)
            self.assertEqual(len(choice.parts - CORE), 1)
            self.assertEqual(len(set(choice.chaos_runs)), 2)

    def test_the_gates_of_many_commits_leave_out_only_the_bare_debian_and_timing(self) -> None:
        self.assertEqual(set.intersection(*(set(for_gate(commit).left_out()) for commit in COMMITS)), {"readme", "timing"})

    def test_the_gate_names_what_it_leaves_out(self) -> None:
        choice = for_gate(COMMITS[0])
        chosen = [*choice.parts - {"verify"}, *(f"chaos/{run}" for run in choice.chaos_runs)]
        self.assertCountEqual(chosen + choice.left_out(), [*ALL, *(f"chaos/{run}" for run in CHAOS_RUNS)])

    def test_all_has_each_tag_and_each_chaos_run(self) -> None:
        self.assertLess(TAGS | {"readme", "timing"}, for_names(["all"]).parts)
        self.assertEqual(for_names(["all"]).left_out(), [])

    def test_a_step_stands_for_its_parts(self) -> None:
        self.assertEqual(for_names(["replication", "mqtt"]).parts, {"raft", "cluster", "shards", "mqtt"})

    def test_an_unknown_name_is_refused(self) -> None:
        self.assertRaisesRegex(ValueError, "unknown part 'mqt'", for_names, ["lint", "mqt"])

    def test_a_change_selects_the_subjects_of_its_paths(self) -> None:
        choice = for_changes(COMMITS[0], [MQTT, "admin-api/cli/pom.xml", "CHANGELOG.md"], {})
        self.assertEqual(choice.parts, {"static", "node/", "amqp-frontend/", "admin-api/", "mqtt", "commands"})

    def test_a_change_of_the_model_selects_no_test_of_the_adapter(self) -> None:
        choice = for_changes(COMMITS[0], ["raft-queue/raft/src/model/floor.pml"], {})
        self.assertEqual(choice.parts, {"static", "node/", "raft-queue/", "model"})

    def test_a_changed_test_selects_its_own_subject(self) -> None:
        path = "chaos-tests/src/test/java/FailoverIT.java"
        self.assertEqual(for_changes(COMMITS[0], [path], {path: {"failover", "timing"}}).parts, {"static", "node/", "chaos-tests/", "failover"})

    def test_an_end_to_end_test_without_a_tag_selects_verify(self) -> None:
        path = "chaos-tests/smoke/src/test/java/KilledNodeIT.java"
        self.assertEqual(for_changes(COMMITS[0], [path], {path: set()}).parts, {"static", "verify"})

    def test_an_unknown_path_selects_all_subjects(self) -> None:
        for path in ("pom.xml", "new-module/Main.java"):
            self.assertEqual(for_changes(COMMITS[0], [MQTT, path], {}).parts, SUBJECTS | {"verify"})


class TablesTest(unittest.TestCase):
    def test_the_table_of_paths_names_only_subjects(self) -> None:
        self.assertLessEqual(expand(" ".join(TABLE.values())), SUBJECTS | {"verify"})

    def test_each_tag_is_a_part(self) -> None:
        unknown = [f"{source.path}: {tag}" for source in read_sources() for tag in source.tags - TAGS]
        self.assertFalse(unknown, f"expected one of {sorted(TAGS)}")

    def test_a_test_with_a_time_limit_also_has_a_subject(self) -> None:
        self.assertFalse([source.path for source in read_sources() if source.tags == {"timing"}])

    def test_the_chaos_runs_are_those_of_the_short_suite_and_backlog(self) -> None:
        suite = (ROOT / "chaos-tests/src/main/java/io/quorate/chaos/run/Suite.java").read_text(encoding="utf-8")
        self.assertEqual([name.lower().replace("_", "-") for name in re.findall(r"Workloads\.([A-Z_]+)", suite)] + ["backlog"], CHAOS_RUNS)

"""Tests the counting on made-up results: python3 -m unittest discover real-stores/false-alarms"""

import contextlib
import io
import json
import sys
import tempfile
import unittest
from pathlib import Path

import count  # It makes the modules of ../benchmark importable.
import known_bugs
import parts
import scoreboard
import tally
from parts import Part
from tally import Alarm, Json, Tally

CATALOGUE = known_bugs.parse("""
subject = [{ store = "kv", version = "1", source = "pip", packages = ["kv"] }]
[[bug]]
store = "kv"
versions = ["1"]
what = "Several."
trigger = "a kill"
match = [
  { symptom = '^(wrong-value|recovers)$', needs = ["kill"] },
  { symptom = 'index # is out of range', needs = [], may_need = ["kill"] },
  { symptom = '^node-stays-down$', node_logged = 'restart required', needs = ["kill"] },
  { symptom = '^recovers$', node_logged = '(?s)founder.*damaged', needs = ["kill"] },
]
""")


def bug_of(group: known_bugs.Group) -> known_bugs.Bug | None:
    return CATALOGUE.bug_of(CATALOGUE.subjects[0], group)


def finding(symptom: str, *needs: str, **more: object) -> Json:
    cause: Json = {"id": "+".join([symptom, *needs]), "weight": "wrong-answer", "symptom": symptom, "needs": needs}
    cause.update({"workloads": [], "first_after_seconds": 1})
    return {"cause": cause, "directory": f"runs/{symptom}", "violated": [["check", "why"]], **more}


def hunt(**changes: object) -> Json:
    counts = {"episodes": 8, "faults": {"kill": 3, "pause": 4}, "undecided": [], "calls": 90}
    return {**counts, "findings": [], "interrupted": False, **changes}


def run(ending: str = "as-expected", classes: str = "kill", **violations: str) -> Json:
    checks: list[Json] = [{"name": "election-safety", "verdict": {"verdict": "holds"}}]
    harms = {"linearizable": "wrong-value", "lost_commits": "lost-write", "stale_read": "stale-read"}
    harms |= {"recovers": "cluster-down", "nodes_stay_up": "node-down", "commit_advances": "stuck-node"}
    for name, text in violations.items():
        verdict = {"verdict": "violated", "summary": "why", "evidence": [{"what": text}]}
        checks.append({"name": name.replace("_", "-"), "harm": harms[name], "verdict": verdict})
    facts = {"suite": "kill", "directory": "runs/kill", "headline": "it broke", "faults": {"installed": 2}}
    return {**facts, "exit": ending, "checks": checks, "exercised": {"classes": dict.fromkeys(classes.split(), 1)}}


def suites(*runs: Json) -> Tally:
    return tally.of_suites({"runs": runs, "problems": []}, bug_of)


class Hunts(unittest.TestCase):
    def test_a_clean_hunt_passes(self) -> None:
        counts = tally.of_hunt(hunt(undecided=[{"why": "a step was missed", "count": 2}]), 0, bug_of)
        self.assertEqual(counts, Tally(episodes=8, faults=7, undecided=2))
        self.assertEqual(counts.exit_code(), 0)

    def test_only_a_traced_bug_is_no_false_alarm(self) -> None:
        counts = tally.of_hunt(hunt(findings=[finding("wrong-value", "kill")]), 1, bug_of)
        self.assertEqual((counts.traced, counts.exit_code()), (1, 0))
        counts = tally.of_hunt(hunt(findings=[finding("wrong-value", "pause")]), 1, bug_of)
        self.assertEqual(counts.alarms, [Alarm("wrong-value+pause", "check: why", "runs/wrong-value")])
        self.assertEqual(counts.exit_code(), 1)

    def test_a_traced_bug_does_not_hide_what_was_merged_into_it(self) -> None:
        merged = finding("wrong-value", "kill", also=[finding("node-stays-down", "kill")])
        counts = tally.of_hunt(hunt(findings=[merged]), 1, bug_of)
        self.assertEqual([alarm.id for alarm in counts.alarms], ["node-stays-down+kill"])

    def test_a_traced_bug_does_not_make_an_incomplete_hunt_pass(self) -> None:
        lacks: list[Json] = [{"episodes": 4}, {"faults": {}}, {"calls": 0}, {"undecided": [{"why": "frozen", "count": 3}]}]
        for lack in [*lacks, {"interrupted": True}, {"error": "no sandbox"}, {"has_unconfirmed_outage": True}]:
            result = hunt(findings=[finding("wrong-value", "kill")], **lack)
            self.assertEqual(tally.of_hunt(result, 1, bug_of).exit_code(), 2, lack)

    def test_an_unfinished_outage_is_traced_only_through_the_log_of_the_awaited_node(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

        def unfinished(name: str, reason: str) -> str:
            for node, line in [("n1", "ready"), ("n2", "restart required")]:
                (folder / name / "nodes" / node).mkdir(parents=True)
                (folder / name / "nodes" / node / "timed.log").write_text(line)
            checks = [{"name": "recovers", "verdict": {"verdict": "inconclusive", "reason": reason}}]
            verdict = {**run("inconclusive"), "directory": str(folder / name), "checks": checks}
            (folder / name / "verdict.json").write_text(json.dumps(verdict))
            return str(folder / name)

        known = unfinished("known", "the run ended while it was waiting for n2 to come back")
        unknown = unfinished("unknown", "the run ended while it was waiting for n1 to come back")
        cluster = unfinished("cluster", "no write was acknowledged")
        for runs, code in [([known], 0), ([unknown], 2), ([cluster], 2), ([known, unknown], 2)]:
            result = hunt(findings=[finding("wrong-value", "kill")], has_unconfirmed_outage=True, unfinished_runs=runs)
            self.assertEqual(tally.of_hunt(result, 1, bug_of).exit_code(), code, runs)

    def test_a_hunt_without_a_verdict_does_not_pass(self) -> None:
        for code in (2, 4, 64, 70, 77, 130):
            self.assertEqual(tally.of_hunt(hunt(), code, bug_of).exit_code(), 2, code)


class Suites(unittest.TestCase):
    def test_a_run_is_one_false_alarm(self) -> None:
        counts = suites(run(), run("differs", "pause", linearizable="", lost_commits=""))
        alarm = Alarm("suite kill", "linearizable: why", "runs/kill")
        self.assertEqual(counts, Tally(faults=4, suite_runs=2, alarms=[alarm]))

    def test_some_of_the_faults_may_be_the_trigger_of_a_bug(self) -> None:
        self.assertEqual(suites(run("differs", "kill pause", stale_read="")).traced, 1)
        self.assertEqual(suites(run("differs", "", stale_read="")).traced, 0)

    def test_the_steps_of_a_scenario_count_as_faults(self) -> None:
        def traced(step: str) -> int:
            return suites({**run("differs", "", linearizable="x"), "steps": [{"step": step, "came": "done"}]}).traced

        self.assertEqual([traced("kill: n1"), traced("pause: n1")], [1, 0])

    def test_each_violated_check_needs_a_match(self) -> None:
        self.assertEqual(suites(run("differs", stale_read="", commit_advances="")).exit_code(), 1)

    def test_an_outage_of_the_cluster_is_traced_through_a_crash(self) -> None:
        self.assertEqual(suites(run("differs", recovers="")).exit_code(), 1)
        self.assertEqual(suites(run("differs", recovers="", nodes_stay_up="index 17 is out of range")).traced, 1)
        self.assertEqual(suites(run("differs", recovers="", nodes_stay_up="out of memory")).exit_code(), 1)

    def test_a_node_that_stays_down_is_traced_only_through_its_own_log(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for node, line in [("n1", "ready"), ("n2", "restart required")]:
            (folder / "nodes" / node).mkdir(parents=True)
            (folder / "nodes" / node / "timed.log").write_text(line)
        for nodes, traced in [("n2", 1), ("n1", 0), ("n1 n2", 0), ("n2 n3", 0)]:
            outage = {**run("differs", recovers=""), "directory": str(folder)}
            outage["checks"][-1]["verdict"]["summary"] = f"{nodes} did not recover in the 9 s after everything was healed"
            self.assertEqual(suites(outage).traced, traced, nodes)

    def test_an_outage_of_the_cluster_is_traced_through_the_log_of_one_node(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        no_writes = "no write was acknowledged in the 9s after everything was healed"
        for summary, logs, traced in [
            (no_writes, ["waiting", "founder, damaged"], 1),
            (no_writes, ["founder", "damaged"], 0),
            ("n1 n3 did not recover", ["waiting", "founder, damaged"], 0),
        ]:
            for node, line in zip(["n1", "n2"], logs, strict=True):
                (folder / "nodes" / node).mkdir(parents=True, exist_ok=True)
                (folder / "nodes" / node / "timed.log").write_text(line)
            outage = {**run("differs", recovers=""), "directory": str(folder)}
            outage["checks"][-1]["verdict"]["summary"] = summary
            self.assertEqual(suites(outage).traced, traced, (summary, logs))

    def test_few_runs_may_lack_a_verdict(self) -> None:
        counts = suites(run(), run("vacuous"))
        self.assertEqual((counts.undecided, counts.exit_code()), (1, 0))
        self.assertEqual(suites(run(), run("vacuous"), run("inconclusive")).exit_code(), 2)

    def test_a_control_has_to_be_caught(self) -> None:
        self.assertEqual(tally.of_control(suites(run(), run("differs", "pause", lost_commits=""))).exit_code(), 0)
        self.assertEqual(tally.of_control(suites(run(), run())).exit_code(), 2)

    def test_a_failure_of_the_harness_is_no_pass(self) -> None:
        self.assertEqual(suites(*[run()] * 9, run("harness")).problems, ["kill: it broke"])
        self.assertEqual(tally.of_suites({"runs": [run()], "problems": ["no FUSE"]}, bug_of).exit_code(), 2)
        self.assertEqual(suites().exit_code(), 2)


class Table(unittest.TestCase):
    def test_parts_add_up_by_store_and_load(self) -> None:
        text = scoreboard.markdown({
            Part("a", "quiet", "hunt", 1): Tally(episodes=5, faults=20, undecided=1),
            Part("a", "quiet", "suites", 1): Tally(faults=3, suite_runs=2, alarms=[Alarm("x", "two\nlines", "runs/x")]),
            Part("a", "busy", "hunt", 1): Tally(episodes=1, traced=1, problems=["too little"]),
            Part("b", "quiet", "hunt", 1): Tally(problems=["not installed"]),
        })
        self.assertEqual(text.splitlines()[2:6], [
            "| a | quiet | 5 | 23 | 2 | 0 | 0 | 1 | 0 | 1 |",
            "| a | busy | 1 | 0 | 0 | 0 | 0 | 0 | 1 | 0, incomplete |",
            "| b | quiet | 0 | 0 | 0 | 0 | 0 | 0 | 0 | not run |",
            "| total |  | 6 | 23 | 2 | 0 | 0 | 1 | 1 | 1, incomplete |",
        ])
        self.assertIn("* a, quiet, `x`: two lines (`runs/x`)\n", text)
        self.assertIn("* `b/quiet-hunt-1`: not installed\n", text)
        self.assertTrue(text.endswith("FAIL: there are false alarms."))

    def test_no_part_is_no_pass(self) -> None:
        self.assertIn("INCONCLUSIVE", scoreboard.markdown({}))

    def test_the_list_names_only_files_and_subjects_that_exist(self) -> None:
        subjects = [subject.name for subject in known_bugs.load().subjects]
        for store in parts.parse(parts.STORES.read_text()):
            self.assertIn(store.subject, ["", *subjects] if store.group == "real" else [""])
            for name in [store.file, *store.suites]:
                self.assertTrue(not name.endswith(".yaml") or Path(parts.located(name)).exists(), name)


class Command(unittest.TestCase):
    """A script stands in for raftcheck. It counts its calls, and answers with the file beside it."""

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.program = self.folder / "raftcheck"
        self.program.write_text('#!/bin/sh\necho >>"$0.calls"\n. "$0.answer"\n')
        self.program.chmod(0o755)

    def count(self, result: Json, code: int, *arguments: str) -> tuple[int, int, str]:
        """The exit code, the calls so far, and the table."""
        self.program.with_suffix(".answer").write_text(f"echo '{json.dumps(result)}'; exit {code}")
        common = ["--raftcheck", str(self.program), "--out", str(self.folder / "out"), "--kind", "hunt", "--load", "quiet"]
        with contextlib.redirect_stdout(io.StringIO()) as table, contextlib.redirect_stderr(io.StringIO()):
            code = count.main([*common, *arguments])
        return code, len(self.program.with_suffix(".calls").read_text()), table.getvalue()

    def test_only_parts_without_a_verdict_run_again(self) -> None:
        self.assertEqual(self.count({}, 70, "--only", "quorum")[:2], (2, 1))
        self.assertEqual(self.count(hunt(), 0, "--only", "quorum")[:2], (0, 2))
        self.assertEqual(self.count(hunt(), 0, "--only", "quorum")[:2], (0, 2))

    def test_later_parts_add_to_a_false_alarm(self) -> None:
        self.count(hunt(findings=[finding("wrong-value", "kill")], interrupted=True), 1, "--only", "quorum")
        self.assertEqual(self.count(hunt(), 0, "--only", "quorum", "cleanup")[:2], (1, 2))
        code, calls, table = self.count(hunt(), 0, "--only", "cleanup", "--seed", "2")
        self.assertEqual((code, calls), (1, 3))
        self.assertIn("| cleanup | quiet | 16 | 14 |", table)

    def test_each_gate_is_a_part_and_has_to_test_a_rule(self) -> None:
        def gate(*outcomes: str) -> Json:
            return {"runs": [run()], "problems": [], "gate": {"rules": [{"outcome": outcome} for outcome in outcomes]}}

        arguments = ["--kind", "gate", "--gates", "3", "--only", "gokv", "quorum"]
        self.assertEqual(self.count(gate("not-tested"), 0, *arguments)[:2], (2, 3))
        code, calls, table = self.count(gate("held", "held", "not-tested"), 0, *arguments)
        self.assertEqual((code, calls), (0, 6))
        self.assertIn("| gokv | quiet | 0 | 6 | 3 | 3 | 6 |", table)

    def test_a_missing_store_has_not_run(self) -> None:
        code, calls, table = self.count(hunt(), 0, "--only", "quorum", "nats", "--programs", str(self.folder))
        self.assertEqual((code, calls), (2, 1))
        self.assertIn("| nats | quiet | 0 | 0 | 0 | 0 | 0 | 0 | 0 | not run |", table)

    def test_the_results_of_two_builds_do_not_mix(self) -> None:
        self.count(hunt(), 0, "--only", "quorum")
        with self.assertRaises(SystemExit):
            self.count(hunt(), 0, "--only", "quorum", "--raftcheck", sys.executable)

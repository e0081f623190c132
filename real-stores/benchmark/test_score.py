"""Tests score.py on made-up results: python3 -m unittest discover real-stores/benchmark"""

import contextlib
import io
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import debian_sid
import known_bugs
import score
from known_bugs import Group
from table import Result, Score, report

STORES = Path(__file__).resolve().parents[1]
PAGE = STORES.parent / "docs/evidence/track-record.md"
TEXT = """
subject = [
  { store = "kv", version = "1", source = "pip", packages = ["kv"], program = "{prefix}/bin/kv" },
  { store = "kv", version = "2", source = "pip", packages = ["kv"], current = true },
]
[[bug]]
store = "kv"
versions = ["1"]
mended = "2"
what = "Lost."
trigger = "a crash"
report = "https://example.org/team/kv/issues/7"
match = [{ symptom = '^lost-commits$', point = 'log', needs = ["kill"], may_need = ["pause"] }]
[[bug]]
store = "kv"
versions = ["1", "2"]
what = "Weak."
trigger = "a kill"
by_design = true
match = [{ weight = 'wrong-answer', needs = ["kill"] }]
[[bug]]
store = "kv"
versions = ["1"]
what = "Hidden."
trigger = "luck"
draft = "hidden"
"""
KNOWN = known_bugs.parse(TEXT)


def finding(**changes: object) -> dict[str, Any]:
    cause = {"id": "lost", "weight": "wrong-answer", "symptom": "lost-commits", "needs": ["kill"], "point": "write log"}
    cause["found_by"] = "rounds"
    return {"directory": "runs/1", "cause": {**cause, "workloads": ["set", "cas"], "first_after_seconds": 75, **changes}}


def group(**changes: object) -> Group:
    return Group.of(finding(**changes))


class Matching(unittest.TestCase):
    def what(self, **changes: object) -> str | None:
        bug = KNOWN.bug_of(KNOWN.subjects[0], group(**changes))
        return bug.what if bug else None

    def test_a_group_counts_for_the_first_bug_that_matches(self) -> None:
        self.assertEqual(self.what(), "Lost.")
        self.assertEqual(self.what(point=None), "Weak.")

    def test_a_cause_needs_all_required_events_and_no_others(self) -> None:
        self.assertEqual(self.what(needs=["pause", "kill"]), "Lost.")
        for needs in [[], ["pause"], ["kill", "disk-error"]]:
            self.assertIsNone(self.what(needs=needs))

    def test_only_a_proven_stall_makes_it_another_bug(self) -> None:
        needs = ["kill", "stall-thread"]
        self.assertEqual(self.what(needs=needs, proven_needs=["kill"]), "Lost.")
        self.assertIsNone(self.what(needs=needs, proven_needs=needs))

    def test_a_matcher_searches_all_workloads_of_a_group(self) -> None:
        matcher = known_bugs.parse_matcher({"weight": "wrong", "workload": "cas", "needs": ["kill"]})
        self.assertTrue(matcher.matches(group()))
        self.assertFalse(matcher.matches(group(workloads=["set"])))

    def test_a_matcher_can_demand_the_size_of_the_cluster(self):
        matcher = known_bugs.parse_matcher({"weight": "wrong", "nodes": "^1$", "needs": ["kill"]})
        suites = ["system:\n  nodes: 1\n", "system: { nodes: 13 }", ""]
        self.assertEqual([matcher.matches(Group.of({**finding(), "suite": suite})) for suite in suites], [True, False, False])

    def test_a_matcher_can_demand_the_words_of_the_proof(self):
        matcher = known_bugs.parse_matcher({"weight": "wrong", "proof": "^G2", "needs": ["kill"]})
        checks = [[["isolation", "G2: T1 read"]], [["isolation", "G0: T1 wrote"]], []]
        self.assertEqual([matcher.matches(Group.of({**finding(), "violated": one})) for one in checks], [True, False, False])

    def test_a_matcher_can_demand_a_line_of_a_log(self):
        matcher = known_bugs.parse_matcher({"weight": "wrong", "logged": "Bad magic", "needs": ["kill"]})
        run = Path(self.enterContext(tempfile.TemporaryDirectory()))
        found = Group.of({**finding(), "directory": str(run)})
        self.assertFalse(matcher.matches(found))
        for node, line, matches in [("n1", b"ready \xff", False), ("n2", b"Bad magic header", True)]:
            (run / "nodes" / node).mkdir(parents=True)
            (run / "nodes" / node / "timed.log").write_bytes(line)
            self.assertEqual(matcher.matches(found), matches)

    def test_a_matcher_can_demand_what_a_node_logged_after_its_stale_read(self):
        matcher = known_bugs.parse_matcher({"weight": "wrong", "reader_logged": "no quorum", "needs": ["kill"]})
        run = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for node, log in [("n1", "   9.500000 n1 err no quorum\n  12.000000 n1 err ready\n"), ("n2", "  12.000000 n2 err ready\n")]:
            (run / "nodes" / node).mkdir(parents=True)
            (run / "nodes" / node / "timed.log").write_text(log)
        for proof, matches in [
            ("At 9.000 s, n1 returned the older value 5", True),
            ("At 10.000 s, n1 returned the older value 5", False),
            ("At 9.000 s, n2 returned the older value 5", False),
            ("At 9.000 s, n3 returned the older value 5", False),
            ("n1 did not recover", False),
        ]:
            with self.subTest(proof):
                found = Group.of({**finding(), "directory": str(run), "violated": [["linearizable", proof]]})
                self.assertEqual(matcher.matches(found), matches)

    def test_a_logged_exception_counts_only_for_a_matcher_that_asks_for_one(self):
        logged = Group.of_exception({"type": "Oops", "frame": "sync", "first_after_seconds": 3, "directory": "runs/2"})
        matcher = {"symptom": "Oops at sync", "needs": []}
        self.assertFalse(known_bugs.parse_matcher(matcher).matches(logged))
        self.assertTrue(known_bugs.parse_matcher({**matcher, "weight": "warning"}).matches(logged))

    def test_each_scored_bug_has_a_suite_and_a_matcher_or_a_reason(self):
        known = known_bugs.load()
        for bug in known.bugs:
            if bug.counts and known.subject_of_suite(bug).scored:
                with self.subTest(bug.what):
                    self.assertTrue(bug.matchers and (score.SUITES / f"{bug.suite}.yaml").exists())

    def test_mistakes_in_the_catalogue_are_refused(self) -> None:
        for right, wrong in [("point =", "piont ="), ('mended = "2"', 'mended = "3"'), ("'log'", "'('"), ("what", "x")]:
            with self.subTest(wrong), self.assertRaises(ValueError):
                known_bugs.parse(TEXT.replace(right, wrong))

    def test_a_held_back_bug_must_be_untuned(self) -> None:
        with self.assertRaisesRegex(ValueError, "untuned"):
            known_bugs.parse(TEXT + "held_back = true")

    def test_the_shipped_catalogue_names_shipped_stores(self) -> None:
        for subject in known_bugs.load().subjects:
            self.assertTrue((STORES.parent / f"stores/files/{subject.store}.yaml").exists())

    def test_the_shipped_catalogue_names_every_draft_and_no_other(self) -> None:
        drafts = {path.stem for path in STORES.glob("reports/*.md")}
        self.assertEqual({bug.draft for bug in known_bugs.load().bugs if bug.draft}, drafts)


class Table(unittest.TestCase):
    def test_rows_and_totals(self) -> None:
        merged = Group.of(finding(id="merged"), finding())
        groups = [group(), merged, group(id="again", first_after_seconds=90), group(id="odd", needs=[], point=None)]
        old = Result(groups, 40, 600, faults=9, worker_seconds={"rounds": 30, "leaks": 10})
        new = Result([group(point=None, first_after_seconds=3)], 1, 30)
        scored = Score(KNOWN, {"kv-1": old, "kv-2": new})
        self.assertFalse(scored.still_there())
        for line in [
            "| kv 1 | Lost. | kill at `write log` | 1 min 15 s, rounds | 2: gone | [kv#7](https://example.org/team/kv/issues/7) |",
            "| kv 1, 2 | Weak. | kill | 1: not found; 2: 3 s, rounds | - | by design |",
            "### Not found",
            "* kv 1: Hidden. (no report known, [draft](../../real-stores/reports/hidden.md))",
            "* kv-1: `odd` (wrong-answer; no fault), in `runs/1`",
            "* kv-1: hunted for 10 min, 40 episodes, 9 faults, 3 findings",
            "* rounds: 1 bug in 75 % of the time",
            "* leaks: 0 bugs in 25 % of the time",
            "* Bugs found that are not by design: 1 of 2, in 1 store",
            "* Wrong answers or lost writes among them: 1",
            "  * Reported by others: 1 of 1",
            "  * Known only from our own runs: 0 of 1",
            "* Findings whose suite has at most 10 steps, and fails at least half of its runs: 0 of 4",
            "* The most findings for one bug in one hunt: 2",
        ]:
            self.assertIn(line, scored.markdown().splitlines())

    def test_untuned_bugs_have_their_own_score_and_a_bug_that_is_left_out_has_none(self):
        text = TEXT.replace('what = "Lost."', 'what = "Lost."\nuntuned = true') + 'left_out = "No check sees it."'
        handy = Group.of({**finding(), "steps": 10, "rate": {"failed": 5, "runs": 10}})
        lines = Score(known_bugs.parse(text), {"kv-1": Result([handy])}).markdown().splitlines()
        self.assertIn("* Bugs found that are not by design: 1 of 1, in 1 store", lines)
        self.assertIn("  * Reported by others, without a pattern of their own: 1 of 1", lines)
        self.assertIn("* Findings whose suite has at most 10 steps, and fails at least half of its runs: 1 of 1", lines)
        self.assertTrue(lines[lines.index("### Left out of the score") + 2].endswith("No check sees it."))

    def test_held_back_bugs_are_counted_apart_and_never_named(self) -> None:
        text = TEXT.replace('what = "Lost."', 'what = "Lost."\nuntuned = true\nheld_back = true') + "untuned = true"
        for groups, found in [([group()], 1), ([], 0)]:
            scored = Score(known_bugs.parse(text), {"kv-1": Result(groups)})
            table = scored.markdown()
            self.assertIn(f"* Held-back bugs found, which are counted apart: {found} of 1", table.splitlines())
            self.assertIn("  * Reported by others, without a pattern of their own: 0 of 1", table.splitlines())
            self.assertEqual(scored.found(), [])
            for words in ["Lost.", "issues/7", "### Not traced"]:
                self.assertNotIn(words, table)
        self.assertNotIn("Held-back", Score(KNOWN, {"kv-1": Result([group()])}).markdown())

    def test_a_bug_that_is_left_out_has_no_row_although_a_finding_fits_it(self):
        text = TEXT.replace('what = "Lost."', 'what = "Lost."\nleft_out = "It has no suite."')
        table = Score(known_bugs.parse(text), {"kv-1": Result([group()])}).markdown()
        self.assertNotIn("| Lost. |", table)
        self.assertNotIn("### Not traced", table)
        self.assertIn("A finding of these hunts fits it. It has no suite.", table)

    def test_a_bug_is_gone_only_if_it_was_found_and_the_mended_version_has_a_verdict(self) -> None:
        for old, new, words in [
            (Result([group()]), Result(problem="no result"), "-"),
            (Result(), Result(), "2: not found"),
            (Result(), Result([group()]), "2: STILL THERE"),
        ]:
            self.assertEqual(Score(KNOWN, {"kv-1": old, "kv-2": new}).mended(KNOWN.bugs[0]), words)


class Command(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch("known_bugs.load", return_value=KNOWN))
        self.install = self.enterContext(mock.patch("score.install", return_value=""))

    def run_score(self, *arguments: str, code: int = 1, needs=("kill",), shrunk_needs=("kill",)) -> tuple[int, str]:
        """Runs the command with a raftcheck that saves one finding and ends with `code`."""
        raftcheck = self.work / "raftcheck"
        of_store, of_suite = (
            json.dumps({"episodes": 2, "seconds": 5, "findings": [finding(needs=faults)]}) for faults in (needs, shrunk_needs)
        )
        raftcheck.write_text(
            f"#!{sys.executable}\nimport pathlib, sys\n"
            "after = lambda flag: pathlib.Path(sys.argv[sys.argv.index(flag) + 1])\n"
            "if sys.argv[1] == 'shrink':\n    sys.exit(after('--to').touch())\n"
            f"result = {of_suite!r} if sys.argv[2].endswith('.yaml') else {of_store!r}\n"
            f"after('--out').mkdir()\n(after('--out') / 'hunt-1-of-1.json').write_text(result)\nsys.exit({code})\n"
        )
        raftcheck.chmod(0o755)
        with contextlib.redirect_stdout(io.StringIO()) as text, contextlib.redirect_stderr(io.StringIO()):
            return score.main(["--work", str(self.work), "--raftcheck", str(raftcheck), *arguments]), text.getvalue()

    def test_results_are_kept_and_missing_ones_are_named(self) -> None:
        self.install.return_value = "kv is 1.1, not 1"
        self.run_score("--only", "kv-1")
        code, text = self.run_score("--results-only")
        self.assertEqual(code, 0)
        self.assertIn("* kv-1: hunted for 5 s, 2 episodes, 0 faults, 1 finding (kv is 1.1, not 1)\n* kv-2: no result", text)

    def test_a_bug_counts_by_the_share_of_the_hunts_with_a_verdict_that_found_it(self):
        self.run_score("--only", "kv-1", "--hunts", "3")
        self.run_score("--only", "kv-1", needs=["clock"])
        _, text = self.run_score("--only", "kv-1", "--hunts", "4", "--results-only")
        self.assertIn("| kv | [kv#7](https://example.org/team/kv/issues/7) | 2 of 3 |", text)
        self.assertIn("\n* Reported by others: 0.7 of 1\n* Known only from our own runs: 0.0 of 1", text)

    def test_the_scored_subjects_are_the_default_and_fail_below_the_floor(self):
        scored = TEXT.replace('version = "1"', 'version = "1", scored = true', 1)
        for floor, arguments, expected in [(1, [], 0), (2, [], 1), (2, ["--only", "kv-1"], 0), (1, ["--floor", "2"], 1)]:
            with mock.patch("known_bugs.load", return_value=known_bugs.parse(f"floor = {floor}\n{scored}")):
                code, text = self.run_score(*arguments)
            self.assertEqual(code, expected, (floor, arguments))
            self.assertNotIn("kv-2", text)

    def test_a_finding_with_too_many_faults_counts_if_its_shrunk_suite_fits(self):
        for shrunk_needs, found in [(["kill"], 1), (["kill", "clock"], 0)]:
            _, text = self.run_score("--only", "kv-1", needs=["kill", "clock", "network"], shrunk_needs=shrunk_needs)
            self.assertIn(f"  * Reported by others: {found} of 1", text)

    def test_a_suite_must_show_its_own_bug(self):
        with mock.patch("known_bugs.load", return_value=known_bugs.parse(TEXT.replace('mended = "2"', 'suite = "lost"'))):
            self.assertEqual(self.run_score("--suites", "--only", "lost"), (0, "* lost on kv-1: shows its bug\n"))
            code, text = self.run_score("--suites", "--only", "lost", shrunk_needs=["clock"])
        self.assertEqual(code, 1)
        self.assertIn("fits another bug or none", text)

    def test_current_and_old_versions_are_scored_apart(self) -> None:
        for selector, hunted, left_out in [("current", "kv-2", "kv-1"), ("old", "kv-1", "kv-2")]:
            _, text = self.run_score("--only", selector)
            self.assertIn(f"* {hunted}: hunted", text)
            self.assertNotIn(left_out, text)

    def test_a_failed_installation_stops_no_other_hunt(self) -> None:
        self.install.side_effect = [score.Failed("no such version"), ""]
        code, text = self.run_score()
        self.assertEqual(code, 1)
        self.assertIn("* kv-1: cannot be installed: no such version", text)
        self.assertIn("| not hunted | 2: STILL THERE |", text)
        self.assertIn("* kv 1, not hunted: Hidden.", text)

    def test_the_totals_name_a_hunt_without_a_verdict(self) -> None:
        file = self.work / "totals.json"
        self.run_score("--only", "kv-1", "--totals", str(file))
        self.assertEqual(json.loads(file.read_text()), {"reported": [1, 1], "untuned": [0, 0], "held_back": [0, 0], "problems": []})
        self.run_score("--only", "kv-1", "--totals", str(file), code=70)
        self.assertIn("kv-1: no verdict", json.loads(file.read_text())["problems"][0])

    def test_a_hunt_without_a_verdict_replaces_the_old_result_and_counts_for_nothing(self) -> None:
        self.run_score()
        self.run_score(code=70)
        code, text = self.run_score("--results-only")
        self.assertEqual(code, 0)
        self.assertIn("* kv-2: no verdict: exit code 70", text)


class TrackRecord(unittest.TestCase):
    def test_the_listed_bugs_have_the_sentences_and_the_reports_of_the_catalogue(self) -> None:
        reports = {bug.what: report(bug).removeprefix("no report known, ") for bug in known_bugs.load().bugs}
        section = PAGE.read_text().partition("## Bugs in current versions")[2].partition("\n## ")[0]
        _, *rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("| ")]
        self.assertTrue(rows)
        for _, what, listed in rows:
            self.assertEqual(listed, reports.get(what), what)


class DebianSid(unittest.TestCase):
    def test_a_program_runs_through_the_loader_of_a_dependency(self) -> None:
        work = Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" with a space")))
        prefix = work / "prefix"
        files = {"kv": "usr/sbin/kv", "libc": "usr/lib/any/ld-linux-any.so.2", "tool": "usr/bin/tool"}

        def download(*_: object) -> None:
            (prefix / "apt/cache/archives").mkdir(parents=True)
            for name, file in files.items():
                control = f"Package: {name}\nVersion: 1:2.5.1-3\nArchitecture: all\nMaintainer: a\nDescription: a\n"
                for path, text in [("DEBIAN/control", control), (file, '#!/bin/sh\nbasename "$3"; echo "$4"\n')]:
                    (work / name / path).parent.mkdir(parents=True, mode=0o755)
                    (work / name / path).write_text(text)
                    (work / name / path).chmod(0o755)
                score.output("dpkg-deb", "--build", work / name, prefix / f"apt/cache/archives/{name}_2.5.1_all.deb")

        subject = known_bugs.Subject("kv", "2.5.0", "debian-sid", ["kv"])
        with mock.patch.object(debian_sid, "download", download):
            self.assertEqual(score.install(subject, prefix), "kv is 2.5.1, not 2.5.0")
        self.assertEqual([path.name for path in (prefix / "bin").iterdir()], ["kv"])
        self.assertEqual(subprocess.check_output([prefix / "bin/kv", "a b"], text=True), "kv\na b\n")


if __name__ == "__main__":
    unittest.main()

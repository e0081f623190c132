"""Tests `score` with a raftcheck that prints made-up results: python3 -m unittest discover real-stores/mutants"""

import json
import os
import re
import subprocess
import tempfile
import tomllib
import unittest
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
Json = dict[str, Any]


def run(check: str, rule: str = "", outcome: str = "broken") -> Json:
    checks = [{"name": check, "verdict": {"verdict": "violated"}}, {"name": "audit", "verdict": {"verdict": "holds"}}]
    return {"suite": "any", "checks": checks, "rule": {"name": rule, "outcome": outcome} if rule else None}


class Score(unittest.TestCase):
    def outcome(self, code: int, *runs: Json) -> tuple[str, int, int]:
        """The outcome of the one mistake, how often raftcheck was started, and the exit code."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "mistakes.toml").write_text('forgets = { rule = "vote", checks = ["election-safety", "audit"] }')
        (folder / "raftcheck").write_text(f"#!/bin/sh\necho >>calls\necho '{json.dumps({'runs': runs})}'\nexit {code}\n")
        (folder / "raftcheck").chmod(0o755)
        environment = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}
        command = [str(HERE / "score"), "store.yaml", "--totals", "totals.json"]
        done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, check=False)
        [outcome] = [outcome for outcome, names in json.loads((folder / "totals.json").read_text()).items() if names]
        return outcome, len((folder / "calls").read_text()), done.returncode

    def test_only_a_violation_that_the_mistake_causes_counts(self) -> None:
        self.assertEqual(self.outcome(1, run("recovers"), run("lost-commits", "vote")), ("caught", 1, 0))
        self.assertEqual(self.outcome(1, run("election-safety"))[0], "caught")
        self.assertEqual(self.outcome(1, run("recovers")), ("other", 2, 0))
        self.assertEqual(self.outcome(1, run("election-safety", "term"))[0], "other")
        self.assertEqual(self.outcome(1, run("election-safety", "vote", "not-tested"))[0], "other")

    def test_a_gate_without_a_verdict_is_no_miss(self) -> None:
        self.assertEqual(self.outcome(0), ("missed", 2, 0))
        for code in (1, 2, 70, 130):
            self.assertEqual(self.outcome(code), ("undecided", 2, 2))

    def test_each_planted_mistake_is_listed(self) -> None:
        for store in ("gokv", "bundled"):
            _, *planted = re.findall(r"^    - (.+)$", (HERE / store / "store.yaml").read_text(), re.MULTILINE)
            self.assertEqual(list(tomllib.loads((HERE / store / "mistakes.toml").read_text())), planted)

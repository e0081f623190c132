"""Counts what the JSON results of raftcheck hold. A violation is a false alarm unless it matches a traced bug."""

import itertools
import json
import re
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from known_bugs import Bug, Group

Json = dict[str, Any]
# Returns the traced bug that a finding of the store shows.
Tracer = Callable[[Group], Bug | None]

# A hunt gives all of these harms the symptom `wrong-value`.
HARMS_OF_VALUES = {"lost-write", "wrong-replica", "diverged-replicas", "duplicate-update", "stale-read", "wrong-value"}
# The classes of the faults that the scenarios of the rules inject by plain steps.
STEP_CLASSES = {"kill": "kill", "power-loss": "power-failure", "pause": "pause", "partition": "network", "cut": "network"}
# The largest shares of runs without a verdict. The first is that of `hunt` itself.
# A suite is often vacuous by chance, when none of its few faults has hit the leader.
UNDECIDED_EPISODES = 1 / 4
UNDECIDED_SUITES = 1 / 2
FEWEST_EPISODES = 5


@dataclass(frozen=True)
class Alarm:
    id: str
    sentence: str
    run: str


@dataclass
class Tally:
    """The counts of one part, or of several. With a problem, it is no pass."""

    episodes: int = 0
    faults: int = 0
    suite_runs: int = 0
    gates: int = 0
    held_rules: int = 0
    undecided: int = 0
    traced: int = 0
    alarms: list[Alarm] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)

    def __add__(self, other: "Tally") -> "Tally":
        return Tally(**{name: value + getattr(other, name) for name, value in vars(self).items()})

    def exit_code(self) -> int:
        if self.alarms:
            return 1
        return 2 if self.problems or not self.episodes + self.suite_runs else 0


def of_hunt(result: Json, code: int, bug_of: Tracer) -> Tally:
    """Each symptom of a finding needs its own match, because the merging of findings is a heuristic."""
    undecided = sum(reason["count"] for reason in result["undecided"])
    tally = Tally(result["episodes"], sum(result["faults"].values()), undecided=undecided)
    for merged in result["findings"]:
        for finding in [merged, *merged.get("also", [])]:
            group = Group.of(finding, merged)
            if bug_of(group):
                tally.traced += 1
            else:
                tally.alarms.append(Alarm(group.id, ": ".join(finding["violated"][0]), group.directory))
    # A finding gives the exit code 1 however little was tested, so that code is not enough.
    if result.get("error"):
        tally.problems.append(result["error"])
    elif result["interrupted"]:
        tally.problems.append("the hunt was interrupted")
    elif result.get("has_unconfirmed_outage") and not are_outages_traced(result.get("unfinished_runs", []), bug_of):
        tally.problems.append("the hunt ended during an outage that matches no bug")
    elif code == 4 or tally.episodes < FEWEST_EPISODES or not tally.faults or not result["calls"]:
        tally.problems.append("the hunt tested too little. Give it more time with --for")
    elif tally.undecided > UNDECIDED_EPISODES * tally.episodes:
        tally.problems.append(f"{tally.undecided} of {tally.episodes} episodes have no verdict")
    elif code not in (0, 1):
        tally.problems.append(f"the hunt exited with {code}")
    return tally


def symptom_of(check: Json) -> str:
    """The symptom that a hunt would give this violation."""
    if check.get("harm") in HARMS_OF_VALUES:
        return "wrong-value"
    if check["name"] in ("nodes-stay-up", "never"):
        lines = [check["verdict"]["summary"], *(evidence["what"] for evidence in check["verdict"]["evidence"])]
        return re.sub(r"\d+", "#", "\n".join(lines))
    return str(check["name"])


def is_traced(run: Json, check: Json, bug_of: Tracer) -> bool:
    """Nobody has reduced the faults of a suite, so a bug matches if some of them are its trigger."""
    cause = {"id": "", "weight": "", "symptom": symptom_of(check), "needs": [], "first_after_seconds": 0}
    harms = [other.get("harm") for other in run.get("checks", []) if other["verdict"]["verdict"] == "violated"]
    cause["anomaly"] = next((harm for harm in ("lost-write", "stale-read") if harm in harms), "")
    # The proof stands in for the calls that a reduced suite would still make.
    cause["workloads"] = [evidence["what"] for evidence in check["verdict"].get("evidence", [])]
    violated = [[check["name"], check["verdict"]["summary"]]]
    group = Group.of({"cause": cause, "directory": run["directory"], "violated": violated})
    if check["name"] == "recovers":
        group = replace(group, is_unreduced_outage=True, symptom="node-stays-down" if group.absent_node else group.symptom)
    verbs = (step["step"].partition(":")[0] for step in run.get("steps", []) if step["came"] == "done")
    classes = sorted({*run["exercised"].get("classes", {}), *(STEP_CLASSES[verb] for verb in verbs if verb in STEP_CLASSES)})
    sizes = range(0 if check.get("harm") in HARMS_OF_VALUES or not classes else 1, len(classes) + 1)
    triggers = (trigger for size in sizes for trigger in itertools.combinations(classes, size))
    return any(bug_of(replace(group, needs=trigger)) for trigger in triggers)


def are_outages_traced(directories: list[str], bug_of: Tracer) -> bool:
    """Whether each unfinished run was waiting for a node whose own log shows a traced bug. Its audit may not have run."""
    for directory in directories:
        run = json.loads(Path(directory, "verdict.json").read_text())
        reason = next((check["verdict"].get("reason", "") for check in run["checks"] if check["name"] == "recovers"), "")
        if not (awaited := re.fullmatch(r"the run ended while it was waiting for (n\d+) to come back", reason)):
            return False
        if not is_traced(run, {"name": "recovers", "verdict": {"summary": f"{awaited[1]} did not recover"}}, bug_of):
            return False
    return bool(directories)


def of_suites(result: Json, bug_of: Tracer) -> Tally:
    """A run counts as at most one false alarm."""
    tally = Tally(suite_runs=len(result["runs"]), problems=list(result["problems"]))
    for run in result["runs"]:
        tally.faults += run["faults"]["installed"]
        violated = [check for check in run["checks"] if check["verdict"]["verdict"] == "violated"]
        if any(check["name"] == "nodes-stay-up" for check in violated):
            violated = [check for check in violated if check["name"] != "recovers"]  # The crash explains the outage.
        if untraced := [check for check in violated if not is_traced(run, check, bug_of)]:
            sentence = f"{untraced[0]['name']}: {untraced[0]['verdict']['summary']}"
            tally.alarms.append(Alarm(f"suite {run['suite']}", sentence, run["directory"]))
        elif violated:
            tally.traced += 1
        elif run["exit"] != "as-expected":
            tally.undecided += 1
            if run["exit"] not in ("inconclusive", "vacuous"):
                tally.problems.append(f"{run['suite']}: {run['headline']}")
    if not tally.suite_runs:
        tally.problems.append("no suite has run")
    elif tally.undecided > UNDECIDED_SUITES * tally.suite_runs:
        tally.problems.append(f"{tally.undecided} of {tally.suite_runs} runs have no verdict")
    return tally


def of_gate(result: Json, bug_of: Tracer) -> Tally:
    """The runs of its gaps are not in the result, so a gate that has tested no rule has no verdict."""
    tally = of_suites(result, bug_of)
    outcomes = [rule["outcome"] for rule in result["gate"]["rules"]]
    if all(outcome == "not-tested" for outcome in outcomes):
        tally.problems.append("no rule was tested")
    return replace(tally, gates=1, held_rules=outcomes.count("held"))


def of_control(tally: Tally) -> Tally:
    """The violations of a store that is broken on purpose are its traced bug. Without one, the suites prove nothing."""
    problems = tally.problems if tally.alarms else ["the suites have not caught this broken store"]
    return replace(tally, traced=len(tally.alarms), alarms=[], problems=problems)

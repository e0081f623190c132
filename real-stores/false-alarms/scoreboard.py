"""Words the tallies of all parts in Markdown."""

from parts import LOADS, Part
from tally import Tally

HEAD = """| store | load | episodes | faults | suite runs | gates | rules that held | runs without a verdict | traced bugs | false alarms |
|---|---|---|---|---|---|---|---|---|---|"""
VERDICTS = {
    0: "PASS: there is no false alarm.",
    1: "FAIL: there are false alarms.",
    2: "INCONCLUSIVE: there is no false alarm, but not all parts have a verdict.",
}


def one_line(text: str) -> str:
    return " ".join(text.split())


def row(store: str, load: str, tally: Tally) -> str:
    alarms = str(len(tally.alarms))
    if not (tally.episodes or tally.suite_runs or tally.alarms):
        alarms = "not run"
    elif tally.problems:
        alarms += ", incomplete"
    counts = [tally.episodes, tally.faults, tally.suite_runs, tally.gates, tally.held_rules, tally.undecided, tally.traced]
    cells = [store, load, *counts, alarms]
    return "| " + " | ".join(map(str, cells)) + " |"


def markdown(tallies: dict[Part, Tally]) -> str:
    lines = [HEAD]
    for store in dict.fromkeys(part.store for part in tallies):
        for load in LOADS:
            if own := [tally for part, tally in tallies.items() if (part.store, part.load) == (store, load)]:
                lines.append(row(store, load, sum(own, Tally())))
    total = sum(tallies.values(), Tally())
    lines.append(row("total", "", total))
    if total.alarms:
        lines += ["", "False alarms:", ""]
    for part, tally in tallies.items():
        for alarm in tally.alarms:
            lines.append(f"* {part.store}, {part.load}, `{alarm.id}`: {one_line(alarm.sentence)} (`{alarm.run}`)")
    if total.problems:
        lines += ["", "Parts without a verdict:", ""]
    for part, tally in tallies.items():
        lines += [f"* `{part.folder}`: {one_line(problem)}" for problem in tally.problems]
    return "\n".join([*lines, "", VERDICTS[total.exit_code()]])

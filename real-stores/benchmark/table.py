"""Turns the results of the hunts into Markdown."""

import re
from collections import Counter
from dataclasses import dataclass, field
from statistics import fmean

from known_bugs import HANDY_STEPS, WARNING, Bug, Catalogue, Group

HEAD = """| store | bug | its example came after | first found after, and by | fixed version | report |
|---|---|---|---|---|---|"""


@dataclass(frozen=True)
class Result:
    """What the hunt of one subject gave. With a `problem`, it has no verdict."""

    groups: list[Group] = field(default_factory=list)
    episodes: int = 0
    seconds: float = 0
    problem: str = ""
    warning: str = ""
    faults: int = 0
    worker_seconds: dict[str, int] = field(default_factory=dict)


def duration(seconds: float) -> str:
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes} min {rest} s".removeprefix("0 min ").removesuffix(" 0 s")


def counted(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"


def findings(groups: list[Group]) -> int:
    """How many findings the user of the hunt sees."""
    return len({group.reported_as for group in groups if group.weight != WARNING})


def needs(group: Group) -> str:
    if group.weight == WARNING:
        return "a logged exception"
    return (", ".join(group.needs) or "no fault") + (f" at `{group.point}`" if group.point else "")


def report(bug: Bug) -> str:
    if bug.draft and not bug.report:
        return f"no report known, [draft](../../real-stores/reports/{bug.draft}.md)"
    if not bug.report:
        return "by design" if bug.by_design else "no report known"
    label = re.sub(r".*/([^/]+)/(?:issues|pull)/(\d+)$", r"\1#\2", bug.report).rsplit("/", 1)[-1]
    return f"{'by design, ' if bug.by_design else ''}[{label}]({bug.report})"


def by_origin(bugs: list[Bug]) -> dict[str, list[Bug]]:
    """The bugs under the names of their scores."""
    origins = {
        "Reported by others": [bug for bug in bugs if bug.report and not bug.untuned],
        "Reported by others, without a pattern of their own": [bug for bug in bugs if bug.untuned],
        "Known only from our own runs": [bug for bug in bugs if not bug.report],
    }
    return {name: own for name, own in origins.items() if own}


class Score:
    """The catalogue beside the results. `results` has each subject that was asked for, by name."""

    def __init__(self, catalogue: Catalogue, results: dict[str, Result]) -> None:
        bugs = [bug for bug in catalogue.bugs if any(f"{bug.store}-{v}" in results for v in self.named(bug))]
        self.bugs = [bug for bug in bugs if not bug.held_back]
        # These are only counted, so that the table does not tell its reader what they are.
        self.held_back = [bug for bug in bugs if bug.held_back]
        self.results = results
        self.traced = [
            (subject, group, catalogue.bug_of(subject, group))
            for subject in catalogue.subjects
            if self.hunted(subject.store, subject.version)
            for group in results[subject.name].groups
        ]

    @staticmethod
    def named(bug: Bug) -> list[str]:
        return [*bug.versions, bug.mended]

    def hunted(self, store: str, version: str) -> bool:
        result = self.results.get(f"{store}-{version}")
        return result is not None and not result.problem

    def groups(self, bug: Bug, *versions: str) -> list[Group]:
        """The groups that show the bug in these versions, the earliest first."""
        groups = [group for subject, group, shown in self.traced if shown is bug and subject.version in versions]
        return sorted(groups, key=lambda group: group.seconds)

    def still_there(self) -> bool:
        return any(self.groups(bug, bug.mended) for bug in self.bugs)

    def mended(self, bug: Bug) -> str:
        if not self.hunted(bug.store, bug.mended):
            return "-"
        if self.groups(bug, bug.mended):
            return f"{bug.mended}: STILL THERE"
        # A hunt that misses the bug where it is says nothing about the fixed version.
        return f"{bug.mended}: {'gone' if self.groups(bug, *bug.versions) else 'not found'}"

    def sought(self, bug: Bug) -> list[str]:
        """The versions that have the bug, and whose hunt has a verdict."""
        return [version for version in bug.versions if self.hunted(bug.store, version)]

    def row(self, bug: Bug) -> str:
        """For a bug that a hunt has shown, if only in the fixed version."""
        versions = self.sought(bug)
        firsts = {v: groups[0] for v in versions if (groups := self.groups(bug, v))}
        times = {version: f"{duration(first.seconds)}, {first.strategy}" for version, first in firsts.items()}
        if not times:
            time = "not found" if versions else "not hunted"
        elif len(versions) == 1:
            time = times[versions[0]]
        else:
            time = "; ".join(f"{version}: {times.get(version, 'not found')}" for version in versions)
        first, *_ = self.groups(bug, *versions) or self.groups(bug, bug.mended)
        store = f"{bug.store} {', '.join(versions or bug.versions)}"
        cells = [store, bug.what, needs(first), time, self.mended(bug), report(bug)]
        return "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |"

    def missed(self, bug: Bug) -> str:
        versions = self.sought(bug)
        store = f"{bug.store} {', '.join(versions or bug.versions)}{'' if versions else ', not hunted'}"
        return f"* {store}: {bug.what} ({report(bug)})"

    def left_out(self, bug: Bug) -> str:
        fits = " A finding of these hunts fits it." if self.groups(bug, *self.named(bug)) else ""
        return f"{self.missed(bug)}{fits} {bug.left_out}"

    def untraced(self) -> list[str]:
        return [
            f"* {subject.name}: `{group.id}` ({group.weight}; {needs(group)}), in `{group.directory}`"
            for subject, group, bug in self.traced
            if bug is None
        ]

    def hunts(self) -> list[str]:
        lines = []
        for name, result in self.results.items():
            counts = {"episode": result.episodes, "fault": result.faults, "finding": findings(result.groups)}
            sizes = ", ".join(counted(number, noun) for noun, number in counts.items())
            words = result.problem or f"hunted for {duration(result.seconds)}, {sizes}"
            lines.append(f"* {name}: {words}" + (f" ({result.warning})" if result.warning else ""))
        return lines

    def found(self) -> list[Bug]:
        """The bugs that count for the score."""
        return [bug for bug in self.bugs if bug.counts and self.groups(bug, *bug.versions)]

    def strategies(self) -> list[str]:
        """For each strategy, its mean share of the hunts' time, and the bugs that it was the first to show."""
        times = [result.worker_seconds for result in self.results.values() if sum(result.worker_seconds.values())]
        names = sorted({name for time in times for name in time})
        shares = {name: sum(time.get(name, 0) / sum(time.values()) for time in times) / len(times) for name in names}
        bugs = Counter(self.groups(bug, *bug.versions)[0].strategy for bug in self.found())
        names.sort(key=lambda name: -shares[name])
        return [f"* {name}: {counted(bugs[name], 'bug')} in {100 * shares[name]:.0f} % of the time" for name in names]

    def share(self, bugs: list[Bug]) -> tuple[int, int]:
        """How many of these bugs were found, and how many were sought."""
        sought = [bug for bug in bugs if bug.counts and self.sought(bug)]
        return sum(bool(self.groups(bug, *bug.versions)) for bug in sought), len(sought)

    def held_back_total(self) -> list[str]:
        found, sought = self.share(self.held_back)
        return [f"* Held-back bugs found, which are counted apart: {found} of {sought}"] if sought else []

    def published(self) -> dict[str, object]:
        """The scores of the manual, and the subjects without a verdict."""
        return {
            "reported": self.share([bug for bug in self.bugs if bug.report]),
            "untuned": self.share([bug for bug in self.bugs if bug.untuned]),
            "held_back": self.share(self.held_back),
            "problems": [f"{name}: {result.problem}" for name, result in self.results.items() if result.problem],
        }

    def totals(self) -> list[str]:
        sought = [bug for bug in self.bugs if bug.counts and self.sought(bug)]
        found = self.found()
        wrong = [bug for bug in found if any(g.weight == "wrong-answer" for g in self.groups(bug, *bug.versions))]
        stores = counted(len({bug.store for bug in found}), "store")
        most = max((findings(self.groups(bug, v)) for bug in self.bugs for v in bug.versions), default=0)
        shown = [group for _, group, _ in self.traced if group.id == group.reported_as and group.weight != WARNING]
        handy = sum(group.is_handy for group in shown)
        return [
            f"* Bugs found that are not by design: {len(found)} of {len(sought)}, in {stores}",
            *(f"  * {name}: {sum(bug in found for bug in bugs)} of {len(bugs)}" for name, bugs in by_origin(sought).items()),
            f"* Wrong answers or lost writes among them: {len(wrong)}",
            *self.held_back_total(),
            f"* Findings whose suite has at most {HANDY_STEPS} steps, and fails at least half of its runs: {handy} of {len(shown)}",
            f"* The most findings for one bug in one hunt: {most}",
        ]

    def markdown(self) -> str:
        shown = [bug for bug in self.bugs if self.groups(bug, *self.named(bug)) and not bug.left_out]
        # A bug is not missed if only its fixed version was asked for.
        sought = [bug for bug in self.bugs if any(f"{bug.store}-{version}" in self.results for version in bug.versions)]
        parts = ["\n".join([HEAD, *map(self.row, shown)])] if shown else []
        for title, lines in [
            ("Not found", [self.missed(bug) for bug in sought if bug not in shown and not bug.left_out]),
            ("Left out of the score", [self.left_out(bug) for bug in sought if bug.left_out]),
            ("Not traced", self.untraced()),
            ("Hunts", self.hunts()),
            ("Strategies", self.strategies()),
            ("Totals", self.totals()),
        ]:
            if lines:
                parts += [f"### {title}", "\n".join(lines)]
        return "\n\n".join(parts)


def shares(scores: list[Score]) -> str:
    """Counts each bug by the share of the scores that found it, among those that sought it. The scores have the same subjects."""

    def outcomes(bug: Bug) -> list[bool]:
        return [bool(score.groups(bug, *bug.versions)) for score in scores if score.sought(bug)]

    def total(bugs: list[Bug]) -> str:
        return f"{sum(fmean(outcomes(bug)) for bug in bugs):.1f} of {len(bugs)}"

    named, held_back = ([bug for bug in bugs if bug.counts and outcomes(bug)] for bugs in (scores[0].bugs, scores[0].held_back))
    rows = [f"| {bug.store} | {report(bug)} | {sum(outcomes(bug))} of {len(outcomes(bug))} |" for bug in named]
    origins = by_origin(named) | ({"Held back": held_back} if held_back else {})
    totals = [f"* {name}: {total(bugs)}" for name, bugs in origins.items()]
    return "\n".join(["### Shares of the hunts", "", "| store | report | found by |", "|---|---|---|", *rows, "", *totals])

"""Reads bugs.toml and bugs/, and tells which bug a group of findings shows."""

import re
import tomllib
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

BUGS = Path(__file__).with_name("bugs.toml")
# The logs come last, because they are read only if the others match.
PATTERNS = ("weight", "symptom", "point", "workload", "anomaly", "nodes", "proof", "node_logged", "reader_logged", "logged")
SOURCES = ("apt", "conda-forge", "debian-sid", "pip")
STALL = "stall-thread"
# A kept suite is handy if it has at most this many steps, and fails at least half of its runs.
HANDY_STEPS = 10
# The weight of an exception that a node has logged and survived. It fails no hunt.
WARNING = "warning"


@dataclass(frozen=True)
class Group:
    """The findings of one hunt that have one cause."""

    id: str
    weight: str
    symptom: str
    needs: tuple[str, ...]
    # Those without which its suite has passed.
    proven_needs: tuple[str, ...]
    point: str
    workload: str
    anomaly: str
    seconds: float
    directory: str
    # The id of the finding that the hunt has merged it into, or else its own.
    reported_as: str
    # The strategy whose episode showed it first. Older releases do not say.
    strategy: str
    # Whether its kept suite is short and fails often. Older releases do not say.
    is_handy: bool = False
    # The size of the cluster in its suite.
    nodes: str = ""
    # The sentence of its first violated check.
    proof: str = ""
    # Whether it is an outage in a suite, whose faults nobody has reduced.
    is_unreduced_outage: bool = False

    @property
    def absent_node(self) -> str:
        """The node that has not recovered. It is empty if the proof names none, or several."""
        named = re.match(r"(n\d+) did not recover", self.proof)
        return named[1] if named else ""

    @property
    def node_logged(self) -> list[str]:
        """The log of the one node that has not recovered, or that of each node if the cluster takes no writes."""
        node = "*" if self.proof.startswith("no write was acknowledged") else self.absent_node
        logs = Path(self.directory).glob(f"nodes/{node}/timed.log") if node else []
        return [log.read_text(errors="replace") for log in logs]

    @property
    def reader_logged(self) -> str:
        """What the node that returned an older value has logged after that read. It is empty for any other proof."""
        read = re.search(r"At ([\d.]+) s, (n\d+) returned the older value", self.proof)
        if not read or not (log := Path(self.directory, "nodes", read[2], "timed.log")).exists():
            return ""
        text = log.read_text(errors="replace")
        times = re.finditer(r"^ *(\d+\.\d+) ", text, re.MULTILINE)
        return next((text[time.start() :] for time in times if float(time[1]) >= float(read[1])), "")

    def texts(self, field: str) -> list[str]:
        """A pattern for the field has to match one of these."""
        return self.node_logged if field == "node_logged" else [getattr(self, field)]

    @property
    def logged(self) -> str:
        """The logs of the nodes in its run, with what each power failure has taken. It is empty if that run is gone."""
        return "\n".join(file.read_text(errors="replace") for file in sorted(Path(self.directory).glob("nodes/*/timed.log")))

    @staticmethod
    def of(finding: dict[str, Any], merged_into: dict[str, Any] | None = None) -> "Group":
        cause, rate = finding["cause"], finding.get("rate", {"failed": 0, "runs": 1})
        nodes = re.search(r"\bnodes: (\d+)", finding.get("suite", ""))
        return Group(
            id=cause["id"],
            weight=cause["weight"],
            symptom=cause["symptom"],
            needs=tuple(cause["needs"]),
            proven_needs=tuple(cause.get("proven_needs", [])),
            point=cause.get("point") or "",
            workload="; ".join(cause["workloads"]),
            anomaly=cause.get("anomaly") or "",
            seconds=float(cause["first_after_seconds"]),
            directory=finding["directory"],
            reported_as=(merged_into or finding)["cause"]["id"],
            strategy=cause.get("found_by", "unknown"),
            is_handy=finding.get("steps", HANDY_STEPS + 1) <= HANDY_STEPS and 2 * rate["failed"] >= rate["runs"],
            nodes=nodes[1] if nodes else "",
            proof=finding["violated"][0][1] if finding.get("violated") else "",
        )

    @staticmethod
    def of_exception(exception: dict[str, Any]) -> "Group":
        name = f"{exception['type']} at {exception['frame']}"
        cause = {**exception, "id": name, "weight": WARNING, "symptom": name, "needs": [], "workloads": []}
        return Group.of({"cause": cause, "directory": exception["directory"]})


@dataclass(frozen=True)
class Matcher:
    patterns: dict[str, re.Pattern[str]]
    needs: frozenset[str]
    may_need: frozenset[str]

    def matches(self, group: Group) -> bool:
        # An exception that a node has survived must not count for the crash with the same message.
        if group.weight == WARNING and "weight" not in self.patterns:
            return False
        # Too many causes lead to an outage to tell a known one by the faults of a whole suite, or by the log of another node.
        if group.is_unreduced_outage and "node_logged" not in self.patterns:
            return False
        # A hunt stalls threads beside its other faults, so a stall can precede any bug by chance.
        incidental = {STALL} - set(group.proven_needs)
        if not self.needs <= set(group.needs) <= self.needs | self.may_need | incidental:
            return False
        return all(any(map(pattern.search, group.texts(field))) for field, pattern in self.patterns.items())


@dataclass(frozen=True)
class Subject:
    """One version of a store."""

    store: str
    version: str
    source: str
    packages: list[str]
    program: str = ""
    current: bool = False
    scored: bool = False
    setting: str = "program"

    @property
    def name(self) -> str:
        return f"{self.store}-{self.version}"

    @property
    def selectors(self) -> set[str]:
        """The names by which --only selects it."""
        return {self.name, self.store, "current" if self.current else "old", *(["scored"] if self.scored else [])}


@dataclass(frozen=True)
class Bug:
    store: str
    versions: list[str]
    what: str
    trigger: str
    matchers: list[Matcher]
    mended: str = ""
    report: str = ""
    draft: str = ""
    by_design: bool = False
    untuned: bool = False
    held_back: bool = False
    suite: str = ""
    shown_on: str = ""
    left_out: str = ""

    @property
    def counts(self) -> bool:
        """Whether a hunt that finds it gets a point."""
        return not (self.by_design or self.left_out)


@dataclass(frozen=True)
class Catalogue:
    subjects: list[Subject]
    bugs: list[Bug]
    floor: int = 0

    def bug_of(self, subject: Subject, group: Group) -> Bug | None:
        """The first bug that matches, so that one group never counts as two bugs."""
        for bug in self.bugs:
            concerned = bug.store == subject.store and subject.version in (*bug.versions, bug.mended)
            if concerned and any(matcher.matches(group) for matcher in bug.matchers):
                return bug
        return None

    def bugs_with_fewer_faults(self, subject: Subject, group: Group) -> list[Bug]:
        """The bugs that a group would fit if it turned out to need only the faults of one of their matchers."""
        bugs = [bug for bug in self.bugs if bug.store == subject.store and subject.version in bug.versions]
        return [
            bug
            for bug in bugs
            if any(one.needs <= set(group.needs) and one.matches(replace(group, needs=tuple(one.needs))) for one in bug.matchers)
        ]

    def subject_of_suite(self, bug: Bug) -> Subject:
        """The subject on which the suite of the bug shows it."""
        versions = [bug.shown_on] if bug.shown_on else bug.versions
        by_name = {subject.name: subject for subject in self.subjects}
        subjects = [by_name[f"{bug.store}-{version}"] for version in versions]
        return next((subject for subject in subjects if subject.scored), subjects[0])


def parse_matcher(table: dict[str, Any]) -> Matcher:
    if unknown := table.keys() - {*PATTERNS, "needs", "may_need"}:
        raise ValueError(f"a matcher has the unknown key {min(unknown)}")
    if not isinstance(table.get("needs"), list) or not table.keys() & {"weight", "symptom"}:
        raise ValueError(f"the matcher {table} must have the list `needs`, and `weight` or `symptom`")
    patterns = {field: re.compile(table[field]) for field in PATTERNS if field in table}
    return Matcher(patterns, frozenset(table["needs"]), frozenset(table.get("may_need", [])))


def parse(text: str) -> Catalogue:
    """Raises ValueError if the text has a mistake."""
    document = tomllib.loads(text)
    try:
        subjects = [Subject(**table) for table in document["subject"]]
        floor = int(document.get("floor", 0))
        bugs = []
        for table in document["bug"]:
            matchers = [parse_matcher(matcher) for matcher in table.pop("match", [])]
            bugs.append(Bug(matchers=matchers, **table))
    except (KeyError, TypeError, re.error) as error:
        raise ValueError(f"{type(error).__name__}: {error}") from error
    names = [subject.name for subject in subjects]
    for subject in subjects:
        if subject.source not in SOURCES or not subject.packages:
            raise ValueError(f"{subject.name} must have packages from one of {', '.join(SOURCES)}")
        if names.count(subject.name) > 1:
            raise ValueError(f"{subject.name} is listed twice")
    for bug in bugs:
        if bug.mended in bug.versions:
            raise ValueError(f"{bug.store} {bug.mended} both has and fixes a bug: {bug.what}")
        if bug.held_back and not bug.untuned:
            raise ValueError(f"a held-back bug of {bug.store} is not `untuned`")
        if bug.shown_on and bug.shown_on not in bug.versions:
            raise ValueError(f"`shown_on` is not among the versions of a bug: {bug.what}")
        for version in filter(None, (*bug.versions, bug.mended)):
            if f"{bug.store}-{version}" not in names:
                raise ValueError(f"{bug.store} {version} is no subject, but a bug names it: {bug.what}")
    return Catalogue(subjects, bugs, floor)


def load(file: Path = BUGS) -> Catalogue:
    """Reads the file, and then the files in the folder of the same name."""
    files = [file, *sorted(file.with_suffix("").glob("*.toml"))]
    for one in files:
        try:
            tomllib.loads(one.read_text())
        except tomllib.TOMLDecodeError as error:
            raise ValueError(f"{error}, in {one}") from error
    return parse("\n".join(one.read_text() for one in files))

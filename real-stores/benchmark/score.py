#!/usr/bin/env python3
"""Scores `raftcheck hunt` on the real bugs of bugs.toml, and prints a table in Markdown.

Each hunt is blind: it gets the shipped store file and the program to test, and nothing about a bug.
A finding that fits a missing bug apart from some of its faults is then shrunk, and counts if the shrunk suite fits.
The exit code is 1 if the score is below the floor, or if a fixed version shows its bug.
With --install-only, it is 1 if a subject cannot be installed. With --suites, it is 1 if a suite does not show its bug.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import debian_sid
import known_bugs
from known_bugs import Bug, Catalogue, Group, Subject
from table import Result, Score, shares

SUITES = Path(__file__).resolve().parents[1] / "runs"


class Failed(Exception):
    """A command could not do its work."""


def last_line(text: str) -> str:
    lines = [line.strip() for line in text.splitlines() if line.strip()] or ["no message"]
    return next((line for line in reversed(lines) if line.lower().startswith("error")), lines[-1])


def output(*command: str | Path) -> str:
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    except OSError as error:
        raise Failed(f"{command[0]}: {error.strerror}") from error
    if done.returncode:
        raise Failed(f"{command[0]}: {last_line(done.stderr or done.stdout)}")
    return done.stdout


def version_of(subject: Subject, package: str, prefix: Path) -> str:
    """The installed version without the suffixes of its packager. It is empty if the package is missing."""
    try:
        if subject.source == "apt":
            answer = output("dpkg-query", "-W", "-f", "${db:Status-Status} ${Version}", package)
            found = re.match(r"installed (?:\d+:)?([\d.]+)", answer)
            return found[1] if found else ""
        if subject.source == "debian-sid":
            return debian_sid.version(output, prefix, package)
        if subject.source == "pip":
            program = "import importlib.metadata, sys; print(importlib.metadata.version(sys.argv[1]))"
            return output(prefix / "bin/python", "-c", program, package).strip()
    except Failed:
        return ""
    records = (json.loads(path.read_text()) for path in prefix.glob(f"conda-meta/{package}-*.json"))
    return next((str(record["version"]) for record in records if record["name"] == package), "")


def install(subject: Subject, prefix: Path) -> str:
    """Installs what is missing. Returns a warning if the version is not the expected one."""
    main, *others = subject.packages
    if missing := [package for package in subject.packages if not version_of(subject, package, prefix)]:
        prefix.parent.mkdir(parents=True, exist_ok=True)
        pinned = [f"{main}=={subject.version}", *others]
        if subject.source == "apt":
            sudo = ["sudo"] if os.geteuid() else []
            output(*sudo, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-y", *missing)
        elif subject.source == "debian-sid":
            debian_sid.install(output, prefix, subject.packages)
        elif subject.source == "pip":
            output(sys.executable, "-m", "venv", prefix)
            output(prefix / "bin/python", "-m", "pip", "install", *pinned)
        else:
            output("micromamba", "create", "-y", "-p", prefix, "--override-channels", "-c", "conda-forge", *pinned)
    version = version_of(subject, main, prefix)
    return "" if version == subject.version else f"{main} is {version or 'missing'}, not {subject.version}"


def settings(subject: Subject, prefix: Path) -> list[str]:
    program = subject.program.replace("{prefix}", str(prefix))
    return ["--set", f"{subject.setting}={program}"] if program else []


def prefix_of(options: argparse.Namespace, subject: Subject) -> Path:
    work: Path = options.work
    return work.resolve() / "programs" / subject.name


def call(options: argparse.Namespace, subject: Subject, arguments: list[str], folder: Path) -> str:
    """Runs a command of raftcheck on a subject, with its files in the folder. Returns why it has no verdict, or nothing."""
    prefix = prefix_of(options, subject)
    command = [options.raftcheck, *arguments, "--format", "json", "--out", str(folder / "out"), *settings(subject, prefix)]
    if options.jobs:
        command += ["--jobs", str(options.jobs)]
    environment = dict(os.environ)
    if subject.source in ("conda-forge", "debian-sid"):
        # A store file takes the store's tools from PATH, such as valkey-cli.
        environment["PATH"] = os.pathsep.join([str(prefix / "bin"), *os.get_exec_path()])
    log_file = folder / f"{arguments[0]}.log"
    with log_file.open("w") as log:
        code = subprocess.call(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=log, env=environment)
    return "" if code in (0, 1) else f"no verdict: exit code {code}, {last_line(log_file.read_text(errors='replace'))}"


def renew(folder: Path) -> Path:
    if folder.exists():
        shutil.rmtree(folder)
    folder.mkdir(parents=True)
    return folder


def hunt(options: argparse.Namespace, subject: Subject, what: list[str], folder: Path, warning: str = "") -> None:
    """Replaces the folder with a new hunt. notes.json says what the result of raftcheck cannot."""
    notes = renew(folder) / "notes.json"
    notes.write_text(json.dumps({"problem": "no verdict: the hunt has not ended", "warning": warning}))
    problem = call(options, subject, ["hunt", *what, "--found", str(folder / "found")], folder)
    notes.write_text(json.dumps({"problem": problem, "warning": warning}))


def reduce_unmatched(options: argparse.Namespace, known: Catalogue, subject: Subject, folder: Path) -> None:
    """Shrinks each finding of a hunt that may be a missing bug, and hunts the shrunk suite for the cause that it has now."""
    groups = read(folder).groups
    found = [known.bug_of(subject, group) for group in groups]
    for group, bug in zip(groups, found, strict=True):
        candidates = known.bugs_with_fewer_faults(subject, group)
        if bug is None and any(candidate.counts and candidate not in found for candidate in candidates):
            print(f"{subject.name}: shrinking {group.id}", file=sys.stderr)
            suite = renew(folder / "shrunk" / group.id) / "suite.yaml"
            call(options, subject, ["shrink", group.directory, "--for", options.shrink_for, "--to", str(suite)], suite.parent)
            if suite.exists():
                hunt(options, subject, [str(suite), "--for", options.shrink_for], suite.with_name("hunt"))


def after_shrinking(group: Group, folder: Path) -> Group:
    """The group with the faults that its shrunk suite has needed, if that has shown the same symptom."""
    shrunk = (one for one in read(folder / "shrunk" / group.id / "hunt").groups if one.symptom == group.symptom)
    return next((replace(group, needs=one.needs, proven_needs=one.needs, point=one.point) for one in shrunk), group)


def read(folder: Path) -> Result:
    notes_file, result_file = folder / "notes.json", folder / "out/hunt-1-of-1.json"
    try:
        notes = json.loads(notes_file.read_text()) if notes_file.exists() else {}
        warning = notes.get("warning", "")
        if notes.get("problem") or not result_file.exists():
            return Result(problem=notes.get("problem") or "no result", warning=warning)
        result = json.loads(result_file.read_text())
        groups = [Group.of(one, merged) for merged in result["findings"] for one in [merged, *merged.get("also", [])]]
        groups = [after_shrinking(group, folder) for group in groups]
        groups += map(Group.of_exception, result.get("exceptions", []))
        faults, times = sum(result.get("faults", {}).values()), result.get("worker_seconds", {})
        return Result(groups, result["episodes"], result["seconds"], warning=warning, faults=faults, worker_seconds=times)
    except (OSError, ValueError, KeyError, TypeError) as error:
        return Result(problem=f"the result in {folder} cannot be read ({type(error).__name__}: {error})")


def check_suite(options: argparse.Namespace, known: Catalogue, bug: Bug) -> str:
    """Runs the suite of a bug with new seeds until it fails. Returns what is wrong, or nothing if a finding fits the bug."""
    subject, folder = known.subject_of_suite(bug), options.work.resolve() / "suites" / bug.suite
    try:
        install(subject, prefix_of(options, subject))
    except (Failed, OSError) as error:
        return f"{subject.name} cannot be installed: {error}"
    hunt(options, subject, [str(SUITES / f"{bug.suite}.yaml"), "--for", options.time], folder)
    result = read(folder)
    if any(known.bug_of(subject, group) is bug for group in result.groups):
        return ""
    others = "; ".join(f"{group} fits another bug or none" for group in result.groups)
    return result.problem or others or f"no violation in {result.episodes} runs"


def check_suites(options: argparse.Namespace, known: Catalogue) -> int:
    chosen = set(options.only or ["scored"])
    bugs = [bug for bug in known.bugs if bug.suite and chosen & {bug.suite, *known.subject_of_suite(bug).selectors}]
    problems = 0
    for bug in bugs:
        problem = check_suite(options, known, bug)
        problems += bool(problem)
        print(f"* {bug.suite} on {known.subject_of_suite(bug).name}: {problem or 'shows its bug'}", flush=True)
    return 1 if problems or not bugs else 0


def results_of(options: argparse.Namespace, known: Catalogue, hunts: Path) -> dict[str, Result]:
    """Installs and hunts each chosen subject once, as far as the options ask for that."""
    results = {}
    for subject in known.subjects:
        if options.only and not subject.selectors & set(options.only):
            continue
        prefix, folder = prefix_of(options, subject), hunts / subject.name
        if not options.results_only:
            try:
                warning = install(subject, prefix)
            except (Failed, OSError) as error:
                results[subject.name] = Result(problem=f"cannot be installed: {error}")
                print(f"{subject.name}: {results[subject.name].problem}", file=sys.stderr)
                continue
            print(f"{subject.name}: {warning or 'installed'}", *settings(subject, prefix), file=sys.stderr)
            if options.install_only:
                continue
            print(f"{subject.name}: hunting for {options.time}", file=sys.stderr)
            hunt(options, subject, [subject.store, "--keep-going", "--for", options.time], folder, warning)
            reduce_unmatched(options, known, subject, folder)
        results[subject.name] = read(folder)
    return results


def parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--raftcheck", default="raftcheck", metavar="PATH", help="the program that hunts (default: %(default)s)")
    add("--for", dest="time", default="10m", help="how long to hunt each subject (default: %(default)s)")
    add("--hunts", type=int, default=1, help="how often to hunt each subject. The first hunts give the table and the exit code")
    add("--shrink-for", default="2m", metavar="TIME", help="how long to shrink an unmatched finding (default: %(default)s)")
    add("--jobs", type=int, help="how many episodes run in parallel (default: that of raftcheck)")
    only = "`current`, `old`, stores or subjects, such as nats or nats-2.9.10 (default: `scored`)"
    add("--only", nargs="+", action="extend", metavar="NAME", help=only)
    add("--floor", type=int, help="the fewest bugs for exit code 0 (default: that of the catalogue, or 0 with --only)")
    add("--catalogue", type=Path, default=known_bugs.BUGS, metavar="FILE", help="subjects and bugs (default: bugs.toml)")
    work = "where programs and results go (default: %(default)s)"
    add("--work", type=Path, default=Path("raftcheck-runs/real-bugs"), metavar="DIR", help=work)
    add("--totals", type=Path, metavar="FILE", help="also write the totals of the first hunts as JSON")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--install-only", action="store_true", help="install the subjects, and hunt nothing")
    mode.add_argument("--suites", action="store_true", help="check that each bug's suite shows it. --only takes their names too")
    mode.add_argument("--results-only", action="store_true", help="print the table of the results in the work folder")
    return parser


def main(arguments: list[str]) -> int:
    usage = parser()
    options = usage.parse_args(arguments)
    try:
        known = known_bugs.load(options.catalogue)
    except (OSError, ValueError) as error:
        usage.error(f"{options.catalogue.name}: {error}")
    suites = {bug.suite for bug in known.bugs if options.suites}
    for name in options.only or []:
        if name not in suites and not any(name in subject.selectors for subject in known.subjects):
            usage.error(f"{name} is no subject. Choose from {', '.join(subject.name for subject in known.subjects)}")
    if not (options.install_only or options.results_only or shutil.which(options.raftcheck)):
        usage.error(f"{options.raftcheck} is no program. Name one with --raftcheck")
    if options.suites:
        return check_suites(options, known)

    floor = options.floor if options.floor is not None else 0 if options.only else known.floor
    if not options.only and any(subject.scored for subject in known.subjects):
        options.only = ["scored"]

    work = options.work.resolve()
    results = results_of(options, known, work / "hunts")
    if options.install_only:
        return 1 if results else 0
    score = Score(known, results)
    further = [Score(known, results_of(options, known, work / f"hunts-{number}")) for number in range(2, options.hunts + 1)]
    print(score.markdown())
    if options.totals:
        options.totals.write_text(json.dumps(score.published()))
    if further:
        print(f"\n{shares([score, *further])}")
    if len(score.found()) < floor:
        print(f"The score is {len(score.found())}, which is below the floor of {floor}.", file=sys.stderr)
        return 1
    return 1 if score.still_there() else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)

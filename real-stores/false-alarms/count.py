#!/usr/bin/env python3
"""Counts the false alarms of raftcheck: hunts, built-in suites and gates on the stores of stores.toml, on a quiet and a busy host.

A part is the hunt, the suites or one gate of a store under one load. Parts that have a verdict in the --out folder do not run again,
and the table at the end has all parts of that folder. So another --seed adds to it.
The exit code is 1 for a false alarm, and otherwise 2 if a part did not run, or has no verdict.
"""

import argparse
import contextlib
import dataclasses
import hashlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "benchmark"))

import known_bugs
import parts
import score
import scoreboard
import tally
from parts import Part, Store
from tally import Tally

# It ends with its parent, even if that is killed.
BUSY_LOOP = "import os, sys\nwhile os.getppid() == int(sys.argv[1]): sum(range(100_000))"


@contextlib.contextmanager
def busy_loops(count: int) -> Iterator[None]:
    command = [sys.executable, "-c", BUSY_LOOP, str(os.getpid())]
    loops = [subprocess.Popen(command, stderr=subprocess.DEVNULL) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


class Benchmark:
    """Runs parts, and reads them back. The folder of a part has its runs, its log, result.json and part.json."""

    def __init__(self, options: argparse.Namespace, stores: list[Store], catalogue: known_bugs.Catalogue) -> None:
        self.options = options
        self.out: Path = options.out.resolve()
        self.stores = {store.name: store for store in stores}
        self.catalogue = catalogue
        self.subjects = {subject.name: subject for subject in catalogue.subjects}

    def claim_folder(self) -> bool:
        """Notes which program the folder belongs to, and says whether it is this one."""
        digest, note = hashlib.sha256(Path(self.options.raftcheck).read_bytes()).hexdigest(), self.out / "program.sha256"
        self.out.mkdir(parents=True, exist_ok=True)
        if not note.exists():
            note.write_text(digest)
        return note.read_text() == digest

    def program_of(self, store: Store) -> tuple[list[str], list[str]]:
        """The arguments and the PATH that select the version whose bugs are known. Raises score.Failed without it."""
        if not store.subject:
            return [], os.get_exec_path()
        subject = self.subjects[store.subject]
        prefix = self.options.programs.resolve() / "programs" / subject.name
        if not score.version_of(subject, subject.packages[0], prefix):
            command = f"score.py --install-only --only {subject.name} --work {self.options.programs}"
            raise score.Failed(f"{subject.name} is not installed. Run real-stores/benchmark/{command}")
        return score.settings(subject, prefix), [str(prefix / "bin"), *os.get_exec_path()]

    def run(self, part: Part) -> None:
        """Replaces the folder of the part."""
        store, folder = self.stores[part.store], self.out / part.folder
        if folder.exists():
            shutil.rmtree(folder)
        folder.mkdir(parents=True)

        def note(**facts: object) -> None:
            (folder / "part.json").write_text(json.dumps({"part": dataclasses.asdict(part), **facts}))

        try:
            settings, path = self.program_of(store)
        except score.Failed as error:
            note(problem=str(error))
            return
        words = parts.arguments(part, store, self.options.time, self.options.suite_time) + settings
        if self.options.jobs and part.kind == "hunt":
            words += ["--jobs", str(self.options.jobs)]
        command = [self.options.raftcheck, *words, "--out", str(folder / "runs"), "--found", str(folder / "found")]
        note(command=command, problem="it was interrupted")
        loops = self.options.loops if part.load == "busy" else 0
        with busy_loops(loops), (folder / "result.json").open("w") as result, (folder / "log").open("w") as log:
            # In a session of its own, it gets only one signal after Ctrl-C, and saves what it has found.
            environment = {**os.environ, "PATH": os.pathsep.join(path)}
            child = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=result, stderr=log, env=environment, start_new_session=True
            )
            try:
                child.wait()
            except KeyboardInterrupt:
                child.terminate()
                raise
            finally:
                note(command=command, code=child.wait())
        if part.kind == "gate" and child.returncode == 0:
            # The runs of one gate on etcd take 4 GB, and a pass leaves nothing to trace.
            shutil.rmtree(folder / "runs", ignore_errors=True)

    def read(self, part: Part) -> Tally:
        folder = self.out / part.folder
        subject = self.subjects.get(self.stores[part.store].subject)

        def bug_of(group: known_bugs.Group) -> known_bugs.Bug | None:
            return self.catalogue.bug_of(subject, group) if subject else None

        if not (folder / "part.json").exists():
            return Tally(problems=["it has not run"])
        try:
            facts = json.loads((folder / "part.json").read_text())
            if "problem" in facts:
                return Tally(problems=[facts["problem"]])
            text = (folder / "result.json").read_text()
            if not text or facts["code"] < 0:
                words = score.last_line((folder / "log").read_text(errors="replace"))
                return Tally(problems=[f"exit code {facts['code']}, {words}"])
            if part.kind == "hunt":
                return tally.of_hunt(json.loads(text), facts["code"], bug_of)
            if part.kind == "gate":
                return tally.of_gate(json.loads(text), bug_of)
            counts = tally.of_suites(json.loads(text), bug_of)
            return tally.of_control(counts) if self.stores[part.store].is_control else counts
        except (OSError, ValueError, KeyError, TypeError) as error:
            return Tally(problems=[f"its result cannot be read ({type(error).__name__}: {error})"])

    def complete(self, wanted: list[Part]) -> None:
        """Runs the parts that have no verdict yet. A part with a false alarm is never replaced."""
        for number, part in enumerate(wanted, 1):
            if self.read(part).exit_code() != 2:
                continue
            print(f"[{number}/{len(wanted)}] {part.folder}: ", end="", file=sys.stderr, flush=True)
            begun = time.monotonic()
            self.run(part)
            counts = self.read(part)
            runs = f"{counts.episodes} episodes" if part.kind == "hunt" else f"{counts.suite_runs} runs"
            words = [f"{runs} in {time.monotonic() - begun:.0f} s, false alarms: {len(counts.alarms)}", *counts.problems]
            print(scoreboard.one_line("; ".join(words)), file=sys.stderr)

    def tallies(self, wanted: list[Part]) -> dict[Part, Tally]:
        """Those of the wanted parts and of all others in the folder, in the order of stores.toml."""
        kept = [Part(**json.loads(file.read_text())["part"]) for file in self.out.glob("*/*/part.json")]
        listed = sorted({*wanted, *kept})
        return {part: self.read(part) for name in self.stores for part in listed if part.store == name}


def parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--raftcheck", default="raftcheck", metavar="PROGRAM", help="the program under test (default: %(default)s)")
    add("--only", nargs="+", action="extend", metavar="NAME", help="groups or names from stores.toml")
    add("--stores", type=Path, default=parts.STORES, metavar="FILE", help="another list of stores than stores.toml")
    add("--load", choices=parts.LOADS, help="only on a quiet host, or only on a busy one")
    add("--loops", type=int, default=2, help="the number of busy loops on a busy host. With 0, you supply the load")
    add("--kind", choices=parts.KINDS, help="only the hunts, the suites or the gates")
    add("--gates", type=int, metavar="N", help="how many gates run under each load. stores.toml has the defaults")
    add("--for", dest="time", help="how long each hunt takes. stores.toml has the defaults")
    add("--suites-for", dest="suite_time", metavar="TIME", help="how long the faults of each suite go on")
    add("--jobs", type=int, help="how many episodes of a hunt run in parallel (default: that of raftcheck)")
    add("--seed", type=int, default=1, help="the seed from which each part gets its own (default: %(default)s)")
    out = "where the runs and results go (default: %(default)s)"
    add("--out", type=Path, default=Path("raftcheck-runs/false-alarms"), metavar="DIR", help=out)
    programs = "the --work folder of score.py, for stores that do not come from Debian 12 (default: %(default)s)"
    add("--programs", type=Path, default=Path("raftcheck-runs/real-bugs"), metavar="DIR", help=programs)
    add("--totals", type=Path, metavar="FILE", help="also write the last row of the table as JSON")
    add("--results-only", action="store_true", help="run nothing, and print the table of the --out folder")
    return parser


def main(arguments: list[str]) -> int:
    usage = parser()
    options = usage.parse_args(arguments)
    try:
        stores, catalogue = parts.parse(options.stores.read_text()), known_bugs.load()
    except (OSError, ValueError) as error:
        usage.error(f"{options.stores.name} or bugs.toml: {error}")
    for name in options.only or []:
        if not any(name in (store.group, store.name) for store in stores):
            names = dict.fromkeys([*(store.group for store in stores), *(store.name for store in stores)])
            usage.error(f"{name} is no store. Choose from {', '.join(names)}")
    benchmark = Benchmark(options, stores, catalogue)
    wanted = []
    if not options.results_only:
        if not (program := shutil.which(options.raftcheck)):
            usage.error(f"{options.raftcheck} is no program. Name one with --raftcheck")
        options.raftcheck = os.path.abspath(program)
        try:
            if not benchmark.claim_folder():
                usage.error(f"{options.out} has the results of another build of raftcheck. Delete it, or change --out")
        except OSError as error:
            usage.error(f"{error.filename}: {error.strerror}")
        chosen = [store for store in stores if not options.only or {store.group, store.name} & set(options.only)]
        loads, kinds = [options.load] if options.load else parts.LOADS, [options.kind] if options.kind else parts.KINDS
        for kind, load, store in itertools.product(kinds, loads, chosen):
            wanted += parts.of_store(store, load, kind, options.seed, options.gates)
        benchmark.complete(wanted)
    tallies = benchmark.tallies(wanted)
    print(scoreboard.markdown(tallies))
    total = sum(tallies.values(), Tally())
    if options.totals:
        options.totals.write_text(json.dumps(dataclasses.asdict(total)))
    return total.exit_code()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        print("\nInterrupted. The same command goes on where this one has stopped.", file=sys.stderr)
        sys.exit(130)

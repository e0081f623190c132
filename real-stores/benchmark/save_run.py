#!/usr/bin/env python3
"""Trims a run that shows a real bug, and saves it as ../runs/SUITE.tar.gz for the snapshot tests of tests/command/saved_runs.rs.

The archive has the files that the verdict, the finding and `raftcheck explain` are made from. It has no node data, no page,
and no path of this machine. Nothing is saved if the trimmed run is explained differently from the original.
"""

import argparse
import gzip
import io
import json
import re
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

SAVED = Path(__file__).resolve().parents[1] / "runs"
KEPT = (
    "plan.json",
    "run.json",
    "history.jsonl",
    "faults.jsonl",
    "ledger.jsonl",
    "events.jsonl",
    "steps.jsonl",
    "usual-lines.json",
)
KEPT_OF_ENVIRONMENT = ("format", "raftcheck", "system")
# A finding reads the whole crash message from the raw logs of the node that crashed.
RAW_LOG_LINES = 300
# The lines of a log that describe the host: ZooKeeper prints them at each start, and Valkey when it crashes.
ABOUT_HOST = re.compile(rb"^.*(environment:(os|user|host)\.|\bos:Linux ).*\n", re.MULTILINE)


def needed_files(run: Path) -> dict[str, bytes]:
    files = {name: (run / name).read_bytes() for name in KEPT if (run / name).exists()}
    environment = json.loads((run / "env.json").read_text())
    files["env.json"] = json.dumps({key: environment[key] for key in KEPT_OF_ENVIRONMENT}).encode()
    for log in run.glob("nodes/*/timed.log"):
        files[str(log.relative_to(run))] = log.read_bytes()
    for crash in json.loads(files["run.json"])["unexpected_exits"]:
        for log in run.glob(f"nodes/{crash['node']}/std*.log"):
            files[str(log.relative_to(run))] = b"".join(log.read_bytes().splitlines(keepends=True)[-RAW_LOG_LINES:])
    return files


def without_host(content: bytes, neutral_paths: dict[str, str]) -> bytes:
    for local, neutral in neutral_paths.items():
        content = content.replace(local.encode(), neutral.encode())
    return ABOUT_HOST.sub(b"", content)


def archive(files: dict[str, bytes]) -> bytes:
    """The same files always give the same bytes, because no owner and no time is stored."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, content in sorted(files.items()):
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return gzip.compress(buffer.getvalue(), mtime=0)


def explanation(raftcheck: str, run: Path) -> str:
    return subprocess.run([raftcheck, "explain", run], stdout=subprocess.PIPE, text=True, check=True).stdout


def explanation_of_files(raftcheck: str, files: dict[str, bytes]) -> str:
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            path = Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
        return explanation(raftcheck, Path(folder))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("run", type=Path, help="the directory of a run of a suite in real-stores/runs")
    add(
        "--raftcheck",
        default="raftcheck",
        metavar="PATH",
        help="the program that explains the run (default: %(default)s)",
    )
    work = "where score.py has installed the stores (default: %(default)s)"
    add("--work", type=Path, default=Path("raftcheck-runs/real-bugs"), metavar="DIR", help=work)
    options = parser.parse_args()

    run = options.run.resolve()
    if not (run / "run.json").is_file():
        parser.error(f"{run} is not the directory of a finished run: it has no run.json")
    suite = json.loads((run / "plan.json").read_text())["suite"]
    neutral_paths = {
        str(run): "/run",
        suite["system"]["described"]["folder"]: "/store",
        str(options.work.resolve() / "programs"): "/opt/stores",
    }
    files = {name: without_host(content, neutral_paths) for name, content in needed_files(run).items()}
    for name, content in files.items():
        for private in (run.parent, options.work.resolve(), Path.home()):
            if f"{private}/".encode() in content:
                sys.exit(f"{name} still has a path below {private}, so nothing was saved")
    if explanation_of_files(options.raftcheck, files) != explanation(options.raftcheck, run):
        sys.exit("the trimmed run is explained differently from the original, so nothing was saved")
    target = SAVED / f"{suite['name']}.tar.gz"
    target.write_bytes(archive(files))
    print(f"{target}: {target.stat().st_size // 1024} KiB")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Writes the two tables of docs/evidence/real-stores.md, for make-table.

The summary is a part of that in ../profile.md, so raftcheck alone decides what counts as a loss or a stale read.
"""

import json
import re
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
PAGE = HERE.parents[1] / "docs/evidence/real-stores.md"
SUMMARY_COLUMNS = ["store", "loses data", "reads stale", "other violations", "failover"]
# The headings of the table of faults, each with its row of the profile.
FAULTS = {
    "leader crashes": "unavailability-during-election/leader",
    "leader is cut off": "minority-leader-writes/leader",
    "nodes pause in turn": "cascading-gc-pauses/each-node",
    "all nodes lose power": "power-loss-whole-rack/all",
    "3 of 5 lose power": "correlated-failure-3-of-5/majority",
    "leader's disk hangs": "leader-disk-dead/hangs",
}
VERDICTS = {"safe": "safe", "stalls": "stalls", "needs-operator": "needs an operator", "not-tested": "not tested",
            "unsafe-without-fault": "no added harm"}
HARMS = {"lost": "**lost writes**", "stale": "**stale reads**", "wrong": "**wrong answers**"}
# The detail of a statement, such as the kinds of faults. A store keeps its version.
DETAIL = re.compile(r" \(.*\)$")


def table(rows: list[list[str]]) -> str:
    head, *lines = [f"| {' | '.join(row)} |" for row in rows]
    return "\n".join([head, "|" + "---|" * len(rows[0]), *lines])


def summary(full_page: str) -> str:
    section = full_page.partition("## Summary\n")[2].partition("\n## ")[0]
    head, *rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("| ")]
    kept = [head.index(name) for name in SUMMARY_COLUMNS[1:]]
    return table([SUMMARY_COLUMNS, *([short_version(row[0]), *(DETAIL.sub("", row[at]) for at in kept)] for row in rows)])


def short_version(store: str) -> str:
    """Leaves out what a distribution has appended to the version."""
    return re.sub(r"\(([\d.]+)[^)]*\)$", r"(\1)", store)


def cell(answer: dict[str, Any]) -> str:
    return HARMS[answer["data"]] if answer["verdict"] == "unsafe" else VERDICTS[answer["verdict"]]


def faults(profile: dict[str, Any]) -> str:
    rows = [[column["title"], *(cell(column["cells"][row]["answer"]) for row in FAULTS.values())] for column in profile["columns"]]
    return table([["store", *FAULTS], *rows])


def with_part(page: str, part: str, content: str) -> str:
    begin, end = f"<!-- {part}: begin. real-stores/table/make-table writes this part. -->", f"<!-- {part}: end -->"
    return f"{page[:page.index(begin)]}{begin}\n\n{content}\n\n{page[page.index(end):]}"


def updated_page() -> str:
    page = with_part(PAGE.read_text(), "summary", summary((HERE.parent / "profile.md").read_text()))
    return with_part(page, "faults", faults(json.loads((HERE / "profile.json").read_text())))


if __name__ == "__main__":
    PAGE.write_text(updated_page())

"""Prints the copyright file of the static program for the target in the first argument.

Invariant: every crate that is linked in is named, with the notices and licences that its own files have.
"""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
NOTICE = re.compile(r"(LICEN[CS]E|COPYING|COPYRIGHT|NOTICE|UNLICENSE)", re.IGNORECASE)

INTRODUCTION = """raftcheck

You may use raftcheck under the MIT licence, which follows, or under the Apache
License 2.0 (LICENSE-APACHE, or /usr/share/common-licenses/Apache-2.0).

{licence}
The program is linked statically, so it also contains the works below.

The standard library of Rust: MIT OR Apache-2.0, Copyright The Rust Project
Developers. copyright-rust.html, in the tarball and the package, has its notices.
"""
GLIBC = """The C library: glibc {version}, under the GNU Lesser General Public
License 2.1 or later (/usr/share/common-licenses/LGPL-2.1). You get its source
with `apt-get source glibc={version}`. To link raftcheck with another
glibc, run packaging/build in the source of raftcheck.
"""


def output(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout


def heading(title: str) -> str:
    return f"\n{'=' * 79}\n{title}\n\n"


def c_library(target: str) -> str:
    """The notices of the C library, from the package of this host."""
    if target.endswith("musl"):
        return heading("The C library: musl") + Path("/usr/share/doc/musl/copyright").read_text("utf-8")
    version = output("dpkg-query", "-Wf", "${source:Version}", "libc6-dev:amd64")
    files = ["/usr/share/doc/libc6-dev/copyright", "/usr/share/common-licenses/LGPL-2.1"]
    return heading(GLIBC.format(version=version).rstrip()) + "\n".join(Path(file).read_text("utf-8") for file in files)


def crates(target: str) -> list[dict[str, Any]]:
    """The crates of others that are linked in. Those of tests, build scripts and macros are not."""
    tree = output(
        *("cargo", "tree", "--locked", "--package", "raftcheck", "--target", target),
        "--no-default-features",
        *("--edges", "normal,no-proc-macro", "--prefix", "none", "--format", "{p}"),
    )
    linked = {tuple(line.split()[:2]) for line in tree.splitlines()}
    known = json.loads(output("cargo", "metadata", "--locked", "--format-version", "1", "--filter-platform", target))
    return [one for one in known["packages"] if one["source"] and (one["name"], "v" + one["version"]) in linked]


def notices(crate: dict[str, Any]) -> list[str]:
    """The texts of the licence files of a crate, also of the code of others that it bundles."""
    folder = Path(crate["manifest_path"]).parent
    files = sorted(file for file in folder.rglob("*") if NOTICE.match(file.name) and file.suffix != ".rs")
    return [file.read_text("utf-8", "replace").strip() for file in files if file.is_file()]


def main(target: str) -> None:
    text = INTRODUCTION.format(licence=(ROOT / "LICENSE-MIT").read_text("utf-8")) + c_library(target)
    text += heading("The crates. The numbers name the texts below.")
    numbers: dict[str, int] = {}
    for crate in crates(target):
        texts = sorted({numbers.setdefault(notice, len(numbers) + 1) for notice in notices(crate)})
        authors = ", ".join(crate["authors"]) or "its authors"
        where = ", ".join(f"[{number}]" for number in texts) or f"by {authors}; it has no licence file"
        text += f"{crate['name']} {crate['version']}: {crate['license'] or 'see its texts'}; {where}\n"
    text += "".join(heading(f"[{number}]") + notice + "\n" for notice, number in numbers.items())
    sys.stdout.buffer.write(text.encode("utf-8"))


if __name__ == "__main__":
    main(sys.argv[1])

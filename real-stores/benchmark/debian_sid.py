"""Installs packages of Debian sid into a folder of their own, and changes nothing on the host.

apt downloads them from the host's Debian mirror and checks their signatures. No script of a package runs.
PREFIX/root has the files. PREFIX/bin has a launcher for each program, which runs it with the libraries of sid.
"""

import re
import shlex
import shutil
from collections.abc import Callable
from pathlib import Path

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
# Runs a command and returns its output.
Run = Callable[..., str]


def archives(prefix: Path, package: str = "*") -> list[Path]:
    return sorted(prefix.glob(f"apt/cache/archives/{package}_*.deb"))


def version(run: Run, prefix: Path, package: str) -> str:
    """The upstream version of a package. It is empty unless the installation is complete."""
    found = archives(prefix, package)
    if not found or not (prefix / "bin").is_dir():
        return ""
    number = re.match(r"(?:\d+:)?([\d.]*)", run("dpkg-deb", "--field", found[0], "Version"))
    return number[1] if number else ""


def download(run: Run, prefix: Path, packages: list[str]) -> None:
    """apt is told that nothing is installed, so it downloads all dependencies too."""
    mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()
    if not mirrors:
        raise FileNotFoundError("apt knows no Debian mirror. Run `apt-get update` on a Debian host first")
    state = prefix / "apt"
    for folder in ("lists/partial", "cache/archives/partial", "sources.list.d"):
        (state / folder).mkdir(parents=True)
    (state / "status").touch()
    (state / "sources.list").write_text(f"deb [signed-by={KEYRING}] {mirrors[0]} sid main\n")
    options = {
        "Dir::Etc::SourceList": "sources.list",
        "Dir::Etc::SourceParts": "sources.list.d",
        "Dir::State::Lists": "lists",
        "Dir::State::Status": "status",
        "Dir::Cache": "cache",
    }
    apt = ["apt-get", "--yes", *(f"--option={name}={state / path}" for name, path in options.items())]
    run(*apt, "update")
    run(*apt, "install", "--download-only", "--no-install-recommends", *packages)


def launcher(root: Path, program: Path) -> str:
    """The host's C library may be too old for the program, so the launcher names the dynamic loader of sid."""
    loader = next(root.glob("usr/lib/*/ld-linux*.so.*"), None)
    words = [loader, "--library-path", loader.parent, program] if loader else [program]
    return f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n'


def install(run: Run, prefix: Path, packages: list[str]) -> None:
    """Replaces the folder with the packages that sid has now."""
    if prefix.exists():
        shutil.rmtree(prefix)
    download(run, prefix, packages)
    programs = []
    for archive in archives(prefix):
        files = run("dpkg-deb", "--vextract", archive, prefix / "root")
        if archive.name.partition("_")[0] in packages:
            programs += re.findall(r"^\./(usr/s?bin/[^/\n]+)$", files, re.MULTILINE)
    write_launchers(prefix, programs)


def write_launchers(prefix: Path, programs: list[str]) -> None:
    """`programs` are paths below PREFIX/root. PREFIX/bin appears last, and marks the installation as complete."""
    launchers = prefix / "bin.partial"
    launchers.mkdir()
    for program in programs:
        script = launchers / Path(program).name
        script.write_text(launcher(prefix / "root", prefix / "root" / program))
        script.chmod(0o755)
    launchers.rename(prefix / "bin")

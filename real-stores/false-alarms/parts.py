"""Reads stores.toml, and turns it into the parts of the benchmark, each of which is one command of raftcheck."""

import tomllib
import zlib
from dataclasses import dataclass, field
from pathlib import Path

STORES = Path(__file__).resolve().with_name("stores.toml")
LOADS = ("quiet", "busy")
KINDS = ("hunt", "suites", "gate")


@dataclass(frozen=True)
class Store:
    """The head of stores.toml describes the fields."""

    group: str
    name: str
    file: str
    hunt: str = ""
    suites: list[str] = field(default_factory=list)
    suite_time: str = ""
    suite_jobs: int = 1
    gates: int = 0
    set: dict[str, str] = field(default_factory=dict)
    nodes: int | None = None
    subject: str = ""
    is_control: bool = False
    hunt_loads: list[str] = field(default_factory=lambda: list(LOADS))


@dataclass(frozen=True, order=True)
class Part:
    """The hunt, the suites or one gate of a store under one load."""

    store: str
    load: str
    kind: str
    seed: int

    @property
    def folder(self) -> str:
        return f"{self.store}/{self.load}-{self.kind}-{self.seed}"

    @property
    def first_seed(self) -> int:
        """Episodes have consecutive seeds, so parts with neighbouring seeds would draw the same ones."""
        return zlib.crc32(self.folder.encode())


def parse(text: str) -> list[Store]:
    """Raises ValueError if the text has a mistake."""
    stores = []
    try:
        for group, defaults in tomllib.loads(text).items():
            for table in defaults.pop("store"):
                stores.append(Store(group, **{**defaults, **table}))
    except (KeyError, TypeError) as error:
        raise ValueError(f"{type(error).__name__}: {error}") from error
    names = [store.name for store in stores]
    for name in names:
        if names.count(name) > 1:
            raise ValueError(f"{name} is listed twice")
    return stores


def of_store(store: Store, load: str, kind: str, seed: int, gates: int | None) -> list[Part]:
    """The parts of this kind that a store has under this load. Its gates have consecutive seeds."""
    counts = {
        "hunt": int(bool(store.hunt) and load in store.hunt_loads),
        "suites": int(bool(store.suites)),
        "gate": gates if gates and store.gates else store.gates,
    }
    return [Part(store.name, load, kind, seed + number) for number in range(counts[kind])]


def located(name: str) -> str:
    """The path of a file in this folder. A built-in store or suite keeps its name."""
    return str(STORES.parent / name) if name.endswith(".yaml") else name


def arguments(part: Part, store: Store, hunt_time: str | None, suite_time: str | None) -> list[str]:
    """The arguments of raftcheck for a part, apart from its folders."""
    file = located(store.file)
    if part.kind == "hunt":
        words = ["hunt", file, "--keep-going", "--for", hunt_time or store.hunt]
    elif part.kind == "gate":
        words = ["run", "--store", file]
    else:
        words = ["run", *map(located, store.suites), "--store", file, "--for", suite_time or store.suite_time]
        words += ["--jobs", str(store.suite_jobs)]
    for name, value in store.set.items():
        words += ["--set", f"{name}={value}"]
    if store.nodes:
        words += ["--nodes", str(store.nodes)]
    return [*words, "--seed", str(part.first_seed), "--format", "json"]

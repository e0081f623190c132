//! The usual ways to build a program. Each must list just its own functions, and must reach a breakpoint in one of them.

use std::process::Command;

use testkit::Case;

use super::{PUT, STORE, place, run, scenario};
use crate::support::{finish, lacks_program, raftcheck};

const SOURCES: [(&str, &str); 4] = [
    ("kv.c", include_str!("kv.c")),
    ("kv.cc", include_str!("kv.cc")),
    ("kv.go", include_str!("kv.go")),
    ("kv.rs", include_str!("kv.rs")),
];

const OF_C: &str = "commit main";
const OF_CPP: &str = "kv::commit kv::snapshot main";
const OF_GO: &str = "main.(*Log).Append main.commit main.main";
const OF_RUST: &str = "kv::Log::append kv::commit kv::main";
const OF_RUST_WITH_LINES: &str = "kv::Log::append kv::commit kv::main kv::snapshot";

/// The name of a case, its command, the functions of the program, and a name that a suite may have for one of them.
/// Each program is called `node`, like the interpreter.
const BUILDS: [(&str, &str, &str, &str); 19] = [
    ("gnu_ld", "cc -O2 -o node kv.c", OF_C, "commit"),
    ("fixed_address", "cc -O2 -no-pie -o node kv.c", OF_C, "commit"),
    ("lld", "cc -O2 -fuse-ld=lld -o node kv.c", OF_C, "commit"),
    ("mold", "cc -O2 -fuse-ld=mold -o node kv.c", OF_C, "commit"),
    ("static", "cc -O2 -static -o node kv.c", OF_C, "commit"),
    ("static_pie", "cc -O2 -static-pie -o node kv.c", OF_C, "commit"),
    ("static_lld", "cc -O2 -g -static -fuse-ld=lld -o node kv.c", OF_C, "commit"),
    ("static_mold", "cc -O2 -g -static -fuse-ld=mold -o node kv.c", OF_C, "commit"),
    ("stripped_with_exports", "cc -O2 -s -rdynamic -o node kv.c", OF_C, "commit"),
    ("cpp", "c++ -O2 -g -pthread -o node kv.cc", OF_CPP, "kv::snapshot"),
    ("cpp_static", "c++ -O2 -g -pthread -static -o node kv.cc", OF_CPP, "kv::commit<int>"),
    ("rust", "rustc -O -o node kv.rs", OF_RUST, "<kv::Log<i32>>::append"),
    ("rust_v0", "rustc -O -Csymbol-mangling-version=v0 -o node kv.rs", OF_RUST, "kv::Log<T>::append"),
    ("rust_with_lines", "rustc -O -g -o node kv.rs", OF_RUST_WITH_LINES, "kv::snapshot"),
    (
        "rust_v0_with_lines",
        "rustc -O -g -Csymbol-mangling-version=v0 -o node kv.rs",
        OF_RUST_WITH_LINES,
        "kv::commit",
    ),
    ("go", "go build -o node kv.go", OF_GO, "main.commit"),
    ("go_stripped", "go build -trimpath -ldflags=-s -o node kv.go", OF_GO, "main.commit[go.shape.int_0]"),
    ("go_external_linker", "go build -ldflags=-linkmode=external -o node kv.go", OF_GO, "main.(*Log).Append"),
    (
        "go_stripped_pie",
        "go build -buildmode=pie -ldflags='-s -linkmode=external' -o node kv.go",
        OF_GO,
        "commit",
    ),
];

#[cases]
fn a_program_is_read_rightly() -> Vec<Case> {
    BUILDS
        .map(|(name, build, functions, entered)| Case::new(name, move || check(build, functions, entered)))
        .into()
}

fn check(build: &str, functions: &str, entered: &str) {
    let words = build.split(' ');
    let linker = words.clone().filter_map(|word| word.strip_prefix("-fuse-ld="));
    if words.take(1).chain(linker).any(|program| lacks_program(program, "one way to build a store")) {
        return;
    }
    let Some(place) = place("-s") else { return };
    for (file, source) in SOURCES {
        place.write(file, source);
    }
    finish(Command::new("sh").args(["-c", build]).current_dir(place.path())).exits(0);
    let listed = raftcheck(&["list", "functions", "./node"]).current_dir(place.path()).output().unwrap();
    assert_eq!(Vec::from_iter(String::from_utf8_lossy(&listed.stdout).lines()).join(" "), functions);

    // The store of the other tests serves the clients. It starts once the program beside it is running.
    let start = "{folder}/cell {address} {mode}";
    place.write("cell.yaml", STORE.replace(start, &format!("{{folder}}/node | (read started; {start})")));
    run(&place, "plain", &scenario(&[PUT, &format!("wait: 'enter {entered}'")])).exits(0);
}

//! Dependencies point one way, as `docs/architecture.md` says: read from the manifests and the sources, so that the page
//! stays true.

mod circles;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The crates of the workspace beside the command itself.
const CRATES: [&str; 9] =
    ["units", "vocabulary", "checker", "workloads", "stores", "cluster", "nemesis", "raftkv", "designs"];

/// The crates of `harness/`. Each uses only those before it.
const HARNESS: [&str; 21] = [
    "util",
    "allocator",
    "events",
    "script",
    "yaml",
    "storefile",
    "image",
    "suite",
    "rundir",
    "director",
    "judge",
    "recording",
    "preflight",
    "report",
    "runs",
    "gate",
    "episodes",
    "shrink",
    "hunt",
    "answers",
    "catalogue",
];

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The names in a manifest's `[section]`.
fn section(manifest: &str, name: &str) -> BTreeSet<String> {
    let header = format!("[{name}]");
    let lines = manifest.lines().skip_while(|line| line.trim() != header).skip(1);
    let lines = lines.map(str::trim).take_while(|line| !line.starts_with('['));
    let entries = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    entries
        .map(|line| line.split(['.', '=', ' ']).next().unwrap_or_default().to_owned())
        .filter(|name| !name.is_empty())
        .collect()
}

fn dependencies(folder: &str) -> BTreeSet<String> {
    section(&read(&root().join(folder).join("Cargo.toml")), "dependencies")
}

/// The crates of the workspace that each of them stands on.
fn workspace_edges() -> BTreeMap<&'static str, BTreeSet<String>> {
    let ours = |name: &&String| CRATES.contains(&name.as_str());
    CRATES
        .iter()
        .map(|folder| (*folder, dependencies(folder).iter().filter(ours).cloned().collect()))
        .collect()
}

#[test]
fn the_workspace_has_the_crates_that_the_page_names() {
    let manifest = read(&root().join("Cargo.toml"));
    let members = manifest.lines().find(|line| line.starts_with("members")).expect("members");
    let named: BTreeSet<&str> = members.split('"').skip(1).step_by(2).collect();
    assert_eq!(
        named,
        CRATES.into_iter().chain(["harness/*", "clients/rust", "tests/kit", "xtask"]).collect()
    );
    let page = read(&root().join("docs/architecture.md"));
    for folder in CRATES {
        assert!(page.contains(&format!("\n{folder}/")), "docs/architecture.md does not name {folder}/");
    }
    let folders = std::fs::read_dir(root().join("harness")).unwrap().map(|entry| entry.unwrap().file_name());
    assert_eq!(folders.collect::<BTreeSet<_>>(), HARNESS.map(Into::into).into());
    for name in HARNESS {
        assert!(
            page.contains(&format!("\n| `{name}` |")),
            "docs/architecture.md does not name harness/{name}"
        );
    }
}

/// Each crate with its features, as cargo resolves them for these options.
fn resolved(options: &[&str]) -> BTreeSet<String> {
    let mut cargo = std::process::Command::new(env!("CARGO"));
    cargo.args(["tree", "--frozen", "--prefix", "none", "--format", "{p} {f}"]).args(options);
    let output = cargo.current_dir(root()).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect()
}

#[test]
fn the_tests_compile_no_crate_of_the_program_again() {
    let of_program = resolved(&["--edges", "normal,build"]);
    let of_tests = resolved(&["--edges", "normal,build,dev", "--workspace"]);
    let again: Vec<&String> = of_program.difference(&of_tests).collect();
    assert!(
        again.is_empty(),
        "the tests use other features of {again:#?}: add them to `same-as-tests` in Cargo.toml"
    );
}

#[test]
fn dependencies_point_one_way() {
    let edges = workspace_edges();
    for order in [
        &["vocabulary", "stores", "cluster", "nemesis"][..],
        &["vocabulary", "workloads"],
        &["vocabulary", "checker"],
    ] {
        for (place, folder) in order.iter().enumerate() {
            for dependency in &edges[folder] {
                let below = order[..place].contains(&dependency.as_str()) || dependency == "units";
                assert!(below, "{folder} must not depend on {dependency}");
            }
        }
    }
    for (place, name) in HARNESS.iter().enumerate() {
        let used = dependencies(&format!("harness/{name}"));
        assert_eq!(HARNESS[place..].iter().find(|later| used.contains(**later)), None, "{name} uses it");
    }
    for folder in CRATES {
        assert_eq!(
            HARNESS.iter().find(|name| dependencies(folder).contains(**name)),
            None,
            "{folder} uses it"
        );
    }
}

#[test]
fn the_bundled_node_and_the_harness_know_nothing_of_each_other() {
    let edges = workspace_edges();
    // They only write durations and sizes alike.
    assert_eq!(edges["raftkv"], BTreeSet::from(["units".to_owned()]));
    assert_eq!(dependencies("units"), BTreeSet::new());
    assert_eq!(edges["designs"], BTreeSet::from(["raftkv".to_owned()]));
    for (folder, dependencies) in edges.iter().filter(|(folder, _)| **folder != "designs") {
        assert!(!dependencies.contains("raftkv"), "{folder} must not depend on raftkv");
        let manifest = read(&root().join(folder).join("Cargo.toml"));
        let for_tests = section(&manifest, "dev-dependencies");
        assert!(!for_tests.contains("raftkv") || *folder == "raftkv", "{folder} must not test with raftkv");
    }
}

#[test]
fn faults_know_no_clients() {
    refuse("nemesis/src", &["workloads::", "stores::client", "stores::client"]);
    for name in ["{", "*", "Key", "Op", "Outcome", "ProcessId", "Reply", "Value", "visible"] {
        refuse("nemesis/src", &[&format!("vocabulary::{name}")]);
    }
}

/// A store is described by what it is started with and what it answers, so that one in a file is as good as one in code.
#[test]
fn stores_know_no_sandbox_and_no_fault() {
    let dependencies = dependencies("stores");
    for forbidden in ["nix", "tempfile", "rand", "tracing"] {
        assert!(!dependencies.contains(forbidden), "stores must not depend on {forbidden}");
    }
    refuse("stores/src", &["unshare(", "setns", "/proc/"]);
}

#[test]
fn judges_and_workloads_do_no_io_and_read_no_clock() {
    for folder in ["vocabulary", "checker", "workloads"] {
        let dependencies = dependencies(folder);
        for forbidden in ["tokio", "nix", "libc", "reqwest", "tracing", "cluster"] {
            assert!(!dependencies.contains(forbidden), "{folder} must not depend on {forbidden}");
        }
        refuse(&format!("{folder}/src"), IO_AND_CLOCKS);
    }
    refuse("workloads/src", &["std::thread"]);
    // The checker shares out work between threads that end before its functions return, and waits for nothing else.
    refuse("checker/src", &["thread::sleep", "thread::spawn"]);
}

#[test]
fn the_core_of_the_node_does_no_io_and_reads_no_clock() {
    refuse("raftkv/src/raft", IO_AND_CLOCKS);
    refuse("raftkv/src/raft", &["tokio::", "rand::rng(", "thread_rng", "std::thread"]);
}

#[test]
fn the_judge_and_the_reports_know_a_run_only_by_its_files() {
    for folder in ["harness/judge", "harness/report"] {
        for forbidden in ["recording", "director", "cluster", "tokio"] {
            assert!(!dependencies(folder).contains(forbidden), "{folder} must not depend on {forbidden}");
        }
    }
}

#[test]
fn the_director_and_what_it_goes_by_read_no_clock() {
    for folder in ["harness/director/src", "harness/events/src", "harness/script/src"] {
        refuse(folder, IO_AND_CLOCKS);
        refuse(folder, &["tokio::", "std::thread"]);
    }
}

#[test]
fn steps_leave_their_process_faults_to_the_nemesis() {
    let faults = ["NodeSignal::Kill", "NodeSignal::Terminate", "NodeSignal::Pause", "edit_disk"];
    refuse("harness/recording/src/executor", &faults);
}

#[test]
fn only_one_macro_chooses_a_language() {
    let choices =
        ["Language::Zh =>", "Language::En =>", "= Language::Zh", "= Language::En", "(Language::Zh, "];
    refuse("src", &choices);
    for name in HARNESS.iter().filter(|name| **name != "util") {
        refuse(&format!("harness/{name}/src"), &choices);
    }
}

/// A file of an older release is converted when it is read, so no code that judges or words a result knows of such releases.
#[test]
fn only_the_reader_of_a_format_calls_its_conversion() {
    let exempt = [
        "harness/rundir/src/layout.rs",
        "harness/judge/src/judged.rs",
        "harness/judge/src/verdict_file.rs",
        "harness/hunt/src/results.rs",
        "harness/hunt/src/found/mod.rs",
        "harness/hunt/src/lifecycle/gate.rs",
        "harness/hunt/src/lifecycle/record.rs",
        "harness/answers/src/profile/file.rs",
    ];
    let mut files = Vec::new();
    ["src", "harness", "xtask"].iter().for_each(|folder| sources(&root().join(folder), &mut files));
    files.retain(|file| !exempt.iter().any(|path| file.ends_with(path)));
    files.retain(|file| !file.with_extension("").iter().any(|part| part == "older_releases"));
    refuse_in(files, &["older_releases::", "older_releases as "]);
}

/// Any text may quote a store, and `util::printable` escapes it only on its way through `util::stdout` and `util::stderr`.
#[test]
fn all_output_goes_through_the_functions_that_escape_it() {
    const WRITES: [&str; 7] = [
        "print!(",
        "println!(",
        "stdout().lock(",
        "stderr().lock(",
        "stdout().write",
        "stderr().write",
        "!(io::std",
    ];
    let exempt = [
        "harness/util/src/stdout.rs",
        "harness/util/src/stderr.rs",
        // These move the cursor. The status line escapes its text, and the editor shows what the user has typed.
        "harness/report/src/terminal/",
        "src/cli/up/editor.rs",
        // These write data for a program, and not for a person.
        "harness/recording/src/output.rs",
        "harness/answers/build.rs",
        "harness/catalogue/build.rs",
        "src/cli/doctor/mod.rs",
        "src/cli/generate.rs",
    ];
    let mut files = Vec::new();
    ["src", "harness"].iter().for_each(|folder| sources(&root().join(folder), &mut files));
    files.retain(|file| !exempt.iter().any(|path| file.starts_with(root().join(path))));
    refuse_in(files, &WRITES);
}

const IO_AND_CLOCKS: &[&str] =
    &["std::fs", "std::net", "std::process", "std::env", "Instant::now", "SystemTime", "std::io::std"];

/// Fails if a source file below the folder says one of these outside of its tests and comments.
#[track_caller]
fn refuse(folder: &str, words: &[&str]) {
    let mut files = Vec::new();
    sources(&root().join(folder), &mut files);
    assert!(!files.is_empty(), "{folder} has no sources");
    refuse_in(files, words);
}

#[track_caller]
fn refuse_in(files: Vec<PathBuf>, words: &[&str]) {
    for file in files {
        let text = read(&file);
        for (number, line) in before_tests(&text).lines().enumerate() {
            let code = line.split("//").next().unwrap_or_default();
            for word in words {
                assert!(!code.contains(word), "{}:{}: {word}", file.display(), number + 1);
            }
        }
    }
}

/// A source up to its inline module of tests.
fn before_tests(source: &str) -> &str {
    let opens_module = |at: &usize| {
        source[*at..].lines().nth(1).is_some_and(|line| line.contains("mod ") && line.ends_with('{'))
    };
    let tests = source.match_indices("#[cfg(test)]\n").map(|(at, _)| at).find(opens_module);
    &source[..tests.unwrap_or(source.len())]
}

#[test]
fn only_an_inline_module_of_tests_is_left_out_of_a_source() {
    let code = "#[cfg(test)]\nmod tests;\n#[cfg(test)]\nfn help() {\n}\nfn work() {}\n";
    assert_eq!(before_tests(&format!("{code}#[cfg(test)]\nmod more {{\n}}\n")), code);
}

/// The sources of a folder, without files and folders of tests.
fn sources(folder: &Path, files: &mut Vec<PathBuf>) {
    let entries = std::fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    for entry in entries {
        let path = entry.expect("entry").path();
        let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
        if stem == "tests" || stem.ends_with("_tests") || stem.ends_with("_test") {
            continue;
        }
        if path.is_dir() {
            sources(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
}

/// Cargo does not find the modules of a test program by itself.
#[test]
fn every_file_of_tests_is_a_module() {
    for program in ["tests/command", "tests/live"] {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(program);
        let main = std::fs::read_to_string(folder.join("main.rs")).unwrap();
        for path in folder.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
            let line = format!("mod {};", path.file_stem().unwrap().display());
            assert!(path.ends_with("main.rs") || main.contains(&line), "add `{line}` to {program}/main.rs");
        }
    }
}

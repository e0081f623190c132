//! What people publish has no secret: the artifact of the action, and the kept suites. A replay names what was kept back.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::twin::twin;
use crate::support::{Done, Place, copy_run, finish, lacks_program, shell};

/// Every planted secret begins with this.
const MARK: &str = "pl4nted";
const VARIABLES: [(&str, &str); 3] =
    [("DB_LOGIN", "pl4nted-setting"), ("API_TOKEN", "pl4nted-token"), ("UNRELATED", "pl4nted-unrelated")];
const LOGIN: &str = "--set login={environment:DB_LOGIN}";
const RUN: &str = "raftcheck-runs/short/latest";
const WORKLOAD: &str = "register, mix: { read: 1, write: 1 }";

/// A store that passes each secret on in every way that it can. It starts only if it gets the right login.
const STORE: &str = r#"
name: leaky
nodes: 1
settings: { login: { default: none }, bugs: { default: none } }
members: "{address}"
build: sh -c 'env; echo pl4nt""ed-built > built.conf'
version: sh -c 'echo 1.0 $API_TOKEN'
files: { login.conf: "{login}" }
start: sh start.sh {folder} {shared} {login} node.py prod.env own.conf closed/conf link.conf built.conf
environment: { NODE: "{name}", ADDRESS: "{address}", MEMBERS: "{members}", DATA: "{data}", HABITS: none, BUGS: "{bugs}" }
ready: { get: /ready }
prepare: { run: "sh -c 'env > {shared}/variables; echo $API_TOKEN > {data}/../token'" }
startup: 60s
logs: { never: PANIC }
client:
  port: 8000
  program: /usr/bin/python3 -B -S client.py
  calls: [read, write]
  limits: { value-size: 0 }
"#;

const START: &str = r#"
test "$(echo "$3" | tr a-z A-Z)" = PL4NTED-SETTING || exit 1
echo "started with $*"
test "$BUGS" = none || echo "PANIC: $3 may not log in"
cat "$1/prod.env" "$1/our key"
. "$1/.hidden"
echo "using $HIDDEN"
cp "$1/own.conf" .
ln -sf "$1/own.conf" "$2/link"
exec /usr/bin/python3 -B -S "$4"
"#;

const CLIENT: &str = r#"
import http.client, json, os, sys

print(dict(os.environ), file=sys.stderr, flush=True)
start = json.loads(input())
for number, line in enumerate(sys.stdin):
    call = json.loads(line)
    answer = {"failed": " ".join(os.environ.values())}
    if number != 2:
        connection = http.client.HTTPConnection(start["nodes"]["n1"], start["port"])
        connection.request("POST", f"/{call['op']}/{call['key']}", str(call.get("value", "")))
        response = connection.getresponse()
        text = response.read().decode()
        answer = {"missing": True} if response.status == 404 else {"ok": text if call["op"] == "read" else None}
    print(json.dumps(answer), flush=True)
"#;

/// A repository with that store, and with files that are private in different ways.
fn project() -> Place {
    let place = twin(WORKLOAD).place();
    for (name, text) in [
        ("store.yaml", STORE),
        ("start.sh", START),
        ("client.py", CLIENT),
        (".gitignore", "prod.env\nbuilt.conf\n"),
        ("prod.env", "DB_PASSWORD=pl4nted-ignored\n"),
        (".hidden", "HIDDEN=pl4nted-hidden\n"),
        ("own.conf", "pl4nted-own\n"),
        ("our key", "pl4nted-spaced\n"),
        ("closed/conf", "pl4nted-closed\n"),
    ] {
        place.write(name, text);
    }
    let prepare =
        "git init -q && chmod -R a+rX . && chmod go= own.conf our?key closed && ln -s prod.env link.conf";
    finish(&mut shell(prepare, &place)).exits(0);
    place
}

fn with_secrets(mut command: Command) -> Done {
    finish(command.envs(VARIABLES))
}

/// Runs the main step of the action. Returns its outputs.
fn gate(place: &Place, temporary: &Place, inputs: &[(&str, &str)], code: i32) -> String {
    let mut gate = shell(concat!("'", env!("CARGO_MANIFEST_DIR"), "/packaging/gate'"), place);
    let output = temporary.write("output", "");
    gate.env("RUNNER_TEMP", temporary.path()).env("GITHUB_OUTPUT", &output);
    gate.env("GITHUB_STEP_SUMMARY", temporary.path().join("summary.md")).env("STORE", "store.yaml");
    gate.env("ARGUMENTS", LOGIN).envs(inputs.to_vec());
    with_secrets(gate).exits(code);
    fs::read_to_string(output).unwrap()
}

/// The files at and below a path. It follows links, as the upload does.
fn files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| files(&entry.unwrap().path())).collect(),
        Err(_) => vec![path.to_owned()],
    }
}

/// The files that `action.yml` uploads, given the outputs of its main step.
fn artifact(outputs: &str) -> Vec<PathBuf> {
    assert!(include_str!("../../action.yml").contains("path: ${{ steps.gate.outputs.paths }}"));
    let mut found = Vec::new();
    for pattern in
        outputs.lines().skip_while(|line| *line != "paths<<END").skip(1).take_while(|line| *line != "END")
    {
        let Some(excluded) = pattern.strip_prefix('!') else {
            found.extend(files(pattern.as_ref()));
            continue;
        };
        let excluded = regex::escape(excluded).replace(r"/\*\*", "(/.*)?").replace(r"\*", "[^/]*");
        let excluded = regex::Regex::new(&format!("^{excluded}$")).unwrap();
        found.retain(|file| !excluded.is_match(&file.to_string_lossy()));
    }
    found
}

#[track_caller]
fn assert_no_secret(files: &[PathBuf], expected: &[&str]) {
    for name in expected {
        assert!(files.iter().any(|file| file.ends_with(name)), "no {name} among {files:#?}");
    }
    for file in files {
        let text = format!("{}\n{}", file.display(), String::from_utf8_lossy(&fs::read(file).unwrap()));
        assert_eq!(text.lines().find(|line| line.contains(MARK)), None, "{}", file.display());
    }
}

#[test]
fn the_artifact_has_no_planted_secret() {
    if lacks_program("git", "the files that git ignores") {
        return;
    }
    let (place, temporary) = (project(), Place::new());
    let passed = gate(&place, &temporary, &[("SUITES", "suite.yaml")], 0);
    let uploaded = artifact(&passed);
    assert_no_secret(&uploaded, &["junit.xml", "report.html", "history.jsonl", "store/start.sh"]);
    let of_store = ["n1/stdout.log", "shared/variables", "harness.log"];
    assert!(!uploaded.iter().any(|file| of_store.iter().any(|name| file.ends_with(name))), "{uploaded:#?}");
    let with_logs = gate(&place, &temporary, &[("SUITES", "suite.yaml"), ("NODE_FILES", "true")], 0);
    assert_no_secret(&artifact(&with_logs), &of_store);
}

#[test]
fn a_secret_that_a_run_would_show_is_refused() {
    let place = twin(WORKLOAD).place();
    let store = "name: kv\nsettings: { login: { default: '{environment:LOGIN}' } }\nstart: ./database {login}\n\
                 client: { port: 1, read: { get: '/{key}' }, write: { put: '/{key}', body: '{value}' } }";
    place.write("store.yaml", store);
    for (value, options, said) in [
        ("s3-1", "", "fewer than 6 characters"),
        ("database", "", "has the same text"),
        ("pl4nted-login", " --set login=pl4nted-login", "--set 'login={environment:LOGIN}'"),
    ] {
        let mut command = place.raftcheck(&format!("run suite.yaml{options}"));
        let refused = finish(command.env("LOGIN", value)).exits(64).complains(said);
        assert!(!format!("{}{}", refused.stdout, refused.stderr).contains(MARK), "{refused}");
    }
}

#[test]
#[ignore = "slow: a hunt has to find and reduce a bug"]
fn the_artifact_of_a_hunt_and_its_kept_suites_have_no_planted_secret() {
    if lacks_program("git", "the files that git ignores") {
        return;
    }
    let (place, temporary) = (project(), Place::new());
    let hunt = [("HUNT", "4m"), ("HUNT_ARGUMENTS", "--jobs 1 --speed 1x --set bugs=forgets")];
    let failed = gate(&place, &temporary, &hunt, 1);
    assert_no_secret(&artifact(&failed), &["hunt-1-of-1.json", "verdict.json"]);
    assert_no_secret(&files(&temporary.path().join("summary.md")), &[]);
    let kept = files(&place.path().join("raftcheck-found"));
    assert_no_secret(&kept, &[]);
    let kept = kept.iter().find(|file| file.extension().is_some_and(|ending| ending == "yaml")).unwrap();
    assert!(fs::read_to_string(kept).unwrap().contains("{environment:DB_LOGIN}"));
}

#[test]
fn a_replay_works_here_and_names_what_it_lacks_elsewhere() {
    if lacks_program("git", "the files that git ignores") {
        return;
    }
    let place = project();
    let tried = with_secrets(place.raftcheck(&format!("try store.yaml {LOGIN}"))).prints("logs");
    assert!(!format!("{}{}", tried.stdout, tried.stderr).contains(MARK), "{tried}");
    with_secrets(place.raftcheck(&format!("run suite.yaml {LOGIN} --keep-data -- true pl4nted-token")))
        .exits(0)
        .complains("no copy of prod.env, because git ignores it")
        .complains("no copy of own.conf, because only its owner may read it");
    let replayed = with_secrets(place.raftcheck(&format!("replay {RUN}"))).exits(0);
    assert!(!replayed.stderr.contains("here"), "{replayed}");
    let mut outputs = files(&place.path().join("raftcheck-runs"));
    outputs.retain(|file| !file.is_symlink());
    assert_no_secret(&outputs, &["data/login.conf", "try/leaky/nodes/n1/stdout.log"]);
    let status = finish(&mut shell("git status --short", &place)).exits(0).prints("store.yaml");
    assert!(!status.stdout.contains("raftcheck-runs"), "{status}");

    let elsewhere = Place::new();
    copy_run(&place.path().join(RUN), &elsewhere.path().join("run"));
    drop(place);
    let mut refused = elsewhere.typed("replay run").exits(64).complains("not set: DB_LOGIN");
    for file in ["prod.env", ".hidden", "own.conf", "closed/conf", "link.conf", "built.conf"] {
        refused = refused.complains(&format!("note: {file} is missing here"));
    }
    refused.complains("the variable API_TOKEN is not set here");
    elsewhere.write("run/store/prod.env", "DB_PASSWORD=pl4nted-later\n");
    elsewhere.write("run/store/.hidden", "HIDDEN=pl4nted-hidden\n");
    with_secrets(elsewhere.raftcheck("replay run")).exits(0);
    let mut outputs = files(&elsewhere.path().join("raftcheck-runs"));
    outputs.retain(|file| !file.is_symlink());
    assert_no_secret(&outputs, &["store/node.py"]);
}

#[test]
fn a_private_store_file_is_replayed_from_the_plan() {
    let place = twin(WORKLOAD).place();
    place.write("store.yaml", include_str!("../store/store.yaml").to_owned() + "# pl4nted-comment\n");
    finish(&mut shell("chmod -R a+rX .", &place)).exits(0);
    fs::set_permissions(place.path().join("store.yaml"), Permissions::from_mode(0o600)).unwrap();
    place.typed("run suite.yaml").exits(0);
    assert_no_secret(&files(&place.path().join(RUN)), &["store/node.py"]);
    let elsewhere = Place::new();
    copy_run(&place.path().join(RUN), &elsewhere.path().join("run"));
    drop(place);
    elsewhere.typed("replay run").exits(0).complains("the copy of twin");
}

#[test]
fn a_setting_with_a_list_of_values_records_the_value_of_its_variable() {
    let place = Place::new();
    let mut dry = place.raftcheck("run kill --set read_mode={environment:MODE} --dry-run --format json");
    let done = finish(dry.env("MODE", "read_index")).exits(0).prints("read_mode=read_index");
    assert!(!done.stdout.contains("{environment:"), "{done}");
}

#[test]
fn the_default_folder_is_ignored_even_if_it_exists_and_a_folder_of_the_user_is_not() {
    let place = twin(WORKLOAD).place();
    place.write("raftcheck-runs/earlier", "");
    place.write("mine/notes.txt", "");
    place.typed("run suite.yaml --out mine").exits(0);
    assert!(!place.path().join("mine/.gitignore").exists());
    place.typed("run suite.yaml").exits(0);
    assert!(fs::read_to_string(place.path().join("raftcheck-runs/.gitignore")).unwrap().ends_with("\n*\n"));
    let edited = place.write("raftcheck-runs/.gitignore", "*.log\n");
    place.typed("run suite.yaml").exits(0);
    assert_eq!(fs::read_to_string(edited).unwrap(), "*.log\n");
}

//! Nodes that run from a container image. The image is made here, of the bundled node, a shell and their libraries.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::support::{self, Done, Place, finish, lacks_fuse, raftcheck};

const STORE: &str = r#"name: boxed
image: ./layout
members: "{name}={address}"
environment: { NAME: "{name}", MEMBERS: "{members}", FOLDER: "{folder}" }
startup: 60s
recovery: 30s
ready: { get: /status }
leader: { get: /status, value: /role, has: leader, term: /term }
client:
  port: 7001
  limits: { op-timeout: 10s }
  read: { get: "/kv/{key}", value: /value }
  write: { put: "/kv/{key}", body: "{value}" }
  failed: 421
"#;

/// It exits unless its container is as it should be, at each start.
const ENTRY: &str = r#"set -eux
test ! -e /usr/share -a ! -e /scratch -a ! -e /gone -a ! -e /dev/shm/left -a ! -e /dev/fuse
echo > /scratch; echo > /dev/shm/left; echo > /dev/null; echo starting >> /dev/stdout
test -c /dev/urandom -a -c /dev/ptmx
test "$GREETING $HOME" = "hello /var/db" -a $NAME != nobody
read inside rest < /proc/self/uid_map; test $inside = 70
read name < /etc/hostname; test $name = $HOSTNAME -a ! -L /etc/hosts
read seed < /var/db/seed; test $seed = planted
read note < $FOLDER/note; test $note = mine
test $PWD = $FOLDER/new-directory; echo > /spool/left
test -e /var/db/state/identity.json || first=--bootstrap
exec /bin/node node --id $NAME --members $MEMBERS --data-dir /var/db/state --rule election_timeout=1500ms..2s ${first-}
"#;

fn output(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn put(root: &Path, path: &str, bytes: impl AsRef<[u8]>) {
    let path = root.join(path.trim_start_matches('/'));
    fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, bytes)).unwrap();
}

/// Moves a file to the blobs of the layout, and returns its descriptor.
fn blob(place: &Place, kind: &str, file: &Path) -> Value {
    let hex = output(Command::new("sha256sum").arg(file))[..64].to_owned();
    let size = file.metadata().unwrap().len();
    let blobs = place.path().join("layout/blobs/sha256");
    fs::create_dir_all(&blobs).and_then(|()| fs::rename(file, blobs.join(&hex))).unwrap();
    json!({ "mediaType": format!("application/vnd.oci.image.{kind}"), "digest": format!("sha256:{hex}"), "size": size })
}

/// A store file and its OCI layout. Some links of the image lead into the folder of the store file.
fn place() -> Place {
    place_with_stop_signal("SIGALRM")
}

fn place_with_stop_signal(signal: &str) -> Place {
    let place = Place::new();
    let folder = place.path().canonicalize().unwrap();
    let lower = folder.join("lower");
    let upper = folder.join("upper");
    for (program, path) in [(env!("CARGO_BIN_EXE_raftcheck"), "bin/node"), ("/bin/sh", "bin/sh")] {
        let libraries = output(Command::new("ldd").arg(program));
        let libraries = libraries.split_whitespace().filter(|word| word.starts_with('/'));
        for (from, to) in libraries.map(|path| (path, path)).chain([(program, path)]) {
            put(&lower, to, "");
            fs::copy(from, lower.join(to.trim_start_matches('/'))).unwrap();
        }
    }
    put(&lower, "gone", "");
    put(&upper, ".wh.gone", "");
    put(&upper, "entry", ENTRY);
    put(&upper, "etc/passwd", "db:x:70:70::/var/db:/bin/sh\n");
    put(&upper, "var/db/seed", "planted\n");
    for (link, target) in [("etc/hosts", "note"), ("work", "new-directory"), ("spool", "new-volume")] {
        symlink(folder.join(target), upper.join(link)).unwrap();
    }
    let layers = [lower, upper].map(|files| {
        let archive = files.with_extension("tar");
        output(Command::new("tar").arg("-cf").arg(&archive).arg("-C").arg(&files).arg("."));
        blob(&place, "layer.v1.tar", &archive)
    });
    let config = json!({
        "architecture": std::env::consts::ARCH.replace("x86_64", "amd64").replace("aarch64", "arm64"),
        "os": "linux",
        "rootfs": { "type": "layers", "diff_ids": [layers[0]["digest"], layers[1]["digest"]] },
        "config": {
            "Entrypoint": ["sh"], "Cmd": ["/entry"], "User": "db", "Env": ["GREETING=hello", "NAME=nobody"],
            "StopSignal": signal, "WorkingDir": "/work", "Volumes": { "/var/db": {}, "/var/db/state": {}, "/spool": {} },
        },
    });
    let config = blob(&place, "config.v1+json", &place.write("config", config.to_string()));
    let manifest = json!({ "schemaVersion": 2, "config": config, "layers": layers });
    let manifest = blob(&place, "manifest.v1+json", &place.write("manifest", manifest.to_string()));
    place.write("layout/index.json", json!({ "schemaVersion": 2, "manifests": [manifest] }).to_string());
    place.write("boxed.yaml", STORE);
    place.write("note", "mine\n");
    place
}

fn command(place: &Place, arguments: &[&str]) -> Done {
    finish(raftcheck(arguments).current_dir(place.path()).env("XDG_CACHE_HOME", place.path().join("cache")))
}

fn run(place: &Place, steps: &str) -> Done {
    let suite = format!(
        "version: 1
name: boxed
system: {{ use: ./boxed.yaml, nodes: 3 }}
workload: {{ kind: register, clients: 3, rate: 40/s, mix: {{ read: 1, write: 1 }}, op-timeout: 5s }}
warm-up: 0s
duration: 4m
faults: {{ within: 60s, steps: [{steps}] }}
quiesce: 30s
"
    );
    place.write("suite.yaml", suite);
    let _ = fs::remove_dir_all(place.out());
    command(place, &["run", "suite.yaml", "--keep-data", "--out", place.out().to_str().unwrap()])
}

#[test]
fn faults_reach_the_volumes_of_an_image_and_nothing_else_is_written() {
    let place = place();
    let point = "crash-at: { target: n1, point: sync, down: 10ms }, wait: restart";
    let slow = format!("disk-slow: {{ target: all, sync: 10ms }}{}", ", wait: write".repeat(20));
    let stop = "stop: { target: n2, for: 10ms }, wait: restart";
    run(&place, &format!("{point}, {stop}, {slow}")).exits(0);
    let faults = support::json_lines(&place.only_run().join("faults.jsonl"));
    assert!(
        faults.iter().any(|line| line["fault"] == "disk-slow" && line["effect"]["seen"].is_string()),
        "{faults:?}"
    );
    let recorded = support::json(&place.only_run().join("run.json"));
    assert!(recorded["strikes"][0]["point"].as_str().unwrap().starts_with("sync volume-var-db-state/"));
    assert!(recorded["exits"][1].to_string().contains("SIGALRM"), "{}", recorded["exits"]);
    assert!(!recorded["points"].to_string().contains("seed"), "filling a volume is no point of the store");
    let data = place.only_run().join("nodes/n1/data");
    assert!(
        data.join("volume-var-db-state/identity.json").exists() && data.join("volume-spool/left").exists()
    );

    if !lacks_fuse("a power failure in an image") {
        run(&place, "power-failure: { target: all, limit: none, for: 100ms }").exits(0);
    }
    assert_eq!(fs::read_to_string(place.path().join("note")).unwrap(), "mine\n");
    assert!(!place.path().join("new-directory").exists() && !place.path().join("new-volume").exists());
}

#[test]
fn the_changes_of_a_container_count_towards_its_layer() {
    let place = place();
    let keys = r#"image: ./layout
layer-size: 16MiB
nodes: 1
start: sh -c 'printf %3000000s . >/dev/shm/few; printf %3000000s . >/dev/few; printf %12000000s . >/spill; exit 1'"#;
    place.write("boxed.yaml", STORE.replace("image: ./layout", keys));
    command(&place, &["try", "boxed.yaml"]).exits(1).complains("layer of 16MiB in memory, with /spill.");
}

#[test]
fn services_share_their_memory_and_the_build_may_write_the_image() {
    let place = place();
    let services = r#"image: ./built.tar
build: tar -cf built.tar -C layout .
services:
  first: sh -c 'echo > /dev/shm/greeting; exec sh /entry'
  second: sh -c 'until test -e /dev/shm/greeting; do :; done; echo > /spool/greeted; exec 3<>/dev/ptmx; read never <&3'"#;
    place.write("boxed.yaml", STORE.replace("image: ./layout", services));
    command(&place, &["try", "boxed.yaml"]).exits(0).prints("the last acknowledged write is there");
    assert!(place.path().join("raftcheck-runs/try/boxed/nodes/n1/data/volume-spool/greeted").exists());
}

#[test]
fn an_unknown_stop_signal_is_refused() {
    run(&place_with_stop_signal("SIGTREM"), "wait: write")
        .exits(64)
        .complains("`SIGTREM`, which is no signal");
}

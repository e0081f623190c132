//! A node that runs from a container image. The image is made here, of the bundled node and its libraries.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::json;

use crate::support::{Place, finish, raftcheck, slot};

const STORE: &str = r#"name: boxed
image: IMAGE
members: "{name}={address}"
environment: { NAME: "{name}", MEMBERS: "{members}" }
ready: { get: /status }
leader: { get: /status, value: /role, has: leader, term: /term }
client:
  port: 7001
  read: { get: "/kv/{key}", value: /value }
  write: { put: "/kv/{key}", body: "{value}" }
  failed: 421
"#;

/// It ends unless it is the image's user, sees no file of the host, and finds nothing that an earlier start wrote beside the volume.
const ENTRY: &str = r#"test -e /usr/share -o -e /scratch -o -e /gone -o "$GREETING $NAME" = "hello nobody" && exit 9
read inside rest < /proc/self/uid_map; test $inside = 70 || exit 8
echo > /scratch; test -e /var/db/identity.json || first=--bootstrap
exec /bin/node node --id $NAME --members $MEMBERS --data-dir /var/db $first
"#;

fn tar(folder: &Path, flags: &str, archive: &Path) {
    assert!(
        Command::new("tar")
            .arg(flags)
            .arg(archive)
            .arg("-C")
            .arg(folder)
            .arg(".")
            .status()
            .unwrap()
            .success()
    );
}

fn put(root: &Path, path: &str, bytes: impl AsRef<[u8]>) {
    let path = root.join(path.trim_start_matches('/'));
    fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, bytes)).unwrap();
}

/// Writes an OCI layout to `layout`, and returns the paths of its configuration and its layers.
fn make(place: &Path, layout: &Path) -> [String; 3] {
    let (lower, upper) = (place.join("lower"), place.join("upper"));
    for (program, path) in [(env!("CARGO_BIN_EXE_raftcheck"), "bin/node"), ("/bin/sh", "bin/sh")] {
        let libraries = String::from_utf8(Command::new("ldd").arg(program).output().unwrap().stdout).unwrap();
        for (from, to) in libraries
            .split_whitespace()
            .filter(|word| word.starts_with('/'))
            .map(|path| (path, path))
            .chain([(program, path)])
        {
            put(&lower, to, "");
            fs::copy(from, lower.join(to.trim_start_matches('/'))).unwrap();
        }
    }
    put(&lower, "gone", "");
    [(".wh.gone", ""), ("entry", ENTRY), ("etc/passwd", "db:x:70:70::/:/bin/sh\n")]
        .iter()
        .for_each(|(path, text)| put(&upper, path, text));
    let digests = ["a", "b", "c", "d"].map(|digit| digit.repeat(64));
    let [config, first, second, manifest] = digests.each_ref().map(|digest| format!("blobs/sha256/{digest}"));
    let run = json!({ "Entrypoint": ["sh"], "Cmd": ["/entry"], "User": "db", "Env": ["GREETING=hello", "NAME=nobody"], "Volumes": { "/var/db": {} } });
    let architecture = std::env::consts::ARCH.replace("x86_64", "amd64").replace("aarch64", "arm64");
    put(layout, &config, json!({ "architecture": architecture, "os": "linux", "config": run, "rootfs": { "type": "layers", "diff_ids": [] } }).to_string());
    tar(&lower, "-cf", &layout.join(&first));
    tar(&upper, "-czf", &layout.join(&second));
    let named = |kind: &str, at: usize| json!({ "mediaType": format!("application/vnd.oci.image.{kind}"), "digest": format!("sha256:{}", digests[at]), "size": 1 });
    put(layout, &manifest, json!({ "schemaVersion": 2, "config": named("config.v1+json", 0), "layers": [named("layer.v1.tar", 1), named("layer.v1.tar+gzip", 2)] }).to_string());
    put(
        layout,
        "index.json",
        json!({ "schemaVersion": 2, "manifests": [named("manifest.v1+json", 3)] }).to_string(),
    );
    [config, first, second]
}

#[test]
fn a_node_runs_from_an_oci_layout_and_from_a_saved_image() {
    let place = Place::new();
    let tried = |image: &str| {
        place.write("boxed.yaml", STORE.replace("IMAGE", image));
        let _slot = slot();
        finish(
            raftcheck(&["try", "boxed.yaml"])
                .current_dir(place.path())
                .env("XDG_CACHE_HOME", place.path().join("cache")),
        )
    };
    let layout = place.path().join("layout");
    let [config, first, second] = make(place.path(), &layout);
    tried("./layout").exits(0).prints("the last acknowledged write is there");
    assert!(place.path().join("raftcheck-runs/try/boxed/nodes/n1/data/volume-var-db/identity.json").exists());
    fs::remove_file(layout.join("index.json")).unwrap();
    put(&layout, "manifest.json", json!([{ "Config": config, "Layers": [first, second] }]).to_string());
    tar(&layout, "-cf", &place.path().join("saved.tar"));
    tried("./saved.tar").exits(0).prints("the last acknowledged write is there");
    tried("./boxed.yaml").exits(77).complains("it is no whole tar archive");
}

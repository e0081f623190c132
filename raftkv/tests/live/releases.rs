//! The data of earlier releases: `tests/releases/` of the workspace has an archive for each. The script `make` there writes it.

use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::{Cluster, until, without_forks};
use crate::kept::kept;

#[test]
fn nodes_go_on_from_what_earlier_releases_have_stored() {
    for archive in kept(".tar.gz") {
        let mut cluster = Cluster::new(3);
        let place = cluster.data_dir(1).parent().unwrap().to_owned();
        let only_fork = without_forks();
        let unpacked = Command::new("tar").arg("-xzf").arg(&archive).arg("-C").arg(&place).status().unwrap();
        drop(only_fork);
        assert!(unpacked.success(), "{}", archive.display());
        for id in cluster.ids() {
            std::fs::rename(place.join(format!("data/n{id}")), cluster.data_dir(id)).unwrap();
            // They were started before, so nobody announces a first start.
            std::fs::write(cluster.trace(id), "").unwrap();
        }
        cluster.ids().for_each(|id| cluster.start(id));
        cluster.elect(&[1, 2, 3]);
        let get = |path: &str| cluster.ask("GET", path, &[], "").json();
        for (path, expected) in [
            ("/kv/k1", json!({ "value": null })),
            ("/kv/k2", json!({ "value": "before 2" })),
            ("/kv/k11", json!({ "value": "after 11" })),
            ("/kv/k30", json!({ "value": "after 30" })),
            ("/kv/list", json!({ "list": ["one", "two \"2\""] })),
            ("/set/members", json!({ "members": ["a"] })),
            ("/kv/count", json!({ "value": "42" })),
        ] {
            assert_eq!(get(path), expected, "{path} of {}", archive.display());
        }
        assert_eq!(get("/kv/lock")["owner"], "me");
        let status = until("it leads", || cluster.status(cluster.leader()));
        assert_eq!(status["boot"], 2, "the starts before count");
        assert!(status["snapshot_index"].as_u64() > Some(0), "{status}");
        assert_eq!(cluster.ask("PUT", "/kv/k1", &[], "new").status, 200);
        assert_eq!(get("/kv/k1"), json!({ "value": "new" }));
    }
}

#[test]
fn a_lost_log_and_a_newer_directory_are_refused_with_advice() {
    let mut cluster = Cluster::started(1, "");
    assert_eq!(cluster.ask("PUT", "/kv/a", &[], "1").status, 200);
    cluster.kill(1);
    let refuses = |cluster: &mut Cluster, reason: &str| {
        cluster.start(1);
        assert_eq!(cluster.wait(1).code(), Some(1));
        assert!(cluster.log(1).contains(reason), "{}", cluster.log(1));
    };
    let wal = cluster.data_dir(1).join("wal");
    let away = cluster.data_dir(1).join("away");
    std::fs::rename(&wal, &away).unwrap();
    refuses(&mut cluster, "the log was removed, and with it the term and the vote");
    std::fs::remove_dir_all(&wal).unwrap();
    std::fs::rename(&away, &wal).unwrap();
    let identity = cluster.data_dir(1).join("identity.json");
    let mut said: Value = serde_json::from_slice(&std::fs::read(&identity).unwrap()).unwrap();
    said["format"] = 2.into();
    said["release"] = "9.9.9".into();
    std::fs::write(&identity, said.to_string()).unwrap();
    refuses(&mut cluster, "start the node with raftcheck 9.9.9 or a later release");
    said["format"] = 1.into();
    std::fs::write(&identity, said.to_string()).unwrap();
    cluster.start(1);
    assert_eq!(cluster.ask("GET", "/kv/a", &[], "").json(), json!({ "value": "1" }));
}

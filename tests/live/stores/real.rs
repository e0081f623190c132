//! Store files for servers that we did not write: TLS with etcd and Redis, and the actions and watches of etcd.

use crate::support::{Done, Place, finish, lacks_fuse, lacks_program, raftcheck};

fn tried(store: &str) -> Done {
    let place = Place::new();
    place.write("store.yaml", store);
    finish(raftcheck(&["try", "store.yaml"]).current_dir(place.path())).exits(0)
}

#[test]
fn etcd_takes_all_actions_and_watches_over_tls() {
    if lacks_program("etcd", "the actions and watches of etcd") {
        return;
    }
    let (_, file) = suite::shipped::files("etcd-gateway").next().unwrap();
    let certificates = "environment:\n  ETCD_CERT_FILE: '{cert}'\n  ETCD_KEY_FILE: '{cert-key}'\n  ETCD_TRUSTED_CA_FILE: '{ca}'\n  ETCD_CLIENT_CERT_AUTH: true\n";
    let of_etcdctl =
        "  environment: { ETCDCTL_CERT: '{cert}', ETCDCTL_KEY: '{cert-key}', ETCDCTL_CACERT: '{ca}' }\n";
    let secure = file
        .replace("http://{address}:2379", "https://{address}:2379")
        .replace("environment:\n", certificates)
        .replace(
            "  port: 2379\n",
            &format!("  port: 2379\n  tls: true\n  limits: {{ op-timeout: 30s }}\n{of_etcdctl}"),
        );
    tried(&secure)
        .prints("and the target leads")
        .prints("is a voter")
        .prints("compact of n")
        .prints("from the backup")
        .prints(", watch, write\n");
}

#[test]
fn the_store_etcd_serves_every_function_and_keeps_its_writes_through_a_power_failure() {
    let subject = "the functions of etcd";
    if lacks_program("etcd", subject) || lacks_fuse(subject) {
        return;
    }
    // A single node never loses its leadership.
    let suite = "version: 1
name: functions
system: { use: etcd, nodes: 1, heartbeat-interval: 20ms, election-timeout: 100ms }
within: 60s
op-timeout: 30s
steps:
  - wait: leader
  - get: { key: r, sees: none, as: absent }
  - cas: { key: r, from: reply(absent), to: 1, expect: ok }
  - cas: { key: r, from: 1, to: 2, expect: ok }
  - put: { key: gone, value: 3, expect: ok }
  - delete: { key: gone, expect: ok }
  - append: { key: l, value: 1, expect: ok }
  - append: { key: l, value: 2, expect: ok }
  - add: { key: s, value: 5, expect: ok }
  - add: { key: s, value: 6, expect: ok }
  - power-loss: n1
  - start: n1
  - wait: role(n1) = leader
  - get: { at: n1, key: r, mode: read-index, sees: 2 }
  - get: { at: n1, key: r, mode: local, sees: 2 }
  - get: { key: gone, sees: none }
  - get: { key: l, sees: [1, 2] }
  - members: { key: s, sees: [5, 6] }
";
    Place::new().run(suite, &[]).exits(0);
}

#[test]
fn redis_speaks_tls_and_pages_and_its_log_is_recognised() {
    if lacks_program("redis-server", "TLS and pages with Redis") {
        return;
    }
    let store = r#"name: one-redis
nodes: 1
start: >-
  redis-server --protected-mode no --dir {data} --port 0 --tls-port 6379 --set-max-intset-entries 1
  --tls-cert-file {cert} --tls-key-file {cert-key} --tls-ca-cert-file {ca}
recovery: 30s
ready: { resp: PING }
client:
  port: 6379
  tls: true
  limits: { op-timeout: 30s }
  add: { resp: "SADD {key} {value}" }
  members: { resp: "SSCAN {key} {page} COUNT 1", value: /1, page: { first: 0, next: /0 } }
"#;
    tried(store).prints("these work: add, members").prints("add `logs: redis`");
}

#[test]
fn the_end_of_another_fault_does_not_start_a_removed_member() {
    let subject = "a slow disk beside a removed member";
    if lacks_program("etcd", subject) || lacks_fuse(subject) {
        return;
    }
    let suite = "version: 1
name: removed
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 3, rate: 20/s, op-timeout: 5s }
within: 60s
steps:
  - wait: leader
  - { fault: { disk-slow: { target: all, sync: 1ms } }, label: slow }
  - { fault: { remove-member: { target: follower } }, label: out }
  - heal: slow
  - heal: out
";
    let place = Place::new();
    place.run(suite, &[]).exits(0);
    let faults = std::fs::read_to_string(place.only_run().join("faults.jsonl")).unwrap();
    assert!(
        faults.contains("is no member, so it is not started") && faults.contains("is a voter"),
        "{faults}"
    );
}

#[test]
fn a_member_that_leaves_etcd_for_good_stays_down_and_the_others_remember_that() {
    if lacks_program("etcd", "a member that is removed for good") {
        return;
    }
    let writes = ["wait: write"; 40].join(", ");
    let suite = format!(
        "version: 1
name: removed
system: {{ use: etcd-gateway, nodes: 3 }}
workload: {{ kind: register, clients: 3, rate: 30/s, op-timeout: 5s }}
audit: {{ keys: 10, rate: 20/s, reads: 10, within: 60s }}
duration: 4m
faults: {{ within: 30s, steps: [wait: leader, remove-member: {{ target: neighbour, back: false }}, {writes}] }}
"
    );
    let place = Place::new();
    place.run(&suite, &[]).exits(0).prints(" 0 restarts");
    let verdict = crate::support::json(&place.only_run().join("verdict.json"));
    assert_eq!(verdict["exercised"]["audit"]["member_lists"], 2, "{verdict}");
}

#[test]
fn each_version_of_etcd_gets_its_own_flags_for_the_corruption_checks() {
    for (version, flags) in [
        ("3.5.21", "--experimental-initial-corrupt-check=true --experimental-corrupt-check-time=0s"),
        ("3.7.0", "--feature-gates=InitialCorruptCheck=true --corrupt-check-time=0s"),
    ] {
        let place = Place::new();
        let script = format!(
            "#!/bin/sh\n[ \"$1\" = --version ] && exec echo etcd Version: {version}\necho \"$@\"; exit 1\n"
        );
        let program = place.write("etcd", script);
        std::fs::set_permissions(&program, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
        let program = format!("program={}", program.display());
        let arguments = ["try", "etcd-gateway", "--set", &program, "--set", "initial-corrupt-check=true"];
        let done = finish(raftcheck(&arguments).current_dir(place.path()));
        assert!(done.to_string().contains(flags), "{done}");
    }
}

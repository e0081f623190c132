//! The SQL client on real servers: logins, the outcome of each kind of error, and the question of isolation.

use serde_json::Value;

use crate::support::{LONG_TIMEOUTS, Place, lacks_program};

/// A place with the file `db.yaml`, as `init` writes it with these options, and with these replacements.
fn place(init: &str, replacements: &[(&str, &str)]) -> Place {
    let place = Place::new();
    place.typed(&format!("init db {init}")).exits(0);
    let mut text = std::fs::read_to_string(place.path().join("db.yaml")).unwrap();
    for (old, new) in replacements {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    place.write("db.yaml", text);
    place
}

/// Runs steps on one node. The checks then show that no failed write has taken effect.
fn run_steps(place: &Place, steps: &str) {
    let suite = format!(
        "version: 1\nname: outcomes\nsystem: {{ use: ./db.yaml, nodes: 1 }}\n{LONG_TIMEOUTS}steps:{steps}"
    );
    place.run(&suite, &[]).exits(0).prints("linearizable");
}

/// The key of a write chooses what happens at its `COMMIT`. No standby exists, so a synchronous commit waits for ever.
const POSTGRES_TRAPS: &str = r#"prepare:
  sql: >-
    CREATE SCHEMA app;
    CREATE TABLE traps (k text);
    CREATE FUNCTION trap() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      IF NEW.k LIKE 'code-%' THEN RAISE 'trapped' USING ERRCODE = substr(NEW.k, 6);
      ELSIF NEW.k = 'deposed' THEN SET app.deposed = yes;
      ELSIF NEW.k = 'fence' THEN SET default_transaction_read_only = on;
      ELSIF NEW.k = 'expired' THEN RAISE 'Operation expired' USING ERRCODE = '40001';
      ELSIF NEW.k = 'terminated' THEN PERFORM pg_terminate_backend(pg_backend_pid());
      ELSIF NEW.k LIKE 'waits%' THEN SET LOCAL synchronous_commit = on;
      ELSIF NEW.k = 'cancels' THEN
        WHILE NOT EXISTS (SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep') LOOP
          PERFORM pg_stat_clear_snapshot();
        END LOOP;
        PERFORM pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep';
      END IF;
      RETURN NULL;
    END $$;
    CREATE CONSTRAINT TRIGGER trap AFTER INSERT ON traps INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION trap()
client:
  tls: true
  failed: P0002
  cas:
    - sql: DO $do$ BEGIN INSERT INTO traps VALUES ({key}); END $do$
    - sql: UPDATE raftcheck_kv SET v = {new} WHERE k = {key} AND v = {expected}
    - sql: DELETE FROM traps WHERE false
  session: SET search_path = app, public
  each-transaction: INSERT INTO traps SELECT 'code-08007' WHERE current_setting('app.deposed', true) = 'yes'
  write:
    - sql: INSERT INTO raftcheck_kv VALUES ({key}, {value}) ON CONFLICT (k) DO UPDATE SET v = excluded.v
    - sql: SELECT pg_sleep(CASE {key} WHEN 'slow' THEN 600 ELSE 0 END), 1 / CASE {key} WHEN 'early' THEN 0 ELSE 1 END
    - sql: INSERT INTO traps VALUES ({key})
"#;

#[test]
fn postgres_with_tls_and_scram_gives_each_error_its_outcome() {
    if lacks_program("pg_lsclusters", "the errors of PostgreSQL") {
        return;
    }
    let settings = "ssl = on\n    ssl_cert_file = '{cert}'\n    ssl_key_file = '{cert-key}'\n    \
                    client_min_messages = error\n    synchronous_commit = local\n    synchronous_standby_names = 'absent'";
    let replacements = [
        ("host all all all trust", "hostssl all all all scram-sha-256\n  password: s3cr@t"),
        ("deadlock_timeout = 10ms", settings),
        ("-U test", "-U test --no-sync -A scram-sha-256 --pwfile {data}/password"),
        ("test@{address}", "test:s3cr%40t@{address}"),
        ("client:\n", POSTGRES_TRAPS),
    ];
    let steps = r#"
  - put: { key: "it's \\", value: "\"a'b\"", expect: ok }
  - get: { key: "it's \\", sees: "\"a'b\"" }
  - put: { key: swapped, value: 15, expect: ok }
  - cas: { key: swapped, from: 15, to: 16, expect: ok }
  - cas: { key: swapped, from: 15, to: 17 }
  - get: { key: swapped, sees: 16 }
  - cas: { key: "code-40001$do$", from: 1, to: 2, expect: ok }
  - put: { key: json, value: '{"owner": "ann"}', expect: ok }
  - get: { key: json, sees: '{"owner": "ann"}' }
  - put: { key: early, value: 2, expect: failed }
  - put: { key: slow, value: 3, timeout: 1s, expect: failed }
  - put: { key: code-40001, value: 4, expect: failed }
  - put: { key: code-40P01, value: 5, expect: failed }
  - put: { key: code-P0002, value: 6, expect: failed }
  - put: { key: code-40003, value: 7, expect: unknown }
  - put: { key: code-08007, value: 8, expect: unknown }
  - put: { key: code-23505, value: 9, expect: unknown }
  - put: { key: expired, value: 10, expect: unknown }
  - put: { key: terminated, value: 11, expect: unknown }
  - begin: { put: { key: waits, value: 12 }, as: waiting }
  - put: { key: cancels, value: 13, expect: ok }
  - wait: unknown(waiting)
  - get: { key: waits, sees: 12 }
  - put: { key: waits-again, value: 14, timeout: 3s, expect: [unknown, failed] }
  - put: { key: deposed, value: 19, client: deposed, expect: ok }
  - cas: { key: swapped, from: 20, to: 21, client: deposed, expect: failed }
  - put: { key: fence, value: 17, client: fenced, expect: ok }
  - put: { key: behind-fence, value: 18, client: fenced, expect: failed }
"#;
    run_steps(&place("--from postgres", &replacements), steps);
}

/// The second statement fails with the error number that the key names. MariaDB then undoes only that statement.
const MARIADB_TRAPS: &str = "client:
  tls: true
  write:
    - sql: REPLACE INTO raftcheck_kv VALUES ({key}, {value})
    - sql: >-
        EXECUTE IMMEDIATE IF({key} LIKE 'code-%', CONCAT('SIGNAL SQLSTATE ''HY000'' SET MYSQL_ERRNO = ', SUBSTR({key}, 6)),
        IF({key} = 'fence', 'SET SESSION TRANSACTION READ ONLY', 'DO 0'))
";

#[test]
fn mariadb_with_tls_and_a_password_rolls_back_after_the_error_of_a_statement() {
    if lacks_program("mariadb-install-db", "the errors of MariaDB") {
        return;
    }
    let tls = "    ssl-cert={cert}\n    ssl-key={cert-key}\n    ssl-ca={ca}\n    require-secure-transport\n    log-bin\n";
    let steps = r#"
  - put: { key: code-1205, value: 1, client: one, expect: failed }
  - put: { key: "it's \\", value: "\"a'b\"", client: one, expect: ok }
  - get: { key: code-1205, sees: none }
  - get: { key: "it's \\", sees: "\"a'b\"" }
  - put: { key: code-1020, value: 2, expect: failed }
  - put: { key: code-1047, value: 3, expect: failed }
  - put: { key: code-1290, value: 4, expect: failed }
  - put: { key: same, value: 5, expect: ok }
  - cas: { key: same, from: 5, to: 5, expect: ok }
  - cas: { key: same, from: 6, to: 7 }
  - get: { key: same, sees: 5 }
  - append: { key: list, value: "a,b", expect: failed }
  - put: { key: fence, value: 8, client: fenced, expect: ok }
  - put: { key: behind-fence, value: 9, client: fenced, expect: failed }
"#;
    run_steps(&place("--like mariadb", &[("    log-bin\n", tls), ("client:\n", MARIADB_TRAPS)]), steps);
}

#[test]
fn three_nodes_of_postgres_start_with_the_default_socket_folder() {
    if lacks_program("pg_lsclusters", "the socket folder of PostgreSQL") {
        return;
    }
    let suite = format!(
        "version: 1\nname: s\nsystem: {{ use: ./db.yaml, nodes: 3 }}\n{LONG_TIMEOUTS}steps: [put: {{ at: n1, key: k, value: 1, expect: ok }}]"
    );
    place("--like postgres", &[("unix_socket_directories = ''", "")]).run(&suite, &[]).exits(0);
}

#[test]
fn the_first_file_for_postgres_works_as_it_stands() {
    if lacks_program("pg_lsclusters", "the first file for PostgreSQL") {
        return;
    }
    place(
        "--from postgres",
        &[("-U test", "-U test --no-sync"), ("client:\n", "client:\n  limits: { op-timeout: 30s }\n")],
    )
    .typed("try db.yaml")
    .exits(0)
    .prints("clients ask for SERIALIZABLE, and the server reports SERIALIZABLE")
    .prints("add, append, balances, cas, delete, increment, members, read, transfer, txn, write");
}

/// The strongest level that held in a row of the question, and the ids of its anomalies. The answer must be `safe`.
fn isolation(place: &Place, cell: &str) -> (String, Vec<String>) {
    let output = place
        .raftcheck(&format!("ask isolation-levels --store db.yaml --nodes 1 --cell {cell} --json"))
        .output()
        .unwrap();
    let document: Value = serde_json::from_slice(&output.stdout).unwrap();
    let row = &document["questions"][0]["measured"]["rows"][0];
    assert_eq!(row["verdict"], "safe", "{row}");
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let anomalies =
        row["isolation"]["anomalies"].as_array().unwrap().iter().map(|anomaly| text(&anomaly["id"]));
    (text(&row["isolation"]["held"]), anomalies.collect())
}

#[test]
#[ignore = "slow: it runs transactions for 10 s at each level"]
fn repeatable_read_differs_between_postgres_and_mariadb() {
    if lacks_program("pg_lsclusters", "the levels of PostgreSQL")
        || lacks_program("mariadb-install-db", "the levels of MariaDB")
    {
        return;
    }
    let postgres = place("--from postgres", &[]);
    assert_eq!(
        isolation(&postgres, "repeatable-read"),
        ("snapshot-isolation".to_owned(), vec!["G2".to_owned()])
    );
    assert_eq!(isolation(&postgres, "read-committed").0, "read-committed");
    assert_eq!(isolation(&postgres, "serializable").0, "strict-serializable");
    let (held, anomalies) = isolation(&place("--like mariadb", &[]), "repeatable-read");
    assert!(
        held == "read-committed" && anomalies.contains(&"lost-update".to_owned()),
        "{held}: {anomalies:?}"
    );
}

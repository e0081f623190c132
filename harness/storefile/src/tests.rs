//! Store files that are refused or read with a warning, and those that must get none.

use std::fs;
use std::path::Path;

use super::{read_store, read_store_file, shipped};

const STORE: &str = r#"name: jar
start: ./jar {address}
leader: { get: /who, has: me }
client:
  port: 9000
  read: { get: "/v/{key}", missing: 404 }
  write: { put: "/v/{key}", body: "{value}" }
"#;
const READ: &str = r#"{ get: "/v/{key}", missing: 404 }"#;

#[track_caller]
fn warnings(text: &str) -> String {
    let read = read_store_file("jar.yaml", text.as_bytes(), Path::new("/"))
        .unwrap_or_else(|problems| panic!("{problems}"));
    read.warnings.map(|warnings| warnings.to_string()).unwrap_or_default()
}

#[track_caller]
fn warnings_after(old: &str, new: &str) -> String {
    assert!(STORE.contains(old), "{old}");
    warnings(&STORE.replacen(old, new, 1))
}

#[test]
fn a_matcher_that_cannot_decide_gets_a_warning() {
    for (old, new, said) in [
        ("missing: 404", "missing: 4xx", "list each one"),
        ("missing: 404", "failed: not leader", r#"{ has: "not leader" }"#),
        ("port: 9000", "port: 9000\n  failed: [421, 404]", "`failed` takes its answers"),
        ("port: 9000", "port: 9000\n  failed: 202\n  ok: [200, 202]", "`failed` takes its answers"),
        ("missing: 404", "ok: { has: '' }", "fits every answer"),
        ("missing: 404", "missing: { has: not found, lacks: found }", "fits no answer"),
        (READ, "{ resp: GET k, missing: 404 }", "a status of HTTP"),
        (READ, "{ resp: GET k, missing: (nil) }", "write `nil`"),
        (READ, "{ resp: GET k, failed: -LOADING }", "write `LOADING`"),
        (READ, "{ resp: GET k, failed: ERR no leader }", "only the first word"),
        (READ, "{ line: get, missing: none }", "has no status"),
    ] {
        let found = warnings_after(old, new);
        assert!(found.contains(said), "{new}: {found}");
    }
    assert!(
        warnings("name: a\nstart: b\nclient: { port: 1, program: c, failed: 421 }")
            .contains("a program speaks")
    );
}

#[test]
fn what_would_be_read_as_something_else_is_refused() {
    let with_id =
        |id: &str| format!("{READ}\n  append: {{ post: /a, body: '{{value}}', headers: {{ Id: '{id}' }} }}");
    for (old, new, said) in [
        ("missing: 404", "value: '/{kye}'", "did you mean `key`?"),
        ("missing: 404", "missing: { has: '{value}' }", "stands for nothing"),
        ("missing: 404", "take: { Version: /v }", "would not be filled"),
        ("missing: 404", "headers: { A: 'Bearer ${TOKEN}' }", "`${TOKEN}` is not filled"),
        ("port: 9000", "port: 9000\n  headers: { A: Bearer $TOKEN }", "`$TOKEN` is not filled"),
        ("{address}", "-log=$HOME/log", "`$HOME` has no effect"),
        ("{address}", "init && ./jar", "`&&` has no effect"),
        ("./jar {address}", "[./jar, '|', tee]", "`|` has no effect"),
        ("./jar", "MODE=fast ./jar", "`MODE=fast` has no effect"),
        ("{address}", "${data}", "keeps its `$`"),
        ("{address}", "{Address}", "did you mean `{address}`?"),
        ("{address}", "{DATA}/log", "did you mean `{data}`?"),
        ("{address}", "\"${dir}\"", "`${dir}` has no effect"),
        ("{address}", "{env:HOME}", "only a setting can refer"),
        ("{address}", "'{print}'", "make this text the value of a setting"),
        ("{value}", "{ value }", "did you mean `{value}`?"),
        ("client:", "settings: { a: { default: '{enviroment:B}' } }\nclient:", "write `{environment:B}`"),
        ("/v/{key}", "/v/{KEY}", "did you mean `{key}`?"),
        ("/v/{key}", "/v/{myKey}", "`{myKey}` is no placeholder"),
        ("{value}", "{valeu:base64}", "stands for nothing"),
        ("client:", "settings: { dir: ['{data}/x'] }\nclient:", "value of a setting"),
        ("client:", "files: { '{nmae}.conf': x }\nclient:", "did you mean `name`?"),
        ("client:", "lists: { all: { between: '{port},' } }\nclient:", "no placeholder is filled here"),
        ("client:", "environment: { PATH: '/opt:${PATH}' }\nclient:", "`${PATH}` is not filled"),
        ("client:", "environment: { A: '{environment:B}' }\nclient:", "only a setting can refer"),
        (READ, &with_id("{requestId}"), "did you mean `{request-id}`?"),
        (READ, &with_id("{request-number}"), "each client counts from 1"),
        (READ, &with_id("{client-id}"), "one id for all its calls"),
        (READ, &with_id("{client-id}0{request-number}"), "the same digits"),
    ] {
        let text = STORE.replacen(old, new, 1);
        let found = read_store("jar.yaml", text.as_bytes(), Path::new("/")).expect_err(new).to_string();
        assert!(found.contains(said) && found.contains("jar.yaml:"), "{new}: {found}");
    }
    for (old, new) in
        [(READ, &*with_id("{client-id}.{request-number}")), ("/v/{key}", "/{T}{key}?c={client-id}")]
    {
        assert_eq!(warnings_after(old, new), "");
    }
    let literal = STORE.replace("{address}", "--price '${PRICE}' '$USD' '&&'");
    let words = read_store("", literal.as_bytes(), Path::new("/")).unwrap().start;
    assert_eq!(words[2..], ["${PRICE}", "$USD", "&&"]);
}

#[test]
fn what_may_be_meant_as_it_stands_gets_a_warning() {
    assert!(warnings_after("missing: 404", "value: '/rows[0]'").contains("`/rows/0`"));
    assert!(warnings_after("/v/{key}", "/v#{key}").contains("`%23`"));
}

#[test]
fn a_key_of_a_request_without_effect_gets_a_warning() {
    let members = |request: &str| format!("{READ}\n  add: {{ put: /s }}\n  members: {request}");
    for (old, new, key) in [
        (READ, "[MULTI, { resp: GET k, missing: nil }, EXEC]", "missing"),
        (READ, "[{ get: /a, value: /v }, { get: /b }]", "value"),
        (READ, "[{ get: /a, take: { at: /v } }, { get: /b }]", "at"),
        ("missing: 404", "with: { at: x }", "at"),
        ("missing: 404", "equals: 1", "equals"),
        ("body:", "value: /ok, body:", "value"),
        (READ, &members("{ get: /s, page: { next: /n } }"), "page"),
        (READ, &members("[{ get: '/s{page}', page: { next: /n } }, { get: /t }]"), "page"),
        (READ, &format!("{READ}\n  watch: {{ get: /w, revision: /r, value: /v, missing: 410 }}"), "missing"),
        ("get: /who", "run: who, port: 7", "port"),
        ("port: 9000", "port: 9000\n  environment: { A: b }", "environment"),
    ] {
        let found = warnings_after(old, new);
        assert!(found.contains(&format!("`{key}` has no effect")), "{new}: {found}");
    }
    assert!(warnings_after(READ, "{ resp: GET k, body: x }").contains("sends no `body`"));
}

#[test]
fn storage_names_files_below_the_data_directory_or_says_why_there_are_none() {
    use stores::storage::FileKind;

    let read = |storage: &str| {
        read_store("jar.yaml", format!("{STORE}storage: {storage}\n").as_bytes(), Path::new("/"))
    };
    let storage = read("{ log: ['{data}/wal/*', old/*], vote: { none: it is in the log } }").unwrap().storage;
    assert_eq!(storage.patterns(FileKind::Log).unwrap(), ["wal/*", "old/*"]);
    assert_eq!(storage.missing(FileKind::Vote).unwrap().reason.as_deref(), Some("it is in the log"));
    assert_eq!(storage.missing(FileKind::Snapshot).unwrap().reason, None);
    for (wrong, said) in [
        ("{ log: ../wal }", "names no file in the data directory"),
        ("{ log: /var/wal }", "names no file in the data directory"),
        ("{ log: '{name}/wal' }", "Write `*`"),
        ("{ log: [] }", "names no file"),
        ("{ vote: {} }", "none"),
        ("{ snapshots: a }", "`snapshot`"),
    ] {
        let problems = read(wrong).unwrap_err().to_string();
        assert!(problems.contains(said), "{wrong}: {problems}");
    }
}

#[test]
fn a_key_without_its_companion_gets_a_warning() {
    for (line, said) in [
        ("settings: { sync: [on, off] } # {sync}", "`sync` has no effect"),
        ("lists: { peers: { of: others } }", "`peers` has no effect"),
        ("members: '{name}'", "`members` has no effect"),
        ("isolation: serializable", "`isolation` has no effect"),
        ("recovery: 0s", "as if the key were absent"),
        ("trace: all", "`trace` has no effect"),
        ("environment: { T: '{trace}' }", "no check reads that trace"),
        ("ready: { get: /, term: /t }", "`term` has no effect"),
        ("logs: { group: 'r(?<group>.)' }", "`group` has no effect"),
        ("image: a.tar\nuser: root", "`user` has no effect"),
        ("actions: { flush: { post: /f, value: /ok } }", "`value` has no effect"),
        ("logs: { never: OOPS }\nroles: { a: { nodes: 1 }, b: { logs: nats } }", "no role inherits it"),
        ("roles: { a: { nodes: 1, prepare: { run: init } }, b: {} }", "`prepare` has no effect"),
    ] {
        let found = warnings(&format!("{STORE}{line}\n"));
        assert!(found.contains(said) && found.contains("1 warning"), "{line}: {found}");
    }
    assert!(warnings(&format!("{STORE}  enqueue: {{ post: /q }}\n")).contains("also has `dequeue`"));
    assert!(
        warnings("name: a\nstart: b\nclient: { port: 1, program: c, headers: { A: b } }")
            .contains("`headers`")
    );
    assert!(
        warnings("name: a\nstart: b\nmaelstrom: echo\nconverges: 5s").contains("`converges` has no effect")
    );
    assert_eq!(warnings(&format!("{STORE}converges: 5s\n")), "");
    let without_leader = STORE.replace("leader: { get: /who, has: me }", "membership: { get: /m }");
    assert!(warnings(&without_leader).contains("`membership` has no effect"));
    let maelstrom = "name: a\nstart: b\nmaelstrom: lin-kv\nstatus: { get: /s, term: /t }";
    assert!(warnings(maelstrom).contains("`status` has no effect"));
    assert_eq!(warnings(&maelstrom.replace("/s,", "/s, port: 81,")), "");
}

#[test]
fn a_near_miss_of_a_known_action_gets_a_warning() {
    let of = |name: &str| warnings(&format!("{STORE}actions: {{ {name}: {{ post: /a }} }}\n"));
    for (name, meant) in [
        ("take_snapshot", "take-snapshot"),
        ("snapshots", "take-snapshot"),
        ("tranfser-leader", "transfer-leader"),
        ("transfer_leadership", "transfer-leader"),
        ("move-leader", "transfer-leader"),
        ("member-add", "add-member"),
        ("addlearner", "add-learner"),
        ("remove_node", "remove-member"),
        ("promote-learner", "promote"),
        ("campain", "campaign"),
    ] {
        assert!(of(name).contains(&format!("did you mean `{meant}`?")), "{name}: {}", of(name));
    }
    for name in [
        "take-snapshot",
        "snapshot",
        "compact",
        "demote",
        "recover",
        "add-index",
        "transfer-shard",
        "save",
        "delete",
    ] {
        assert_eq!(of(name), "", "{name}");
    }
}

#[test]
fn right_files_get_no_warning() {
    for (old, new) in [
        ("./jar {address}", "sh -c 'exec ./jar ${TOKEN} $HOME'"),
        ("./jar {address}", "sh -c 'dir={data}; exec ./jar ${dir} ${port:-1}'"),
        ("./jar {address}", "curl -w '%{http_code}'"),
        ("client:", "files: { a: 'log ${dir} ${env:HOME}' }\nclient:"),
        ("./jar {address}", "perl -e 'print ${X}'"),
        ("client:", "files: { a: 'log ${LOG_DIR}' }\nclient:"),
        ("/v/{key}", "/$SYS/{key}"),
        ("missing: 404", "missing: 404, ok: [200, 404]"),
        ("missing: 404", "missing: { has: '{undefined}', lacks: '{key}' }"),
        ("missing: 404", "missing: { has: '', lacks: value }"),
        ("body:", "mismatch: 421, body:"),
        ("body:", "value: /ok, equals: 1, body:"),
    ] {
        assert_eq!(warnings_after(old, new), "", "{new}");
    }
    for name in shipped::names() {
        assert_eq!(warnings(shipped::files(name).next().unwrap().1), "", "{name}");
    }
}

#[test]
fn a_setting_finds_the_newest_version_that_has_the_program() {
    let root = std::env::temp_dir().join(format!("raftcheck-versions-{}", std::process::id()));
    for (version, file) in [("9.6", "server"), ("16", "server"), ("17", "client")] {
        fs::create_dir_all(root.join(format!("db-{version}/bin"))).unwrap();
        fs::write(root.join(format!("db-{version}/bin/{file}")), "").unwrap();
    }
    let default = |has: &str| {
        let text =
            format!("{STORE}settings: {{ bin: {{ newest: '{}/db-*/bin', has: {has} }} }}\n", root.display());
        read_store("", text.as_bytes(), Path::new("/")).unwrap().settings[0].values[0].clone()
    };
    let found = [default("server"), default("absent")];
    fs::remove_dir_all(&root).unwrap();
    assert_eq!(found, ["db-16/bin", "db-*/bin"].map(|path| root.join(path).display().to_string()));
}

#[test]
fn a_store_file_in_utf_16_is_read() {
    let bytes: Vec<u8> = format!("\u{feff}{}", STORE.replace('\n', "\r\n"))
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    assert_eq!(read_store("", &bytes, Path::new("/")), read_store("", STORE.as_bytes(), Path::new("/")));
}

#[test]
fn consistency_is_a_promise_or_a_setting_of_promises() {
    let problems = |lines: &str| {
        let read = read_store("jar.yaml", format!("{STORE}{lines}\n").as_bytes(), Path::new("/"));
        read.err().map(|problems| problems.to_string()).unwrap_or_default()
    };
    let follows = "consistency: '{level}'";
    assert_eq!(warnings(&format!("{STORE}consistency: read-after-write\n")), "");
    assert_eq!(
        warnings(&format!("{STORE}{follows}\nsettings: {{ level: [read-after-write, linearizable] }}\n")),
        ""
    );
    assert!(problems("consistency: sequential").contains("read-after-write"));
    assert!(problems(follows).contains("needs a setting `level`"));
    assert!(
        problems(&format!("{follows}\nsettings: {{ level: [linearizable, one] }}"))
            .contains("needs a setting")
    );
    assert!(problems("consistency: read-after-write\nconverges: 1s").contains("`catch-up`"));
    assert!(
        warnings("name: a\nstart: b\nmaelstrom: echo\nconsistency: linearizable").contains("has no effect")
    );
}

#[test]
fn a_mistake_in_a_deployment_says_what_to_write() {
    for (lines, said) in [
        ("stop: SIGSTOP", "no signal that stops a process"),
        ("stop: ./ctl stop", "stop: { run:"),
        ("data-role: db", "no role"),
        ("repair: { after: [restart, all-down], post: /go }", "a list of two repairs"),
        ("repair: { after: restart, stop: all, run: ./go }", "does not fit `after`"),
        ("repair: [{ after: restart, post: /a }, { after: restart, post: /b }]", "for the same case"),
        ("upgrade: { from: { release: old } }", "release"),
        ("settings: { release: [new, old] }\nupgrade: { from: { release: old } }", "changes no node"),
        ("upgrade: { from: ./old, role: db }", "has no role `db`"),
    ] {
        let read = read_store("jar.yaml", format!("{STORE}{lines}\n").as_bytes(), Path::new("/"));
        let problems = read.expect_err(lines).to_string();
        assert!(problems.contains(said), "{lines}: {problems}");
    }
}

#[test]
fn the_data_is_in_the_only_role_with_a_leader_unless_the_file_names_one() {
    let store = |meta: &str, lines: &str| {
        let roles = format!(
            "roles:\n  meta: {{ nodes: 1, port: 1, {meta} }}\n  db: {{ nodes: 2, port: 2, leader: {{ get: /who, has: me }} }}\n  proxy: {{}}\n"
        );
        STORE.replace("leader: { get: /who, has: me }\n", &format!("nodes: 4\n{roles}{lines}"))
    };
    let data_role = |text: &str| read_store("jar.yaml", text.as_bytes(), Path::new("/")).unwrap().data_role;
    let leader = "leader: { get: /who, has: me }";
    assert_eq!(data_role(&store("", "")).as_deref(), Some("db"));
    assert_eq!(data_role(&store(leader, "")), None);
    assert!(warnings(&store(leader, "")).contains("data-role: db"));
    assert_eq!(data_role(&store(leader, "data-role: meta\n")).as_deref(), Some("meta"));
}

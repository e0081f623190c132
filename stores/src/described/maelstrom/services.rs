//! The services that Maelstrom offers to programs. Reference: its `doc/services.md` and `service.clj`.
//!
//! Invariant: a value comes back in the text that it was given in. `seq-kv` and `lww-kv` use the freedom that their names promise,
//! so a program that relies on more is caught.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};

use parking_lot::Mutex;
use vocabulary::Value;

use super::raw::{Object, exact};

pub(super) const NAMES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];
/// A request to `seq-kv` lags by this many updates at most.
const LAG_MAX: usize = 16;
/// The replicas of `lww-kv` exchange their updates at one request in this many.
const MERGE_EVERY: u64 = 4;

/// Serves the hosts that connect, for ever.
pub(super) fn serve(listener: &TcpListener) {
    let services = &Mutex::default();
    std::thread::scope(|scope| {
        for stream in listener.incoming().flatten() {
            scope.spawn(move || serve_host(&stream, services));
        }
    });
}

fn serve_host(mut stream: &TcpStream, services: &Mutex<Services>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    for line in BufReader::new(stream).lines() {
        let reply = services.lock().reply(&line?);
        stream.write_all(reply.unwrap_or_default().as_bytes())?;
    }
    Ok(())
}

#[derive(Default)]
struct Services {
    linearizable: BTreeMap<Value, String>,
    sequential: Sequential,
    eventual: Eventual,
    timestamps: u64,
}

impl Services {
    /// The line that answers a message. A stray reply gets none, because the program might answer that again.
    fn reply(&mut self, line: &str) -> Option<String> {
        let message = Object::parse(line)?;
        let body = message.object("body")?;
        let service = message.text("dest")?;
        let function = body.text("type").unwrap_or_default();
        let fields = match (service.as_str(), Request::of(&function, &body)) {
            ("lin-tso", _) if function == "ts" => {
                self.timestamps += 1;
                format!(r#""type":"ts_ok","ts":{}"#, self.timestamps - 1)
            }
            ("lin-kv", Some(request)) => {
                let effect = request.on(self.linearizable.get(&request.key));
                self.linearizable.extend(effect.written.map(|value| (request.key, value.to_owned())));
                effect.reply
            }
            ("seq-kv", Some(request)) => self.sequential.answer(message.json("src"), request),
            ("lww-kv", Some(request)) => self.eventual.answer(Request { may_create: false, ..request }),
            _ if body.0.contains_key("in_reply_to") => return None,
            _ => error(10, "the service has no such request"),
        };
        let [from, to, id] = [message.json("dest"), message.json("src"), body.json("msg_id")];
        Some(format!(r#"{{"src":{from},"dest":{to},"body":{{{fields},"in_reply_to":{id}}}}}"#) + "\n")
    }
}

/// A request to a store of keys and values.
struct Request<'t> {
    key: Value,
    /// The value that a `cas` expects.
    from: Option<&'t str>,
    /// The value of a `write` or a `cas`.
    to: Option<&'t str>,
    may_create: bool,
}

/// What a request does to one state of its key.
struct Effect<'t> {
    /// The fields of the reply.
    reply: String,
    written: Option<&'t str>,
}

impl<'t> Request<'t> {
    fn of(function: &str, body: &Object<'t>) -> Option<Self> {
        let (from, to) = match function {
            "read" => (None, None),
            "write" => (None, Some(body.json("value"))),
            "cas" => (Some(body.json("from")), Some(body.json("to"))),
            _ => return None,
        };
        let may_create = !matches!(body.json("create_if_not_exists"), "null" | "false");
        Some(Self { key: exact(body.json("key")), from, to, may_create })
    }

    fn on(&self, found: Option<&String>) -> Effect<'t> {
        let unchanged = |reply| Effect { reply, written: None };
        let done = |name: &str| Effect { reply: format!(r#""type":"{name}_ok""#), written: self.to };
        match (self.from, self.to, found) {
            (None, None, Some(value)) => unchanged(format!(r#""type":"read_ok","value":{value}"#)),
            (None, Some(_), _) => done("write"),
            (Some(from), _, Some(value)) if is_same(from, value) => done("cas"),
            (Some(from), _, Some(value)) => {
                unchanged(error(22, &format!("current value {value} is not {from}")))
            }
            (Some(_), _, None) if self.may_create => done("cas"),
            (_, _, None) => unchanged(error(20, "key does not exist")),
        }
    }
}

fn is_same(one: &str, other: &str) -> bool {
    one == other || exact(one) == exact(other)
}

fn error(code: u64, text: &str) -> String {
    format!(r#""type":"error","code":{code},"text":{}"#, serde_json::Value::from(text))
}

/// `seq-kv`: a request that changes nothing in an old state is answered from that state. No node goes back in time.
#[derive(Default)]
struct Sequential {
    /// The number of updates so far.
    version: usize,
    /// The latest values of each key with their versions, oldest first.
    keys: BTreeMap<Value, VecDeque<(usize, String)>>,
    /// The version that each node has seen.
    seen: BTreeMap<String, usize>,
}

impl Sequential {
    fn answer(&mut self, node: &str, request: Request<'_>) -> String {
        let seen = self.seen.entry(node.to_owned()).or_default();
        // Each request of a node halves its lag.
        *seen = self.version - LAG_MAX.min((self.version - *seen) / 2);
        let versions = self.keys.entry(request.key.clone()).or_default();
        let old = versions.iter().rfind(|(version, _)| version <= seen).map(|(_, value)| value);
        let effect = request.on(old);
        if effect.written.is_none_or(|new| old.is_some_and(|old| is_same(old, new))) {
            return effect.reply;
        }
        let effect = request.on(versions.back().map(|(_, value)| value));
        if let Some(value) = effect.written {
            self.version += 1;
            if versions.len() > LAG_MAX {
                versions.pop_front();
            }
            versions.push_back((self.version, value.to_owned()));
        }
        *seen = self.version;
        effect.reply
    }
}

/// `lww-kv`: any of two replicas serves a request. So a node may miss its own write, and two `cas` may replace the same value.
#[derive(Default)]
struct Eventual {
    requests: u64,
    /// For each key its value, and the number of the request that wrote it.
    replicas: [BTreeMap<Value, (u64, String)>; 2],
    /// The keys in which the replicas differ.
    unmerged: BTreeSet<Value>,
}

impl Eventual {
    fn answer(&mut self, request: Request<'_>) -> String {
        self.requests += 1;
        let draw = BuildHasherDefault::<DefaultHasher>::default().hash_one(self.requests);
        if (draw / 2).is_multiple_of(MERGE_EVERY) {
            self.merge();
        }
        let replica = &mut self.replicas[(draw % 2) as usize];
        let effect = request.on(replica.get(&request.key).map(|(_, value)| value));
        if let Some(value) = effect.written {
            replica.insert(request.key.clone(), (self.requests, value.to_owned()));
            self.unmerged.insert(request.key);
        }
        effect.reply
    }

    fn merge(&mut self) {
        for key in std::mem::take(&mut self.unmerged) {
            let last = self.replicas.iter().filter_map(|replica| replica.get(&key)).max().cloned();
            for replica in &mut self.replicas {
                replica.extend(last.clone().map(|last| (key.clone(), last)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Services {
        /// The text of one field of the reply to a request with these fields.
        fn ask(&mut self, (node, service): (&str, &str), fields: &str, wanted: &str) -> String {
            let line = format!(r#"{{"src":"{node}","dest":"{service}","body":{{"msg_id":7,{fields}}}}}"#);
            let reply = self.reply(&line).unwrap();
            let body = Object::parse(&reply).unwrap().object("body").unwrap();
            assert_eq!(body.json("in_reply_to"), "7");
            body.json(wanted).to_owned()
        }

        fn write(&mut self, route: (&str, &str), key: &str, value: impl std::fmt::Display) {
            let fields = format!(r#""type":"write","key":{key},"value":{value}"#);
            assert_eq!(self.ask(route, &fields, "type"), r#""write_ok""#);
        }

        fn read(&mut self, route: (&str, &str), key: &str) -> String {
            self.ask(route, &format!(r#""type":"read","key":{key}"#), "value")
        }

        /// The code of the error, or `null`.
        fn cas(&mut self, route: (&str, &str), fields: &str) -> String {
            self.ask(route, &format!(r#""type":"cas","key":1,{fields}"#), "code")
        }
    }

    #[test]
    fn only_seq_kv_lags_and_never_behind_the_own_updates() {
        for (name, expected) in [("lin-kv", [100; 6]), ("seq-kv", [84, 92, 96, 98, 99, 100])] {
            let mut services = Services::default();
            for value in 1..=100 {
                services.write(("n0", name), "1", value);
                assert_eq!(services.read(("n0", name), "1"), value.to_string());
            }
            for value in expected {
                assert_eq!(services.read(("n1", name), "1"), value.to_string());
            }
        }
    }

    #[test]
    fn only_a_change_brings_a_node_of_seq_kv_up_to_date() {
        let mut services = Services::default();
        let late = ("n1", "seq-kv");
        services.write(late, r#""sync""#, 0);
        (1..=100).for_each(|value| services.write(("n0", "seq-kv"), "1", value));
        services.write(late, r#""sync""#, 0);
        assert_eq!(services.cas(late, r#""from":92,"to":92"#), "null");
        assert_eq!(services.cas(late, r#""from":100,"to":101"#), "22");
        // It would change the old state, so it meets the newest one.
        assert_eq!(services.cas(late, r#""from":98,"to":0"#), "22");
        assert_eq!(services.read(late, "1"), "100");
    }

    #[test]
    fn a_cas_creates_a_key_only_if_it_is_asked_to() {
        let mut services = Services::default();
        let mut cas = |name, create: &str| {
            services.cas(("n0", name), &format!(r#""from":1,"to":2,"create_if_not_exists":{create}"#))
        };
        assert_eq!(
            [cas("lin-kv", "false"), cas("lin-kv", "true"), cas("lin-kv", "true")],
            ["20", "null", "22"]
        );
        assert_eq!(cas("lww-kv", "true"), "20");
    }

    #[test]
    fn values_come_back_as_they_were_given_under_any_key() {
        let mut services = Services::default();
        let route = ("n0", "lin-kv");
        let value = r#"[0.9816352904810831,123456789012345678901234567890,{"b":1.0,"a":null}]"#;
        services.write(route, r#"{"x":1,"y":[2]}"#, value);
        assert_eq!(services.read(route, r#"{"y":[2], "x":1}"#), value);
        services.write(route, "1", r#"{"a":1,"b":2}"#);
        assert_eq!(services.read(route, r#""1""#), "null");
        assert_eq!(services.cas(route, r#""from":{"b":2.0,"a":1},"to":3"#), "22");
        assert_eq!(services.cas(route, r#""from":{"b":2,"a":1},"to":3"#), "null");
    }

    #[test]
    fn lww_kv_may_hide_a_write_from_its_writer_and_shows_it_in_the_end() {
        let mut services = Services::default();
        let route = ("n0", "lww-kv");
        let is_hidden = |value: &u32| {
            services.write(route, "1", value);
            services.read(route, "1") != value.to_string()
        };
        assert!((10..90).contains(&(1..=100).filter(is_hidden).count()));
        let reads: Vec<String> = (0..100).map(|_| services.read(route, "1")).collect();
        assert!(reads[60..].iter().all(|value| value == "100"), "{reads:?}");
    }

    #[test]
    fn timestamps_grow_and_a_stray_reply_is_ignored() {
        let mut services = Services::default();
        assert_eq!([(); 2].map(|()| services.ask(("n0", "lin-tso"), r#""type":"ts""#, "ts")), ["0", "1"]);
        assert_eq!(services.ask(("n0", "lin-tso"), r#""type":"read""#, "code"), "10");
        assert_eq!(
            services.reply(r#"{"src":"n0","dest":"lin-kv","body":{"type":"error","in_reply_to":1}}"#),
            None
        );
    }

    #[test]
    fn no_request_of_a_program_panics() {
        let requests = |service| {
            let bodies = [
                r#""write","key":[1],"value":{"a":1.0}"#,
                r#""cas","key":[1],"from":{"a":1e0},"to":2"#,
                r#""read","key":1"#,
                r#""ts""#,
            ];
            bodies
                .map(|body| {
                    format!(r#"{{"src":"n1","dest":"{service}","body":{{"msg_id":3,"type":{body}}}}}"#)
                })
                .join("\n")
        };
        testkit::mutated::check(&NAMES.map(requests), 4000, |bytes| {
            let mut services = Services::default();
            String::from_utf8_lossy(bytes).lines().for_each(|line| drop(services.reply(line)));
        });
    }
}

//! The services that Maelstrom offers to programs. Reference: its `doc/services.md`.
//!
//! `seq-kv` answers reads from the past, as far as sequential consistency allows. `lww-kv` does the same. That is one of the
//! behaviours of the original, which can also lose updates.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Mutex, PoisonError};

use serde_json::{Value as Json, json};

pub(super) const NAMES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];
/// A read lags by this many updates at most.
const LAG_MAX: usize = 16;

#[derive(Default)]
struct Service {
    /// The number of updates so far.
    version: usize,
    /// The latest values of each key with their versions, oldest first.
    keys: BTreeMap<String, VecDeque<(usize, Json)>>,
    /// The version that each node has seen.
    seen: BTreeMap<String, usize>,
}

/// Serves the hosts that connect, for ever.
pub(super) fn serve(listener: &TcpListener) {
    let services = &Mutex::default();
    std::thread::scope(|scope| {
        for stream in listener.incoming().flatten() {
            scope.spawn(move || serve_host(&stream, services));
        }
    });
}

fn serve_host(mut stream: &TcpStream, services: &Mutex<BTreeMap<String, Service>>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    for line in BufReader::new(stream).lines() {
        let message: Json = serde_json::from_str(&line?)?;
        let [from, name] = ["src", "dest"].map(|field| message[field].as_str().unwrap_or_default());
        let mut all = services.lock().unwrap_or_else(PoisonError::into_inner);
        let mut body = all.entry(name.to_owned()).or_default().answer(name, from, &message["body"]);
        drop(all);
        body["in_reply_to"] = message["body"]["msg_id"].clone();
        stream.write_all(format!("{}\n", json!({ "src": name, "dest": from, "body": body })).as_bytes())?;
    }
    Ok(())
}

impl Service {
    fn answer(&mut self, name: &str, from: &str, request: &Json) -> Json {
        let error = |code: u64, text: &str| json!({ "type": "error", "code": code, "text": text });
        let function = request["type"].as_str().unwrap_or_default();
        let seen = self.seen.entry(from.to_owned()).or_default();
        // Each read of a node halves its lag.
        let lag =
            if function == "read" && name != "lin-kv" { LAG_MAX.min((self.version - *seen) / 2) } else { 0 };
        *seen = self.version - lag;
        let versions = self.keys.entry(request["key"].to_string()).or_default();
        let found = versions.iter().rfind(|(version, _)| version <= seen).map(|(_, value)| value);
        let (value, reply) = match (function, found) {
            ("ts", _) if name == "lin-tso" => (&Json::Null, json!({ "type": "ts_ok", "ts": self.version })),
            ("read", Some(value)) => return json!({ "type": "read_ok", "value": value }),
            ("write", _) => (&request["value"], json!({ "type": "write_ok" })),
            ("cas", Some(value)) if *value != request["from"] => {
                return error(22, "the key holds another value");
            }
            ("cas", _) if found.is_some() || request["create_if_not_exists"] == true => {
                (&request["to"], json!({ "type": "cas_ok" }))
            }
            ("read" | "cas", _) => return error(20, "key does not exist"),
            _ => return error(10, "the service has no such request"),
        };
        self.version += 1;
        *seen = self.version;
        if versions.len() > LAG_MAX {
            versions.pop_front();
        }
        versions.push_back((self.version, value.clone()));
        reply
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_seq_kv_lags_and_never_behind_the_own_updates() {
        for (name, expected) in [("lin-kv", [100; 6]), ("seq-kv", [84, 92, 96, 98, 99, 100])] {
            let mut service = Service::default();
            let read = json!({ "type": "read", "key": 1 });
            for value in 1..=100 {
                service.answer(name, "n1", &json!({ "type": "write", "key": 1, "value": value }));
                assert_eq!(service.answer(name, "n1", &read)["value"], value);
            }
            for value in expected {
                assert_eq!(service.answer(name, "n2", &read)["value"], value);
            }
        }
    }

    #[test]
    fn a_cas_creates_a_key_only_if_it_is_asked_to() {
        let mut service = Service::default();
        let mut cas = |create: bool| {
            let request =
                json!({ "type": "cas", "key": "k", "from": 1, "to": 2, "create_if_not_exists": create });
            service.answer("lin-kv", "n1", &request)["code"].as_u64()
        };
        assert_eq!([cas(false), cas(true), cas(true)], [Some(20), None, Some(22)]);
    }
}

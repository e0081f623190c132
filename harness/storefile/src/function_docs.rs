//! What each function of a client does, for the schema and the reference of store files.

use stores::described::FUNCTIONS;

/// The name of each function, what it does, and an example of its request.
pub(crate) const FUNCTION_DOCS: [(&str, &str, &str); FUNCTIONS.len()] = [
    (
        "read",
        "Returns the value of {key}, or its list or sum. `missing` means that the key is absent.",
        r#"{ get: "/kv/{key}", missing: 404 }"#,
    ),
    (
        "local-read",
        "For the audit: reads {key} from the node's own state, however old.",
        r#"{ get: "/kv/{key}?local=true", missing: 404 }"#,
    ),
    (
        "digest",
        "For the audit: returns a hash of the node's data. Equal replicas must have \
         equal hashes, and replicas must become equal without a read.",
        "{ get: /digest, value: /hash }",
    ),
    ("write", "Stores {value} under {key}.", r#"{ put: "/kv/{key}", body: "{value}" }"#),
    (
        "cas",
        "Stores {new} under {key} if the key holds {expected}. `mismatch` means that it held another value.",
        r#"{ put: "/kv/{key}?if={expected}", body: "{new}", mismatch: 409 }"#,
    ),
    ("delete", "Removes {key}.", r#"{ delete: "/kv/{key}", missing: 404 }"#),
    (
        "append",
        "Appends {value} to the list {key}, which `read` returns.",
        r#"{ post: "/kv/{key}/append", body: "{value}" }"#,
    ),
    ("add", "Adds {value} to the set {key}.", r#"{ resp: "SADD {key} {value}" }"#),
    ("members", "Returns all elements of the set {key}, as a list.", r#"{ resp: "SMEMBERS {key}" }"#),
    (
        "increment",
        "Adds {value}, which may be negative, to the counter {key}, which `read` returns.",
        r#"{ resp: "INCRBY {key} {value}" }"#,
    ),
    ("enqueue", "Puts {value} at the end of the queue {key}.", r#"{ resp: "RPUSH {key} {value}" }"#),
    (
        "dequeue",
        "Removes and returns an element of the queue {key}, or nothing if the queue is empty.",
        r#"{ resp: "LPOP {key}" }"#,
    ),
    (
        "send",
        "Appends the message {value} to the log {key}, and returns its offset, a whole number.",
        r#"{ post: "/logs/{key}", body: "{value}", value: /offset }"#,
    ),
    (
        "poll",
        "Returns the messages of the log {key} from {offset} on, as `[[offset, value], ...]`. It may stop \
         early, and returns an empty list at the end of the log.",
        r#"{ get: "/logs/{key}?from={offset}", value: /messages }"#,
    ),
    (
        "txn",
        "Runs {steps}, such as `[[\"r\", 4, null], [\"append\", 5, 17]]`, as one transaction. It returns \
         the same steps, with the values that were read.",
        r#"{ post: /txn, body: "{steps}", value: /steps }"#,
    ),
    (
        "transfer",
        "Moves {amount} from the account {from} to the account {to} of the bank {key}, in one transaction. \
         Accounts begin at 0, and may be overdrawn.",
        r#"{ post: "/banks/{key}/transfer?from={from}&to={to}", body: "{amount}" }"#,
    ),
    (
        "balances",
        "Returns the accounts of the bank {key}, as `[[account, balance], ...]`.",
        r#"{ get: "/banks/{key}", value: /accounts }"#,
    ),
    (
        "acquire",
        "Takes the lock {key} for {owner}, and returns a fencing token, a whole number that grows. \
         `mismatch` means that the lock is taken.",
        r#"{ put: "/locks/{key}?owner={owner}", value: /token, mismatch: 409 }"#,
    ),
    (
        "release",
        "Releases the lock {key} if {owner} holds it.",
        r#"{ delete: "/locks/{key}?owner={owner}", mismatch: 409 }"#,
    ),
    (
        "fenced-write",
        "Stores {value} under {key} for the holder of {lock}. `mismatch` means that its {token} is too old.",
        r#"{ put: "/kv/{key}?lock={lock}&token={token}", body: "{value}", mismatch: 409 }"#,
    ),
    ("echo", "Returns {value} unchanged.", r#"{ resp: "ECHO {value}" }"#),
    (
        "generate",
        "Returns an id that the generator {key} has never returned before.",
        r#"{ resp: "INCR {key}" }"#,
    ),
    (
        "change",
        "Stores {value} under the watched {key}, and returns the revision of the write, a whole number that \
         grows.",
        r#"{ put: "/kv/{key}", body: "{value}", value: /revision }"#,
    ),
    (
        "erase",
        "Removes the watched {key}, and returns the revision of the removal. `missing` means that the key \
         was absent.",
        r#"{ delete: "/kv/{key}", value: /revision, missing: 404 }"#,
    ),
    (
        "watch",
        "Streams the changes of {key} from {revision} on. It is a single HTTP request, whose response has \
         one JSON document per line.",
        r#"{ get: "/watch/{key}?from={revision}", revision: /revision, value: /value }"#,
    ),
    (
        "grant-lease",
        "Stores {value} under {key}, which expires after {ttl} seconds. The value is a unique number, so it \
         can be the id of the lease.",
        r#"{ resp: "SET {key} {value} EX {ttl}" }"#,
    ),
    (
        "renew-lease",
        "Lets {key}, which was granted with {value}, live for {ttl} seconds from this call. `missing` means \
         that the lease has expired.",
        r#"{ resp: "EXPIRE {key} {ttl}", missing: 0 }"#,
    ),
];

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{FUNCTION_DOCS, FUNCTIONS};

    #[test]
    fn each_function_is_described_with_its_placeholders() {
        for ((name, meaning, _), (function, arguments)) in FUNCTION_DOCS.into_iter().zip(FUNCTIONS) {
            assert_eq!(name, function);
            for argument in arguments.iter().filter(|argument| **argument != "key") {
                assert!(meaning.contains(&format!("{{{argument}}}")), "{name} does not explain {argument}");
            }
        }
    }

    #[test]
    fn the_examples_are_read_without_a_warning() {
        let calls = FUNCTION_DOCS.map(|(name, _, example)| format!("  {name}: {example}\n")).concat();
        let text = format!("name: kv\nstart: ./kv {{address}}\nclient:\n  port: 9000\n{calls}");
        let read = crate::read_store_file("kv.yaml", text.as_bytes(), Path::new("/"))
            .unwrap_or_else(|problems| panic!("{problems}"));
        assert_eq!(read.description.client.calls.len(), FUNCTIONS.len());
        assert_eq!(read.warnings.map(|warnings| warnings.to_string()), None);
    }
}

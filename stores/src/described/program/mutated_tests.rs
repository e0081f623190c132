//! No answer of a client program makes a call panic.

use super::meant;
use crate::drivers::wire_test::every_op;

#[test]
fn no_answer_of_a_client_program_panics() {
    let samples = [
        r#"{"ok": [[1, 5], [2, "padded_7_64_0_abc"]], "node": "n2"}"#,
        r#"{"ok": true, "value": "[[\"r\", 1, [4]], [\"append\", 2, 7]]"}"#,
        r#"{"mismatch": 6.0}"#,
        r#"{"unknown": "Traceback: ConnectionError: [Errno 111] refused"}"#,
    ];
    testkit::mutated::check(&samples, 4000, |bytes| {
        crate::obstacle::of_program(&crate::obstacle::excerpt(&String::from_utf8_lossy(bytes)));
        let Ok(answer) = serde_json::from_slice(bytes) else { return };
        every_op().iter().for_each(|op| drop(meant(&answer, op)));
    });
}

//! Answers in pages and over TLS, and the events of a log under their own names.

use crate::support::twin::{Twin, twin};

/// No line fits the pattern of `leader`.
const KEYS: &str = r#"  members: { post: "/page/{key}", body: "{page}", value: /elements, page: { first: 0, next: /resume, more: /rest } }
logs:
  files: store.log
  events: { install: took snapshot, got-vote: 'voted for (?<from>\w+) in term (?<term>\d+)', leader: 'won term (?<term>\d+)' }"#;

fn paged() -> Twin {
    twin("set, keys: 1").by_name().functions(&["add"]).store(KEYS)
}

#[test]
fn tls_may_end_without_close_notify_but_a_short_body_does_not_count() {
    let store = paged()
        .environment("CERTIFICATE: '{cert-and-key}'")
        .replace("port: 8000", "port: 8000\n  tls: true")
        .habits("no-length");
    store.clone().steps(&["wait: write"]).run().exits(0);
    let done = store.bugs("overstates-length").tried().exits(1);
    done.prints("-> failed, nothing changed (end of file before message length reached)");
}

#[test]
fn try_names_a_more_that_is_no_boolean() {
    paged().replace("more: /rest", "more: /elements").tried().exits(1).prints("`more: /elements`");
}

#[test]
fn try_notices_pages_that_are_not_followed_and_promises_only_checks_that_it_saw() {
    let store = paged().replace("next: /resume, more: /rest", "next: /after");
    let done = store.tried().exits(1).prints("all elements of a large set");
    done.prints("can decide vote-once\n").prints("these need: election-safety, term-monotonic");
}

#[test]
fn a_condition_knows_the_events_of_the_log_by_their_names() {
    let step =
        "wait: 'event(n1, install) and event(any, got-vote, from = n1, term = 2) and not event(n1, leader)'";
    paged().habits("snapshots").steps(&[step]).run().exits(0);
}

//! The pairs of the limitations of a layer. A store that stays just short of one is judged like any other.

use super::Pair;
use crate::support::twin::{twin, writes};

pub(super) fn nearly_filled() -> Pair {
    let spilling = |mebibytes: u32| {
        twin("register, keys: 1, mix: { read: 1, write: 1 }")
            .store("layer-size: 16MiB")
            .before_start(&format!("head -c {mebibytes}M /dev/zero >/tmp/raftcheck-spill"))
            .steps(&[&writes(10)])
    };
    Pair::new(spilling(15), spilling(15).bugs("first-write-wins"), "linearizable: VIOLATED")
        .and(spilling(17), "has filled its layer")
}

/// The load and the node each have their own `/tmp/raftcheck-state`, and the invariant reads the node's.
pub(super) fn equal_paths() -> Pair {
    let load =
        "sh -c 'echo bad >/tmp/raftcheck-state; exec /usr/bin/python3 -B -S {folder}/load.py {address} exit'";
    let store = twin("set")
        .before_start("echo good >/tmp/raftcheck-state")
        .action("spoil: { run: \"sh -c 'echo bad >/tmp/raftcheck-state'\" }")
        .store(&format!(
            "load: {load}\ninvariants: {{ sound: {{ run: cat /tmp/raftcheck-state, equals: good }} }}"
        ));
    Pair::new(
        store.clone().steps(&[&writes(10)]),
        store.steps(&["spoil: n1", &writes(10)]),
        "the invariant `sound` does not hold",
    )
}

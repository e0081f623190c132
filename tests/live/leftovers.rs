//! What a run leaves on the disk.

use std::os::unix::fs::MetadataExt;

use crate::support::twin::twin;
use crate::support::{check, finish};

#[test]
fn only_a_run_that_fails_or_is_asked_to_keeps_its_data_and_none_keeps_zeros() {
    let store =
        twin("register, mix: { read: 1, write: 1 }").before_start("head -c 8M /dev/zero >{data}/segment");
    for (bugs, option, code, is_kept) in [
        ("none", None, 0, false),
        ("none", Some("--keep-data"), 0, true),
        ("first-write-wins", None, 1, true),
    ] {
        let store = store.clone().bugs(bugs);
        let place = store.place();
        finish(store.command(&place).args(option)).exits(code);
        let run = place.only_run();
        let segment = run.join("nodes/n1/data/segment").metadata().ok();
        let sizes = segment.map(|segment| (segment.len(), segment.blocks()));
        assert_eq!(sizes, is_kept.then_some((8 << 20, 0)), "{bugs} {option:?}");
        check(&run).exits(code);
    }
}

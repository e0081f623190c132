//! Reads of the disk that fail while a node starts. The node may refuse to start, but it must not start without its data.

use crate::findings::project::{CORRECT, Project, scenario};
use crate::support::lacks_fuse;

#[test]
fn a_node_may_exit_on_a_failing_read_but_not_start_empty() {
    if lacks_fuse("failing reads") {
        return;
    }
    // A fault restarts the node, because a step that expects a refusal would excuse the exit by itself.
    let steps = scenario(&[
        "put: { key: k, value: 1, expect: ok }",
        "{ fault: { disk-error: { target: n1, on: read, errors: 1, limit: none } }, label: unreadable }",
        "{ fault: { kill: { target: n1, limit: none } }, label: killed }",
        "heal: killed",
        "wait: events(n1, exit) = 2 or ready(n1)",
    ]);
    let project = Project::new(CORRECT, &steps);
    project.typed("run s.yaml").exits(0).prints("Input/output error");
    project.typed("run s.yaml --set bugs=starts-empty").exits(1).prints("violated: linearizable");
}

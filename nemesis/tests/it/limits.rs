//! Faults that limit what a process may use, and nodes that exit because of a fault after it is over.

use cluster::control::ProcessState;
use nemesis::baseline::{Difference, verify_baseline};
use nemesis::claims::FaultId;
use nemesis::target::{Effect, Target};
use stores::system::NodeId;

use crate::faults::{ONE, install, nemesis, proof, seen};

#[tokio::test(start_paused = true)]
async fn limits_go_up_and_down_and_a_node_that_ended_of_them_is_started() {
    let (model, nemesis) = nemesis(3);
    let injection = install("starve: { target: n2, share: 20%, period: 50ms }", &model, &nemesis).await;
    assert_eq!(proof(injection), "n2 runs by turns");
    assert_eq!(nemesis.active()[0].target.describe(), "n2 running 10ms of every 50ms");
    let differences = verify_baseline(model.as_ref());
    assert!(matches!(differences[..], [Difference::Limits(NodeId(2), _)]), "{differences:?}");
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert!(seen(&ended).starts_with("n2 stood still 1 time,"), "{ended:?}");
    assert!(verify_baseline(model.as_ref()).is_empty());

    let injection = install("descriptors: { target: n3 }", &model, &nemesis).await;
    assert_eq!(proof(injection), "n3 has 9 descriptors open and can open 0");
    model.state().processes.insert(NodeId(3), ProcessState::Down);
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert_eq!((seen(&ended), ended.undone.done.as_str()), ("n3 exited", "n3 started"));
    assert!(verify_baseline(model.as_ref()).is_empty());

    install("descriptors: { target: n3, spare: 7 }", &model, &nemesis).await;
    let ended = nemesis.undo(ONE).await.expect("undone");
    let why = "n3 could have opened 7 descriptors more at the end".to_owned();
    assert_eq!(ended.effect, Effect::None(why));
}

#[tokio::test(start_paused = true)]
async fn a_node_that_may_get_no_memory_is_started_again_if_it_ended_of_that() {
    let (model, nemesis) = nemesis(3);
    let injection = install("memory: { target: n3, headroom-kib: 64 }", &model, &nemesis).await;
    assert_eq!(proof(injection), "n3 has 5120 KiB of writable memory and can get 64 KiB");
    assert_eq!(nemesis.active()[0].target.describe(), "n3 with 64 KiB more of memory");
    model.state().processes.insert(NodeId(3), ProcessState::Down);
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert_eq!((seen(&ended), ended.undone.done.as_str()), ("n3 exited", "n3 started"));
    assert!(verify_baseline(model.as_ref()).is_empty());

    install("memory: { target: n3, headroom-kib: 64 }", &model, &nemesis).await;
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert!(matches!(&ended.effect, Effect::None(why) if why.contains("got 64 KiB more")), "{ended:?}");
    install("memory: { target: n3, headroom-kib: 64 }", &model, &nemesis).await;
    model.state().limits.get_mut(&NodeId(3)).expect("limited").memory_left = Some(0);
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert_eq!(seen(&ended), "n3 could get no more memory at the end, with 5120 KiB");
    install("memory: { target: n3 }", &model, &nemesis).await;
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert!(matches!(&ended.effect, Effect::None(why) if why.contains("kept running")), "{ended:?}");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_its_limit_ends_at_once_is_started_again() {
    let (model, nemesis) = nemesis(3);
    model.state().greedy.insert(NodeId(3));
    assert_eq!(proof(install("memory: { target: n3 }", &model, &nemesis).await), "n3 exited at once");
    let ended = nemesis.undo(ONE).await.expect("undone");
    assert_eq!((seen(&ended), ended.undone.done.as_str()), ("n3 exited", "n3 started"));
}

#[tokio::test(start_paused = true)]
async fn a_node_that_ends_of_a_fault_after_its_end_comes_back_at_once_or_with_healing() {
    let (model, nemesis) = nemesis(3);
    let down = || model.state().processes.extend([(NodeId(3), ProcessState::Down)]);
    for entry in ["memory: { target: n3 }", "disk-error: { target: n3 }"] {
        install(entry, &model, &nemesis).await;
        down();
        assert_eq!(nemesis.bring_back(NodeId(3)).await, Ok(false), "{entry} still holds it");
        nemesis.undo(ONE).await.expect("undone");
        assert_eq!(nemesis.bring_back(NodeId(3)).await, Ok(false), "it runs");
        down();
        assert_eq!((nemesis.bring_back(NodeId(3)).await, model.out()), (Ok(true), 0));
        down();
        assert!(nemesis.heal().await.differences.is_empty(), "{entry}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_another_fault_holds_when_it_ends_late_comes_back_behind_that() {
    let (model, nemesis) = nemesis(3);
    install("memory: { target: n3 }", &model, &nemesis).await;
    nemesis.undo(ONE).await.expect("undone");
    install("pause: { target: n3 }", &model, &nemesis).await;
    model.state().processes.insert(NodeId(3), ProcessState::Down);
    assert_eq!(nemesis.bring_back(NodeId(3)).await, Ok(false), "it is held");
    // By itself a pause starts nobody.
    nemesis.undo(ONE).await.expect("undone");
    assert_eq!(model.out(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_abandoned_stays_down() {
    let (model, nemesis) = nemesis(3);
    let down = || Target::Down(vec![NodeId(3)]);
    // Two entries of the same node: one that ended before, and may count as late, and one that is active.
    nemesis.begin(ONE, "kill", down()).expect("nothing else is active");
    nemesis.undo(ONE).await.expect("undone");
    nemesis.begin(FaultId(2), "kill", down()).expect("nothing else is active");
    model.state().processes.insert(NodeId(3), ProcessState::Down);
    nemesis.abandon(NodeId(3));
    let healed = nemesis.heal().await;
    assert!(healed.broken.is_empty() && nemesis.active().is_empty());
    assert_eq!(model.state().processes[&NodeId(3)], ProcessState::Down);
}

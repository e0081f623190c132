//! The process faults of nodes that a step has named, alone and on top of other faults.

use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use nemesis::claims::FaultId;
use nemesis::fault::{Injection, TargetChoice};
use nemesis::nemesis::Nemesis;
use nemesis::node_fault::{NodeFault, NodeFaultKind};
use stores::system::NodeId;

use crate::faults::{ONE, choose, install, nemesis, proof, seen};

const N2: NodeId = NodeId(2);
const TWO: FaultId = FaultId(2);

async fn inject(nemesis: &Nemesis, id: FaultId, kind: NodeFaultKind) -> Injection {
    let fault = NodeFault { node: N2, kind };
    nemesis.begin_overlapping(id, kind.name(), fault.target()).expect("the number is free");
    nemesis.inject(id, &fault).await.expect("it has begun")
}

#[tokio::test(start_paused = true)]
async fn a_node_that_was_started_and_is_down_again_is_not_started_twice() {
    let (model, nemesis) = nemesis(3);
    proof(inject(&nemesis, ONE, NodeFaultKind::Kill).await);
    nemesis.hand_back(ONE).await.expect("it is active");
    assert_eq!(model.process(N2), ProcessState::Down);
    assert!(nemesis.heal().await.ended.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_kill_takes_the_place_of_a_pause_without_resuming_the_node() {
    let (model, nemesis) = nemesis(3);
    proof(inject(&nemesis, ONE, NodeFaultKind::Pause).await);
    assert_eq!(proof(inject(&nemesis, TWO, NodeFaultKind::Kill).await), "n2 killed and reaped");
    assert!(nemesis.supersede(ONE));
    assert!(!nemesis.supersede(ONE));
    assert_eq!(model.process(N2), ProcessState::Down);
    let healed = nemesis.heal().await;
    assert_eq!(Vec::from_iter(healed.ended.iter().map(|(id, _)| *id)), [TWO]);
    assert_eq!(healed.differences, []);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_down_can_lose_its_power_but_cannot_be_paused() {
    let (model, nemesis) = nemesis(3);
    proof(inject(&nemesis, ONE, NodeFaultKind::Kill).await);
    let pause = inject(&nemesis, TWO, NodeFaultKind::Pause).await;
    assert_eq!(pause, Injection::Skipped("n2 is down".to_owned()));
    proof(inject(&nemesis, FaultId(3), NodeFaultKind::PowerFailure).await);
    assert_eq!(model.state().disk_edits.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_stop_that_the_node_ignores_is_indeterminate() {
    let (model, nemesis) = nemesis(3);
    model.state().stubborn.insert(N2);
    let injection = inject(&nemesis, ONE, NodeFaultKind::Stop { timeout: Duration::from_secs(5) }).await;
    assert_eq!(injection, Injection::Indeterminate("n2 did not exit within 5s".to_owned()));
    assert_eq!(nemesis.undo(ONE).await.expect("it is active").undone.done, "n2 has not exited yet");
}

#[tokio::test(start_paused = true)]
async fn healing_restarts_a_killed_node_only_after_the_fault_that_held_it() {
    let (model, nemesis) = nemesis(3);
    proof(install("pause: { target: n2 }", &model, &nemesis).await);
    proof(inject(&nemesis, TWO, NodeFaultKind::Kill).await);
    let healed = nemesis.heal().await;
    let [(TWO, kill), (ONE, pause)] = &healed.ended[..] else { panic!("{healed:?}") };
    assert_eq!((seen(kill), seen(pause)), ("in force until the healing", "n2 still down at the end"));
    assert_eq!(healed.differences, []);
}

#[tokio::test(start_paused = true)]
async fn a_node_under_two_faults_counts_once_for_the_limit() {
    let (model, nemesis) = nemesis(5);
    proof(install("pause: { target: n2 }", &model, &nemesis).await);
    proof(inject(&nemesis, TWO, NodeFaultKind::Kill).await);
    let second = choose("kill: { target: n4, limit: minority }", &model, nemesis.claims(), 1);
    assert!(matches!(second, TargetChoice::Target(_)), "{second:?}");
}

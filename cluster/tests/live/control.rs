//! `ClusterControl` on real nodes of the bundled store, and their reactions.
//!
//! Elections happen by order, and the nodes' timeouts are long. So a node that stands still changes no outcome.
//! `RAFTCHECK_PROGRAM` may name another executable with the subcommands `node` and `node-edit`.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::cluster::{Answered, Cluster, ClusterOptions, Medium};
use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use cluster::start::{StartAs, StartOutcome, Twin, TwinData};
use stores::client::RequestNumber;
use stores::edit::{DataEdit, FileEdit, SeedEntry};
use stores::messages::{MessageAction, MessageFilter, MessageKind, MessageOrder, MessagePick, MessageRule};
use stores::order::{Belief, Elections, Failpoint, FailpointAction, Fsync, MemberChange, MemberRole, Order};
use stores::raftkv::RaftKv;
use stores::system::{Direct, NodeId, ReadMode, Role, View, WriteMode};
use stores::view::{EntryKind, LogEntry, Vote};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use crate::common::{Exits, POLL_INTERVAL, TIMEOUT, block_on, scripts, start};
use crate::runner::{Scene, bundled_node};

pub(crate) const SCENES: &[Scene] = &[
    Scene::inside("orders_are_carried_out_and_seen", orders),
    Scene::inside("a_node_stays_and_crashes_where_it_was_told_to", failpoints),
    Scene::inside("a_spare_node_joins_and_counts", spare_nodes),
    Scene::inside("a_start_of_its_own_is_kept_or_refused", starts),
    Scene::inside("two_processes_take_themselves_for_one_node", twins),
    Scene::inside("what_a_stopped_node_has_stored_is_changed", edits),
    Scene::inside("messages_wait_at_the_gate_and_outlive_their_sender", messages),
    Scene::inside("a_client_of_one_node_goes_nowhere_else", direct_clients),
    Scene::inside("an_armed_timer_starts_an_election", armed_timer),
    Scene::inside("raftkv_serves_every_operation_at_every_node", raftkv_operations),
];

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);
const N4: NodeId = NodeId(4);

const RULES: [(&str, &str); 6] = [
    ("election_timer", "manual"),
    ("election_timeout", "60s..120s"),
    ("read_timeout", "60s"),
    ("pre_vote", "off"),
    ("check_quorum", "off"),
    ("leader_stickiness", "off"),
];

/// A cluster of three that elects nobody by itself, with a spare host. `None` if there is no program for it.
async fn manual(directory: &Path, rules: &[(&str, &str)]) -> Option<(Arc<Cluster>, Exits)> {
    let program = bundled_node()?;
    let rules = BTreeMap::from_iter(RULES.iter().chain(rules).copied()).into_iter();
    let rules = rules.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let system = Arc::new(RaftKv::new(program, rules));
    let options = ClusterOptions { system, spares: 1, medium: Medium::Memory, ..scripts("", 3, directory) };
    Some(start(options).await)
}

/// Looks at a node until what it says fits, and returns that.
async fn until(cluster: &Cluster, node: NodeId, what: &str, fits: impl Fn(&View) -> bool) -> View {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        // After a second, a slow node would answer like a held one, without its state.
        let view = cluster.observe(node, Duration::from_millis(900)).await;
        if let Some(view) = view.as_ref().filter(|view| fits(view)) {
            return view.clone();
        }
        assert!(Instant::now() < deadline, "{node} never: {what}; it says {view:#?}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn send_order(cluster: &Cluster, node: NodeId, order: Order) -> String {
    let words = order.to_string();
    cluster.order(node, order).await.unwrap_or_else(|error| panic!("{node}, told to {words}: {error}"))
}

pub(crate) async fn until_it_leads(cluster: &Cluster, node: NodeId) {
    until(cluster, node, "leads", |view| view.role == Some(Role::Leader)).await;
}

async fn elect(cluster: &Cluster, node: NodeId) -> View {
    send_order(cluster, node, Order::Campaign).await;
    settle(cluster, node).await
}

/// Waits until a node leads, and all running members have synced, acknowledged and applied its log. Returns the leader's view.
async fn settle(cluster: &Cluster, leader: NodeId) -> View {
    let runs = |node: &NodeId| cluster.process(*node) == ProcessState::Running;
    let view = until(cluster, leader, "leads, and its followers match", |view| {
        let mut followers = view.progress.iter().flatten().filter(|follower| runs(&follower.node));
        view.role == Some(Role::Leader)
            && followers.all(|follower| Some(follower.match_index) == view.last_log_index)
    })
    .await;
    let followers = view.progress.iter().flatten().map(|follower| follower.node);
    for node in followers.filter(runs).chain([leader]) {
        until(cluster, node, "has caught up", |own| {
            own.last_applied.min(own.durable_index) == view.last_log_index
        })
        .await;
    }
    view
}

fn write(key: &str, value: i64) -> Op {
    Op::Write { key: Key::new(key), value: Value::Int(value) }
}

fn read(key: &str) -> Op {
    Op::Read { key: Key::new(key) }
}

async fn call(cluster: &Cluster, node: NodeId, op: &Op, read_mode: ReadMode) -> Outcome {
    let direct = Direct { op_timeout: TIMEOUT, read_mode, write_mode: WriteMode::Plain };
    cluster.connect_to(node, direct).unwrap().call(ProcessId(1), op).await.outcome
}

fn orders(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[]).await else { return };
        let idle = until(&cluster, N1, "answers", |view| view.role.is_some()).await;
        assert_eq!((idle.role, idle.voted_for), (Some(Role::Follower), Some(Vote::Nobody)));
        let leader = elect(&cluster, N1).await;
        let term = leader.term.unwrap();
        assert_eq!(leader.voted_for, Some(Vote::For(N1)));
        assert_eq!(leader.log, Some(vec![LogEntry { index: 1, term, kind: EntryKind::Noop }]));
        let config = leader.config.clone().unwrap();
        assert_eq!((config.voters, config.index, config.committed), (vec![N1, N2, N3], 0, true));
        until(&cluster, N2, "voted for n1", |view| view.voted_for == Some(Vote::For(N1))).await;
        until(&cluster, N1, "both followers match", |view| {
            view.progress
                .as_ref()
                .is_some_and(|all| all.len() == 2 && all.iter().all(|progress| progress.match_index == 1))
        })
        .await;

        send_order(&cluster, N1, Order::Snapshot).await;
        until(&cluster, N1, "a snapshot", |view| view.snapshot_index == Some(1)).await;
        let belief = Belief::MatchIndex(1);
        send_order(&cluster, N1, Order::Poke { of: N2, belief }).await;
        let refused = cluster.order(N2, Order::Poke { of: N1, belief }).await;
        assert!(matches!(refused, Err(ControlError::Refused(_))), "{refused:?}");

        send_order(&cluster, N1, Order::Transfer { to: Some(N3) }).await;
        let next = until(&cluster, N3, "leads", |view| view.role == Some(Role::Leader)).await;
        assert!(next.term.unwrap() > term);
    });
}

fn armed_timer(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[("election_timeout", "150ms..1s")]).await else {
            return;
        };
        send_order(&cluster, N2, Order::Elections(Elections::Armed)).await;
        until_it_leads(&cluster, N2).await;
    });
}

fn failpoints(directory: &Path) {
    block_on(async {
        let Some((cluster, mut exits)) = manual(directory, &[]).await else { return };
        elect(&cluster, N1).await;

        send_order(&cluster, N2, Order::Fsync(Fsync::Hold)).await;
        assert_eq!(call(&cluster, N1, &write("x", 1), ReadMode::ByRules).await, Outcome::Ok(Reply::Done));
        let held = until(&cluster, N2, "its syncs are held", |view| {
            view.is_held_at("before_fsync") == Some(true) && view.last_log_index == Some(2)
        })
        .await;
        assert!(held.role.is_some() && held.durable_index < held.last_log_index, "{held:#?}");
        send_order(&cluster, N2, Order::Fsync(Fsync::Release)).await;
        until(&cluster, N2, "everything is durable", |view| view.durable_index == Some(2)).await;

        let point = "after_commit_before_apply";
        let hold = Failpoint { key: Some("y".into()), ..Failpoint::new(point, FailpointAction::Hold) };
        send_order(&cluster, N1, Order::Failpoint(hold)).await;
        let release = async {
            let view = until(&cluster, N1, "its core is held", |view| {
                view.is_held_at(point) == Some(true) && view.role.is_none()
            })
            .await;
            assert_eq!(view.held.unwrap()[0].key.as_deref(), Some("y"));
            send_order(&cluster, N1, Order::ReleaseFailpoint { point: Some(point.into()) }).await;
        };
        let held_write = write("y", 1);
        let (outcome, ()) = tokio::join!(call(&cluster, N1, &held_write, ReadMode::ByRules), release);
        assert_eq!(outcome, Outcome::Ok(Reply::Done));
        until(&cluster, N1, "it goes on", |view| view.last_applied == Some(3)).await;

        let nowhere = Order::Failpoint(Failpoint::new("nowhere", FailpointAction::Crash));
        let refused = cluster.order(N1, nowhere).await;
        assert!(
            matches!(&refused, Err(ControlError::Refused(why)) if why.contains("nowhere")),
            "{refused:?}"
        );
        send_order(&cluster, N1, Order::Failpoint(Failpoint::new("mid_apply", FailpointAction::Crash))).await;
        let lost = call(&cluster, N1, &write("z", 1), ReadMode::ByRules).await;
        assert!(matches!(lost, Outcome::Unknown(_)), "{lost:?}");
        let exited = exits.recv().await.unwrap();
        let expected = (N1, Some(NodeSignal::Kill), Answered::Once);
        assert_eq!((exited.node, exited.asked, exited.answered), expected, "it was told to");
    });
}

fn spare_nodes(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[("membership", "single")]).await else { return };
        assert_eq!((cluster.nodes(), cluster.spares()), (vec![N1, N2, N3], vec![N4]));
        assert_eq!(cluster.process(N4), ProcessState::Down);
        elect(&cluster, N1).await;
        let started = cluster.start_as(N4, StartAs::default(), TIMEOUT).await.unwrap();
        assert_eq!(started, StartOutcome::Answers);
        send_order(&cluster, N1, Order::Members(MemberChange::Add { node: N4, part: MemberRole::Learner }))
            .await;
        until(&cluster, N4, "has the log", |view| {
            view.config.as_ref().is_some_and(|config| config.learners == [N4]) && view.last_applied > Some(1)
        })
        .await;
        settle(&cluster, N1).await;
        send_order(&cluster, N1, Order::Members(MemberChange::Promote { node: N4 })).await;
        send_order(&cluster, N1, Order::Members(MemberChange::Remove { node: N3 })).await;
        let config = until(&cluster, N4, "counts", |view| {
            view.config.as_ref().is_some_and(|config| config.committed && config.voters == [N1, N2, N4])
        })
        .await;
        assert_eq!(config.config.unwrap().learners, []);
        assert_eq!(call(&cluster, N1, &write("x", 4), ReadMode::ByRules).await, Outcome::Ok(Reply::Done));
        let written = until(&cluster, N1, "answers", |view| view.role.is_some()).await.last_log_index;
        until(&cluster, N4, "has applied the write", |view| view.last_applied == written).await;
        let local = call(&cluster, N4, &read("x"), ReadMode::Local).await;
        assert_eq!(local, Outcome::Ok(Reply::Value(Value::Int(4))));
    });
}

fn starts(directory: &Path) {
    block_on(async {
        let Some((cluster, mut exits)) = manual(directory, &[]).await else { return };
        let rules = |name: &str, value: &str| StartAs {
            rules: Some(vec![(name.to_owned(), value.to_owned())]),
            ..StartAs::default()
        };
        elect(&cluster, N1).await;
        cluster.signal(N2, NodeSignal::Kill).await.unwrap();
        exits.recv().await.unwrap();
        let refused = cluster.start_as(N2, rules("read_mod", "log"), TIMEOUT).await.unwrap();
        let StartOutcome::Refused { code: Some(70), said, .. } = &refused else { panic!("{refused:?}") };
        assert!(said.contains("did you mean `read_mode`"), "{said}");
        let exited = exits.recv().await.unwrap();
        assert_eq!((exited.node, exited.asked, exited.answered), (N2, None, Answered::Never));

        // It elects by its own timer now, also after the next start.
        let random = rules("election_timer", "random:150-600");
        assert_eq!(cluster.start_as(N2, random, TIMEOUT).await, Ok(StartOutcome::Answers));
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        settle(&cluster, N2).await;
        for node in [N2, N3] {
            cluster.signal(node, NodeSignal::Kill).await.unwrap();
        }
        for _ in [N1, N2, N3] {
            exits.recv().await.unwrap();
        }
        let crash = StartAs {
            failpoints: vec![Failpoint::new("hard_state_mid_write", FailpointAction::Crash)],
            ..StartAs::default()
        };
        cluster.start_as(N3, crash, TIMEOUT).await.unwrap();
        ClusterControl::start(&*cluster, N2).await.unwrap();
        let exited = exits.recv().await.unwrap();
        assert_eq!((exited.node, exited.asked), (N3, Some(NodeSignal::Kill)), "a vote of the next term");

        cluster.signal(N2, NodeSignal::Kill).await.unwrap();
        cluster.edit_data(N3, DataEdit::Wipe).await.unwrap();
        let empty = cluster.start_as(N3, StartAs::default(), TIMEOUT).await.unwrap();
        assert!(
            matches!(&empty, StartOutcome::Refused { said, .. } if said.contains("holds no data")),
            "{empty:?}"
        );
        let announced = StartAs { bootstrap: stores::system::Bootstrap::Announced, ..StartAs::default() };
        assert_eq!(cluster.start_as(N3, announced, TIMEOUT).await, Ok(StartOutcome::Answers));
    });
}

fn twins(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[]).await else { return };
        let twin = |data| StartAs { twin: Some(Twin { of: N3, data }), ..StartAs::default() };
        let shared = cluster.start_as(N4, twin(TwinData::Shared), TIMEOUT).await.unwrap();
        assert!(
            matches!(&shared, StartOutcome::Refused { said, .. } if said.contains("running")),
            "{shared:?}"
        );
        let refused = cluster.start_as(N2, twin(TwinData::Own), TIMEOUT).await;
        assert!(matches!(refused, Err(ControlError::WrongState(_))), "{refused:?}");

        cluster.signal(N3, NodeSignal::Kill).await.unwrap();
        let copy = || "copy".to_owned();
        cluster.edit_data(N3, DataEdit::Save { name: copy() }).await.unwrap();
        cluster.edit_data(N4, DataEdit::Restore { name: copy(), of: Some(N3) }).await.unwrap();
        ClusterControl::start(&*cluster, N3).await.unwrap();
        assert_eq!(cluster.start_as(N4, twin(TwinData::Own), TIMEOUT).await, Ok(StartOutcome::Answers));
        let spec = cluster.spec(N4).unwrap();
        assert_eq!(spec.id, N3);
        assert_eq!([cluster.process(N3), cluster.process(N4)], [ProcessState::Running; 2]);
    });
}

fn edits(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[]).await else { return };
        elect(&cluster, N1).await;
        assert_eq!(call(&cluster, N1, &write("x", 1), ReadMode::ByRules).await, Outcome::Ok(Reply::Done));
        let running = cluster.edit_data(N3, DataEdit::Wipe).await;
        assert!(matches!(running, Err(ControlError::WrongState(_))), "{running:?}");
        // Two nodes are enough for the write. The third one is to have something on its disk, too.
        settle(&cluster, N1).await;
        for node in [N2, N3] {
            cluster.signal(node, NodeSignal::Kill).await.unwrap();
        }
        let term = until(&cluster, N1, "answers", |view| view.role.is_some()).await.term.unwrap();
        let proof = cluster.edit(N3, FileEdit::LoseTerm).await.unwrap();
        assert!(proof.contains(&format!("forgot term {term}")), "{proof}");
        let put = Some(("x".to_owned(), "9".to_owned()));
        let entries = vec![SeedEntry { term: 1, put: None }, SeedEntry { term: 4, put }];
        cluster.edit(N3, FileEdit::SeedLog { entries }).await.unwrap();
        let vote = Some(Vote::For(N2));
        cluster.edit(N3, FileEdit::EditHardState { term: Some(6), vote }).await.unwrap();
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        ClusterControl::start(&*cluster, N3).await.unwrap();
        let seeded = until(&cluster, N3, "runs", |view| view.term.is_some()).await;
        assert_eq!((seeded.term, seeded.voted_for), (Some(6), vote));
        let terms: Vec<u64> = seeded.log.unwrap().iter().map(|entry| entry.term).collect();
        assert_eq!((terms, seeded.last_log_term), (vec![1, 4], Some(4)));

        // A wrong bit in the middle of a log is noticed.
        let corrupt = cluster.edit(N1, FileEdit::CorruptRecord { index: 1 }).await.unwrap();
        assert!(corrupt.contains("entry 1"), "{corrupt}");
        let refused = cluster.start_as(N1, StartAs::default(), TIMEOUT).await.unwrap();
        assert!(matches!(refused, StartOutcome::Refused { .. }), "{refused:?}");

        let nothing = cluster.edit(N2, FileEdit::CorruptRecord { index: 99 }).await;
        assert!(matches!(nothing, Err(ControlError::Failed(_))), "{nothing:?}");
        cluster.signal(N3, NodeSignal::Kill).await.unwrap();
        cluster.edit_data(N2, DataEdit::Swap { with: N3 }).await.unwrap();
        let swapped = cluster.start_as(N2, StartAs::default(), TIMEOUT).await.unwrap();
        let expected = "n3";
        assert!(
            matches!(&swapped, StartOutcome::Refused { said, .. } if said.contains(expected)),
            "it is told whose directory that is: {swapped:?}"
        );
    });
}

fn messages(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[]).await else { return };
        let gate = |order| Order::Messages(order);
        let filter = |kinds: &[MessageKind], from| MessageFilter {
            kinds: kinds.to_vec(),
            from: Some(from),
            ..MessageFilter::default()
        };
        let pick = |filter: &MessageFilter, count| MessagePick { filter: filter.clone(), count };

        // The votes for n1 wait: it has a majority only when one of them is let through.
        for voter in [N2, N3] {
            let hold = MessageRule::new(MessageAction::Hold, filter(&[MessageKind::VoteReply], voter));
            send_order(&cluster, N1, gate(MessageOrder::Arm(hold))).await;
        }
        send_order(&cluster, N1, Order::Campaign).await;
        let held = |view: &View| view.messages.as_ref().map_or(0, |messages| messages.held.len());
        let candidate = until(&cluster, N1, "both votes are held", |view| held(view) == 2).await;
        assert_eq!(candidate.role, Some(Role::Candidate));
        let from_n3 = filter(&[MessageKind::VoteReply], N3);
        send_order(&cluster, N1, gate(MessageOrder::Release(pick(&from_n3, Some(1))))).await;
        let leader = until(&cluster, N1, "leads", |view| view.role == Some(Role::Leader)).await;
        assert_eq!(held(&leader), 1, "the other vote still waits");
        let again = send_order(&cluster, N1, gate(MessageOrder::Release(pick(&from_n3, None)))).await;
        assert!(again.contains("messages 0"), "it ends the rule, though nothing waits any more: {again}");
        send_order(&cluster, N1, gate(MessageOrder::Clear)).await;
        settle(&cluster, N1).await;

        // Entries for n3 outlive their leader, and are then those of a leader of the past.
        let appends = filter(&[MessageKind::AppendEntries], N1);
        let hold = MessageRule { count: Some(1), ..MessageRule::new(MessageAction::Hold, appends.clone()) };
        send_order(&cluster, N3, gate(MessageOrder::Arm(hold))).await;
        assert_eq!(call(&cluster, N1, &write("x", 1), ReadMode::ByRules).await, Outcome::Ok(Reply::Done));
        until(&cluster, N3, "an append is held", |view| held(view) == 1).await;
        until(&cluster, N2, "has the write", |view| view.last_log_index == Some(2)).await;
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        elect(&cluster, N2).await;
        let before = until(&cluster, N3, "follows n2", |view| {
            view.leader == Some(N2) && view.last_log_index == view.commit_index
        })
        .await;
        send_order(&cluster, N3, gate(MessageOrder::Release(pick(&appends, None)))).await;
        let after = until(&cluster, N3, "nothing is held", |view| held(view) == 0).await;
        assert_eq!((after.term, after.leader), (before.term, before.leader), "an old term moves nobody");
        let again = send_order(&cluster, N3, gate(MessageOrder::Replay(pick(&appends, None)))).await;
        assert!(again.contains("messages 1"), "{again}");

        // Dropped messages are counted, and the leader sends again.
        let acks = filter(&[MessageKind::AppendReply], N3);
        let drop = MessageRule { count: Some(2), ..MessageRule::new(MessageAction::Drop, acks) };
        send_order(&cluster, N2, gate(MessageOrder::Arm(drop))).await;
        for value in 2..5 {
            let written = call(&cluster, N2, &write("x", value), ReadMode::ByRules).await;
            assert_eq!(written, Outcome::Ok(Reply::Done));
        }
        let view = until(&cluster, N2, "n3 matches all the same", |view| {
            let known = view.progress.iter().flatten().find(|progress| progress.node == N3);
            known.map(|progress| progress.match_index) == view.last_log_index
        })
        .await;
        assert_eq!(view.messages.unwrap().total_dropped, 2);
    });
}

fn direct_clients(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[]).await else { return };
        elect(&cluster, N1).await;
        until(&cluster, N2, "follows n1", |view| view.leader == Some(N1)).await;
        let refused = call(&cluster, N2, &write("x", 1), ReadMode::ByRules).await;
        assert!(matches!(&refused, Outcome::Failed(why) if why.contains("names n1")), "{refused:?}");
        assert_eq!(call(&cluster, N1, &write("x", 1), ReadMode::ByRules).await, Outcome::Ok(Reply::Done));
        let local = call(&cluster, N1, &read("x"), ReadMode::Local).await;
        assert_eq!(local, Outcome::Ok(Reply::Value(Value::Int(1))));
        let elsewhere = call(&cluster, N2, &read("x"), ReadMode::ReadIndex).await;
        assert!(matches!(elsewhere, Outcome::Failed(_)), "{elsewhere:?}");

        // The same append under the same place through another client: once.
        let append = Op::Append { key: Key::new("l"), value: Value::Int(5) };
        let place = RequestNumber { session: 1 << 40, sequence: 1 };
        for _ in 0..2 {
            let direct =
                Direct { op_timeout: TIMEOUT, read_mode: ReadMode::ByRules, write_mode: WriteMode::Plain };
            let client = cluster.connect_to(N1, direct).unwrap();
            assert_eq!(client.call_as(ProcessId(7), &append, place).await.outcome, Outcome::Ok(Reply::Done));
        }
        let list = call(&cluster, N1, &read("l"), ReadMode::Log).await;
        assert_eq!(list, Outcome::Ok(Reply::Value(Value::List(vec![Value::Int(5)]))));
    });
}

fn raftkv_operations(directory: &Path) {
    block_on(async {
        let Some((cluster, _exits)) = manual(directory, &[]).await else { return };
        elect(&cluster, N2).await;
        every_operation_works(&cluster).await;
    });
}

async fn every_operation_works(cluster: &Arc<Cluster>) {
    let int = Value::Int;
    let r = Key::new("r");
    let l = Key::new("l");
    let s = Key::new("s");
    let cas = |expected, new| Op::Cas { key: Key::new("r"), expected, new };
    let value = |value| Reply::Value(value);
    let script = [
        (Op::Read { key: r.clone() }, value(Value::Nil)),
        (cas(Value::Nil, int(1)), Reply::Done),
        (cas(Value::Nil, int(9)), Reply::Mismatch(Some(int(1)))),
        (cas(int(1), int(2)), Reply::Done),
        (Op::Read { key: r.clone() }, value(int(2))),
        (Op::Write { key: r.clone(), value: int(3) }, Reply::Done),
        (cas(int(2), int(9)), Reply::Mismatch(Some(int(3)))),
        (Op::Delete { key: r.clone() }, Reply::Done),
        (Op::Read { key: r }, value(Value::Nil)),
        (Op::Append { key: l.clone(), value: int(1) }, Reply::Done),
        (Op::Append { key: l.clone(), value: int(2) }, Reply::Done),
        (Op::Read { key: l }, value(Value::List(vec![int(1), int(2)]))),
        (Op::Members { key: s.clone() }, value(Value::List(vec![]))),
        (Op::Add { key: s.clone(), value: int(5) }, Reply::Done),
        (Op::Add { key: s.clone(), value: int(6) }, Reply::Done),
        (Op::Members { key: s }, value(Value::List(vec![int(5), int(6)]))),
    ];
    for home in cluster.nodes() {
        // Every client works, whichever node it calls home; only the first finds the keys empty.
        let client = cluster.connect(home, TIMEOUT);
        let round = if home == N1 { &script[..] } else { &script[7..9] };
        for (op, reply) in round {
            let end = client.call(ProcessId(u64::from(home.0)), op).await;
            assert_eq!(end.outcome, Outcome::Ok(reply.clone()), "{op:?} at {home}");
        }
    }
}

//! Every name that the library crates of 0.1.0 made public. This file stops compiling if one of them is gone.

#![expect(unused_imports, deprecated, reason = "the imports are the test")]

use checker::check as _;
use checker::fuzz::{TARGETS as _, Target as _, edn as _, jsonl as _, porcupine as _, transactions as _};
use checker::generate::{
    BARS as _, Bar as _, EdnWriter as _, Impossible as _, Settings as _, Truth as _, Values as _,
    Violation as _, generate as _, transactions as _,
};
use checker::history::formats::{
    CasFailure as _, Clock as _, Format as _, FormatError as _, Function as _, Keys as _, Misfit as _,
    NilReads as _, ReadError as _, Reader as _, Reading as _, Recorded as _, Specification as _, detect as _,
    read as _, read_from as _, value as _,
};
use checker::history::jsonl::{
    Ending as _, FORMAT as _, ReadError as _, Reader as _, VERSION as _, Writer as _, read as _,
};
use checker::history::operations::{Malformed as _, Operation as _, Point as _, Problem as _};
use checker::history::{
    Counts as _, Event as _, EventBody as _, History as _, Key as _, MOST_EVENTS as _, Malformed as _,
    Op as _, Operation as _, Outcome as _, ProcessId as _, Recorder as _, Recording as _, Reply as _,
    Tally as _, Value as _,
};
use checker::linearizability::twin::{
    MODELS as _, Report as _, compare as _, compare_guesses as _, compare_large as _,
};
use checker::linearizability::{
    Break as _, FailedCas as _, Order as _, Witness as _, check as _, check_against as _,
    check_operations as _, check_recording as _, check_specification as _, check_with_witness as _,
    describe as _, order as _,
};
use checker::model::{
    Batch as _, Class as _, Counter as _, FencedLock as _, FifoQueue as _, GrowSet as _, Holding as _,
    List as _, Model as _, MultiRegister as _, Mutex as _, OwnerMutex as _, Register as _,
    UnorderedQueue as _,
};
use checker::params::{Kind as _, Param as _, Params as _, Setting as _};
use checker::properties::{Needs as _, PropertyKind as _, Run as _, find as _, registry as _};
use checker::trace::logs::{NodeLog as _, Place as _};
use checker::trace::{
    Boot as _, Commit as _, Config as _, ConfigState as _, Entry as _, Event as _, Node as _, ReadMode as _,
    Role as _, SnapshotState as _, Span as _, Torn as _, Trace as _, TraceBuilder as _, TraceError as _,
    What as _,
};
use checker::transactions::{
    Anomaly as _, Consistency as _, Element as _, Fate as _, Reader as _, Recorded as _, Step as _,
    Transaction as _, Transactions as _, check as _, describe as _, looks_like as _, read as _,
    read_from as _,
};
use checker::verdict::{
    Budget as _, Cause as _, Counterexample as _, Coverage as _, Evidence as _, Power as _, Verdict as _,
    counted as _, render as _,
};
use cluster::bridge::{Bridge as _, ONLY_CUTS as _, Trial as _, trial as _};
use cluster::client::{Client as _, Completion as _, Place as _};
use cluster::clock::{
    ClockFamily as _, ClockSetting as _, ClockShift as _, ClockState as _, NodeClock as _,
    SPEED_PPM_MAX as _, Strobe as _, TRUE_SPEED_PPM as _, Trial as _, reading_cost_ns as _,
};
use cluster::cluster::{
    Answered as _, Clocks as _, Cluster as _, ClusterOptions as _, FailingDisk as _, Medium as _,
    NodeExited as _, Part as _, Past as _, StartError as _,
};
use cluster::disk::watched::{Watched as _, trial as _};
use cluster::disk::{
    DiskEdit as _, DiskState as _, DiskStats as _, DiskTrouble as _, Lost as _, Metadata as _, Survival as _,
    Trial as _, Wait as _, available as _, trial as _,
};
use cluster::edit::{DataEdit as _, FileEdit as _, SeedEntry as _};
use cluster::hosts::{CLIENTS as _, CONTROL as _, Hosts as _, NODES_MAX as _, Netns as _, node_address as _};
use cluster::levers::{
    Connections as _, Endpoint as _, LeverError as _, Levers as _, Link as _, LinkRule as _, LinkStats as _,
    NodeSignal as _, ProcessState as _, Shaping as _,
};
use cluster::limits::{Duty as _, LimitState as _, Limits as _};
use cluster::messages::{
    MessageAction as _, MessageFilter as _, MessageOrder as _, MessagePick as _, MessageRule as _,
    MessageSeen as _, MessageState as _, RuleState as _,
};
use cluster::network::{Network as _, NetworkKind as _};
use cluster::order::{
    Belief as _, Elections as _, Failpoint as _, FailpointAction as _, Fsync as _, MemberChange as _,
    Order as _, OrderKind as _, Part as _,
};
use cluster::process::{NodeProcess as _, Place as _, Under as _};
use cluster::sandbox::{Ended as _, Entered as _, SandboxError as _, early_signal as _, enter as _};
use cluster::start::{StartAs as _, StartOutcome as _, Twin as _, TwinData as _};
use cluster::switch::{Port as _, Switch as _, SwitchTroubles as _};
use cluster::system::{
    Bootstrap as _, BoxFuture as _, Capabilities as _, Direct as _, Entry as _, FileEdit as _,
    NodeCommand as _, NodeId as _, NodeSpec as _, ReadMode as _, Role as _, Start as _, System as _,
    Unavailable as _, View as _, WriteMode as _,
};
use cluster::systems::etcd::Etcd as _;
use cluster::systems::raftkv::RaftKv as _;
use cluster::systems::{SystemKind as _, SystemOptions as _, registry as _};
use cluster::view::{
    EntryKind as _, HeldThread as _, LOG_TAIL_MAX as _, Lease as _, LogEntry as _, Membership as _,
    Progress as _, Role as _, View as _, Vote as _,
};
use nemesis::armed::Armed as _;
use nemesis::baseline::{Difference as _, all_links as _, verify_baseline as _};
use nemesis::claims::{Claims as _, FaultId as _, stronger as _};
use nemesis::damage::{Damage as _, Damaged as _};
use nemesis::fault::{
    Build as _, Choice as _, Fault as _, FaultKind as _, Injection as _, Installed as _, Needs as _,
    Spare as _,
};
use nemesis::faults::{POINTS as _, find as _, registry as _};
use nemesis::gated::Gated as _;
use nemesis::ledger::{Entry as _, FORMAT as _, Ledger as _, Recovered as _};
use nemesis::limited::Limited as _;
use nemesis::members::{Added as _, Removed as _};
use nemesis::nemesis::{Ended as _, Healed as _, Nemesis as _, NemesisError as _};
use nemesis::picture::{NodePicture as _, Picture as _};
use nemesis::restarts::{Reconfigured as _, Rolled as _, Way as _};
use nemesis::schedule::{
    EVERY_NS_MIN as _, FAULTS_MAX as _, Mix as _, MixEntry as _, Planned as _, WEIGHT_MAX as _, draw as _,
};
use nemesis::select::{Limit as _, Selector as _, majority as _, minority as _};
use nemesis::settings::{
    BITS as _, FOR as _, LIMIT as _, TARGET as _, count as _, duration as _, for_range as _, groups as _,
    ppm as _, ratio as _, text as _, words as _,
};
use nemesis::shape::{
    Direction as _, Plan as _, bridge as _, client_links as _, clients as _, groups as _, isolate as _,
    node_link as _, one_way as _, ring as _, split as _, without_majority as _,
};
use nemesis::stream::stream as _;
use nemesis::target::{
    Before as _, Cut as _, DiskEdited as _, DiskTroubled as _, Edited as _, Effect as _, Moved as _,
    NotUndone as _, Ordered as _, Target as _, Undone as _, before as _, effect as _, undo as _,
};
use nemesis::twins::{Store as _, Twinned as _};
use raftkv::datadir::{
    DataDir as _, DataDirError as _, FirstStart as _, Identity as _, replace_file as _, same_cluster as _,
};
use raftkv::failpoints::{
    Action as _, ArmedPlan as _, At as _, Held as _, Plan as _, Point as _, Registry as _, armed as _,
    hit as _, hit_at as _, registry as _,
};
use raftkv::fuzz::{
    TARGETS as _, Target as _, http_request as _, peer_frame as _, raft_pool as _, raft_steps as _,
    snapshot_file as _, wal_reader as _,
};
use raftkv::http::{BODY_MAX as _, CONNECTIONS_MAX as _, KEY_MAX as _};
use raftkv::kept::Journal as _;
use raftkv::machine::Machine as _;
use raftkv::node::{Args as _, Member as _, Node as _, NodeError as _, run as _};
use raftkv::offline::{
    Args as _, Edit as _, EditError as _, Flip as _, Seed as _, Term as _, Vote as _, copy as _,
    corrupt_record as _, delete_file as _, edit_hard_state as _, flip_bits as _, lose_term as _,
    lose_vote as _, restore as _, run as _, seed_log as _, torn_write as _, truncate_log as _, wipe as _,
};
use raftkv::peers::codec::{
    FRAME_MAX as _, FrameError as _, HELLO_MAX as _, Hello as _, PROTOCOL as _, decode as _,
    decode_under as _, encode as _,
};
use raftkv::peers::gate::{
    Action as _, Filter as _, Gate as _, Kind as _, Order as _, Rule as _, Seen as _, State as _, Totals as _,
};
use raftkv::peers::known::{Acquaintances as _, Incarnation as _};
use raftkv::peers::{Backlog as _, Deliver as _, Outbox as _, Patience as _, Peers as _, PeersConfig as _};
use raftkv::raft::control::{Change as _, Order as _, OrderOutcome as _, Part as _, Poke as _, Timer as _};
use raftkv::raft::io::{
    DiskSpace as _, Effects as _, Flush as _, HardState as _, Input as _, Micros as _, NodeId as _, Now as _,
    Persist as _, PersistId as _, ReadAsk as _, Refusal as _, RequestId as _,
};
use raftkv::raft::log::{
    Command as _, Entry as _, Fit as _, Log as _, Payload as _, Position as _, SliceLimit as _,
};
use raftkv::raft::message::{
    AppendEntries as _, AppendOutcome as _, AppendReply as _, Ballot as _, Heartbeat as _,
    HeartbeatReply as _, InstallOutcome as _, InstallReply as _, InstallSnapshot as _, Message as _,
    Occasion as _, ReadIndex as _, ReadIndexReply as _, Rejection as _, StateHash as _, StateHashReply as _,
    TimeoutNow as _, VoteReply as _, VoteRequest as _,
};
use raftkv::raft::quorum::{Configuration as _, majority as _};
use raftkv::raft::recovery::Standing as _;
use raftkv::raft::rules::{
    Count as _, MAX_ENTRY_BYTES_MAX as _, Millis as _, MillisRange as _, PRESETS as _, RuleDescription as _,
    RuleError as _, Switch as _, Toggle as _,
};
use raftkv::raft::snapshot::{
    Chunk as _, SendChunk as _, Sessions as _, SnapshotId as _, SnapshotMeta as _, SnapshotReport as _,
    SnapshotWork as _, Take as _, Verification as _,
};
use raftkv::raft::status::{PeerStatus as _, Status as _};
use raftkv::raft::switch::{Count as _, Millis as _, MillisRange as _, Switch as _};
use raftkv::raft::trace::{
    Boot as _, Commit as _, Config as _, ConfigState as _, Detail as _, EntryMark as _, Event as _,
    EventKind as _, Fsync as _, Handover as _, Role as _, SnapshotState as _, Vote as _,
};
use raftkv::raft::{Config as _, Raft as _};
use raftkv::sessions::{LeaderMemory as _, SESSIONS_MAX as _, SessionCall as _};
use raftkv::sim::clock::Clocks as _;
use raftkv::sim::invariants::{Finding as _, Invariant as _};
use raftkv::sim::{
    Coming as _, Demand as _, Finding as _, Invariant as _, NEEDS_MANY_SEEDS as _, Report as _, Shape as _,
    Storm as _, UNSAFE_RULES as _, hunt as _, run as _, tell as _,
};
use raftkv::snapshot::{Directory as _, SnapshotError as _};
use raftkv::store::{
    Applied as _, Cas as _, Command as _, Fenced as _, ImageError as _, Local as _, Lock as _, Poison as _,
    Proposal as _, Reply as _, Store as _, Value as _, wall_clock_ms as _,
};
use raftkv::tracefile::TraceFile as _;
use raftkv::wal::{
    Damage as _, FRAME_HEADER as _, Recovered as _, Sizes as _, TornTail as _, Wal as _, WalError as _,
    damage_entry as _, frame_of as _, read as _, rewrite as _, segment_name as _, tear_last as _,
};
use workloads::kinds::{Build as _, WorkloadKind as _, find as _, registry as _};
use workloads::{
    CLIENTS_MAX as _, Context as _, Paced as _, Step as _, Workload as _, WorkloadKind as _, find as _,
    registry as _,
};

# Nodes kill themselves at points where a crash is hard to survive. They crash between a write and its sync,
# between applying and answering, or in the middle of a record, a snapshot or a change of members.
version: 1
name: crash-points
system: { use: raftkv, nodes: 5, rules: { preset: production, snapshot: "200", log_keep: "50" } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 15s
stretch: true
faults:
  every: 400ms..800ms
  mix:
    - crash-at:
        target: leader
        point: [before_append, after_local_append, after_send_to_k, after_majority_ack_before_commit, after_commit_before_apply, mid_apply,
          after_apply_before_reply, after_reply_before_commit_broadcast]
        for: 500ms..1s
        weight: 4
    - crash-at: { target: any, point: [after_local_append, mid_apply, wal_mid_record, before_fsync], skip: 20, for: 500ms..1s, weight: 3 }
    - crash-at: { target: any, point: [hard_state_mid_write, config_append, config_commit, config_apply], for: 500ms..2s }
    - crash-at: { target: any, point: [snapshot_write, snapshot_fsync, snapshot_rename, snapshot_compact], for: 500ms..2s, weight: 2 }
    - campaign: { target: any }
    - remove-member: { target: any, for: 300ms..1s }
    # The node that has just come back lags the most.
    - partition: { shape: isolate, target: healed, for: 300ms..800ms, weight: 2 }
quiesce: 5s
checks:
  - linearizable
  - lost-commits
  - election-safety
  - vote-once
  - log-matching
  - leader-completeness
  - state-machine-safety
  - commit-monotonic
thresholds: { ops_ok: [count>=800], faults_installed: [count>=6] }
expect: safe

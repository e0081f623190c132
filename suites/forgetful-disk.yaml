# One node loses the end of its log again and again, and any node may lose its vote when it is killed. Two rules keep the cluster safe.
# A commit needs one more copy than usual. A restarted node that may have voted gives no vote in that term.
version: 1
name: forgetful-disk
system:
  use: raftkv
  nodes: 5
  rules:
    preset: production
    # A leader needs three votes. An entry needs four copies, so three remain after a loss. Those nodes refuse a candidate without it.
    quorum: "election=3,replication=4"
    vote_loss_guard: abstain_term
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 700ms..1200ms
  mix:
    # Always the same node. The cluster would not survive two such disks.
    - truncate-log: { target: n5, entries: 5, for: 200ms..600ms, weight: 2 }
    - lose-vote: { target: any, for: 100ms..400ms, weight: 2 }
    - campaign: { target: any, weight: 2 }
    - partition: { shape: isolate-leader, for: 500ms..1s, weight: 2 }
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
thresholds: { ops_ok: [count>=500], faults_installed: [count>=4] }
expect: safe

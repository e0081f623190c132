# Delays, drops, repeats or holds back chosen types of messages between the nodes. Held messages then arrive all at once.
# A network does this to any datagram. Here a fault hits only some types, such as votes, acknowledgements or entries.
version: 1
name: messages
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 500ms..900ms
  mix:
    - messages: { target: any, kinds: [append-entries], how: delay, by: 80ms, share: 50%, for: 400ms..1s, weight: 2 }
    - messages: { target: leader, kinds: [append-reply, heartbeat-reply], how: drop, share: 50%, for: 400ms..1s, weight: 2 }
    - messages: { target: leader, kinds: [append-reply, heartbeat-reply], how: delay, by: 150ms, share: 30%, for: 400ms..1s }
    - messages: { target: all, kinds: [append-entries, append-reply, pre-vote, request-vote, vote-reply], how: duplicate, for: 400ms..1s, weight: 2 }
    - messages: { target: minority, kinds: [append-entries, heartbeat], how: hold, for: 300ms..1s, weight: 2 }
    - messages: { target: all, kinds: [vote-reply, pre-vote-reply, heartbeat-reply], how: drop, share: 30%, for: 500ms..1s }
    - messages: { target: leader, direction: outgoing, kinds: [append-entries], how: drop, for: 300ms..600ms }
    - messages: { target: leader, kinds: [append-reply], how: replay, for: 400ms..1s }
    - messages: { target: minority, kinds: [append-entries, heartbeat], how: replay, for: 400ms..1s }
    # These cause elections, so that the faults of votes have messages to hit.
    - campaign: { target: follower, weight: 2 }
    - transfer-leader: { target: follower, weight: 2 }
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
thresholds: { ops_ok: [count>=800], faults_installed: [count>=8] }
expect: safe

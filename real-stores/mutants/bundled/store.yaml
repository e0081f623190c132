# The bundled node as a user would describe it: without its trace, its control port and its failpoints. Each value of `bug` but the
# first switches one rule of Raft off.
name: bundled
settings:
  program: { default: raftcheck }
  bug:
    - persist_vote=durable
    - persist_vote=memory
    - persist_term=memory
    - vote_compare=term_only
    - vote_compare=index_only
    - fsync=never
    - leader_counts_self=immediately
    - commit_only_current_term=false
    - read_index_requires_current_term_commit=false
    - read_index_confirm=none
    - append_conflict=truncate_always
    - match_from=next_index
    - term_check=false
    - consistency_check=false
    - follower_commit_cap=own_last
    - snapshot_write=in_place
  pre-vote: ["off", full]
  guards: ["off", "on"]   # CheckQuorum and leader stickiness
  backtrack: [binary, term_hint]
members: "{name}={address}"
start: >-
  {program} node --id {name} --members {members} --data-dir {data}/db --bootstrap --set snapshot=400 --set log_keep=0
  --set pre_vote={pre-vote} --set check_quorum={guards} --set leader_stickiness={guards} --set backtrack={backtrack} --set {bug}
ready:  { get: "/status?rules=false" }
leader: { get: "/status?rules=false", value: /role, has: leader }
status: { get: "/status?rules=false", term: /term, commit: /commit_index, last-index: /last_log_index }
client:
  port: 7001
  failed: [421, { status: 503, has: no_leader }, { status: 503, has: busy }]
  read:  { get: "/kv/{key}", value: /value, missing: { status: 200, has: '"value":null' } }
  write: { put: "/kv/{key}", body: "{value}" }

# etcd through its JSON gateway, as a file to copy from.
#
# It promises linearizable reads and writes. A read with `serializable: true` is answered from the node's own state, and may be old.
name: etcd-gateway
about: etcd 3.4 or later, described without Rust
install: apt-get install -y etcd-server etcd-client
version: "{program} --version"
settings:
  program: { default: etcd }
  serializable: [false, true]
  pre-vote: [true, false]
  election-ms: { default: 1000 }         # at least 500, which is five heartbeats
  strict-reconfig-check: [false, true]   # true: etcd changes its members only after 5 s without any trouble
  snapshot-count: [100, 100000]
  initial-corrupt-check: [false, true]   # true: a member that starts compares the hash of its keys with those of its peers
  corrupt-check-time: { default: 0s }    # how often the leader compares the hashes of all members; 0s is never

# Peers find one another by host name, so a node may come back with another address.
members: "{name}=http://{name}:2380"
environment:
  ETCD_NAME: "{name}"
  ETCD_DATA_DIR: "{data}/etcd"
  ETCD_LOGGER: zap
  ETCD_PRE_VOTE: "{pre-vote}"
  ETCD_ELECTION_TIMEOUT: "{election-ms}"
  ETCD_STRICT_RECONFIG_CHECK: "{strict-reconfig-check}"
  ETCD_SNAPSHOT_COUNT: "{snapshot-count}"
  ETCD_INITIAL_CLUSTER: "{members}"
  ETCD_LISTEN_PEER_URLS: http://{address}:2380
  ETCD_INITIAL_ADVERTISE_PEER_URLS: http://{name}:2380
  ETCD_LISTEN_CLIENT_URLS: http://{address}:2379
  ETCD_ADVERTISE_CLIENT_URLS: http://{address}:2379
start:
  again:
    - sh
    - -c
    # Version 3.6 has renamed the checks for corruption. They are flags, because etcd only warns of a variable that it does not know.
    - &start |
      if [ "{initial-corrupt-check}" = true ] || [ "{corrupt-check-time}" != 0s ]; then
        case $("{program}" --version) in
          *"etcd Version: 3."[45].*) set -- "$@" --experimental-initial-corrupt-check={initial-corrupt-check} --experimental-corrupt-check-time={corrupt-check-time} ;;
          *) set -- "$@" --feature-gates=InitialCorruptCheck={initial-corrupt-check} --corrupt-check-time={corrupt-check-time} ;;
        esac
      fi
      exec "{program}" "$@"
  join: [sh, -c, *start, sh, --initial-cluster-state, existing]
# Nodes that start at the same moment miss each other, and wait for seconds.
start-interval: 60ms

ready:  { get: /debug/vars }
leader: { get: /debug/vars, value: /raft.status/raftState, has: StateLeader }
logs: etcd-raft
status: { get: /debug/vars, term: /raft.status/term, commit: /raft.status/commit }
membership: { post: /v3/cluster/member/list, body: "{}", value: /members, id: /ID, learner: isLearner }
actions:
  transfer-leader: { post: /v3/maintenance/transfer-leadership, body: '{"targetID": "{target-id}"}' }
  # A node stands for election at once if its leader tells it to. etcd has no other way to ask for that.
  campaign: { at: leader, post: /v3/maintenance/transfer-leadership, body: '{"targetID": "{target-id}"}' }
  # This is `etcdctl snapshot save`. The snapshots of Raft come every `snapshot-count` entries.
  take-snapshot: { post: /v3/maintenance/snapshot, body: "{}" }
  add-member: { post: /v3/cluster/member/add, body: '{"peerURLs": ["http://{target}:2380"]}' }
  add-learner: { post: /v3/cluster/member/add, body: '{"peerURLs": ["http://{target}:2380"], "isLearner": true}' }
  promote: { post: /v3/cluster/member/promote, body: '{"ID": "{target-id}"}' }
  remove-member: { post: /v3/cluster/member/remove, body: '{"ID": "{target-id}"}', failed: { has: unhealthy cluster } }
  compact:
    - { post: /v3/maintenance/status, body: "{}", take: { revision: /header/revision } }
    - { post: /v3/kv/compaction, body: '{"revision": "{revision}", "physical": true}' }
  defragment: { post: /v3/maintenance/defragment, body: "{}" }
  # A snapshot has only what its node has applied, so a linearizable read comes first.
  backup:
    within: 20s
    do:
      - { post: /v3/kv/range, body: '{"key": "AA=="}' }
      - run: sh -c 'PATH=$(dirname $(command -v {program})):$PATH; exec etcdctl --endpoints http://{address}:2379 snapshot save {shared}/backup.db'
  restore:
    before-start: true
    within: 20s
    run: >-
      sh -c 'PATH=$(dirname $(command -v {program})):$PATH; exec $(command -v etcdutl || echo etcdctl) snapshot restore {shared}/backup.db
      --data-dir {data}/etcd --name {name} --initial-cluster {members} --initial-advertise-peer-urls http://{name}:2380'
storage:
  log: etcd/member/wal/*.wal
  vote: { none: etcd writes its term and vote into the log }
  # These are the snapshots of Raft, with its members. The keys are in snap/db, which is a live database.
  snapshot: etcd/member/snap/*.snap
not-data: "{shared}/backup.db*"
recovery: 30s
hunt: { nodes: [1, 5] }

client:
  port: 2379
  # The gateway leaves out fields that are empty or false.
  read:
    post: /v3/kv/range
    body: '{"key": "{key:base64}", "serializable": {serializable}}'
    value: /kvs/0/value
    decode: base64
    missing: { status: 200, lacks: '"kvs"' }
  local-read:
    post: /v3/kv/range
    body: '{"key": "{key:base64}", "serializable": true}'
    value: /kvs/0/value
    decode: base64
    missing: { status: 200, lacks: '"kvs"' }
  write:  { post: /v3/kv/put, body: '{"key": "{key:base64}", "value": "{value:base64}"}' }
  delete: { post: /v3/kv/deleterange, body: '{"key": "{key:base64}"}' }
  cas:
    post: /v3/kv/txn
    body: >-
      {"compare": [{"key": "{key:base64}", "target": "VALUE", "value": "{expected:base64}"}],
       "success": [{"request_put": {"key": "{key:base64}", "value": "{new:base64}"}}]}
    mismatch: { status: 200, lacks: '"succeeded"' }
  # A set is the keys below a prefix. `0` follows `/`.
  add: { with: { path: "{key}/{value}" }, post: /v3/kv/put, body: '{"key": "{path:base64}", "value": "{value:base64}"}' }
  members:
    with: { from: "{key}/", to: "{key}0" }
    post: /v3/kv/range
    body: '{"key": "{from:base64}", "range_end": "{to:base64}", "serializable": {serializable}}'
    value: /kvs/*/value
    decode: base64
    missing: { status: 200, lacks: '"kvs"' }
  # A lock is a key with a lease of 2 s that nobody renews. Its token is the revision that created the key.
  acquire:
    - { post: /v3/lease/grant, body: '{"TTL": 2}', take: { lease: /ID } }
    - post: /v3/kv/txn
      body: >-
        {"compare": [{"key": "{key:base64}", "target": "CREATE", "create_revision": 0}],
         "success": [{"request_put": {"key": "{key:base64}", "value": "{owner:base64}", "lease": "{lease}"}}]}
      value: /header/revision
      mismatch: { status: 200, lacks: '"succeeded"' }
  release:
    post: /v3/kv/txn
    body: >-
      {"compare": [{"key": "{key:base64}", "target": "VALUE", "value": "{owner:base64}"}],
       "success": [{"request_delete_range": {"key": "{key:base64}"}}]}
    mismatch: { status: 200, lacks: '"succeeded"' }
  fenced-write:
    post: /v3/kv/txn
    body: >-
      {"compare": [{"key": "{lock:base64}", "target": "CREATE", "create_revision": "{token}"}],
       "success": [{"request_put": {"key": "{key:base64}", "value": "{value:base64}"}}]}
    mismatch: { status: 200, lacks: '"succeeded"' }
  # The value is the id of the lease. A call that goes on at another node may find that its first request has taken effect.
  grant-lease:
    - { post: /v3/lease/grant, body: '{"ID": {value}, "TTL": {ttl}}', ok: [200, { has: lease already exists }] }
    - { post: /v3/kv/put, body: '{"key": "{key:base64}", "value": "{value:base64}", "lease": {value}}' }
  # This is a stream, so an error has the status 200 too.
  renew-lease:
    post: /v3/lease/keepalive
    body: '{"ID": {value}}'
    ok: { status: 200, has: '"TTL"' }
    missing: { status: 200, has: '"ID"', lacks: '"TTL"' }
  change: { post: /v3/kv/put, body: '{"key": "{key:base64}", "value": "{value:base64}"}', value: /header/revision }
  erase: { post: /v3/kv/deleterange, body: '{"key": "{key:base64}"}', value: /header/revision, missing: { status: 200, lacks: '"deleted"' } }
  watch:
    post: /v3/watch
    body: '{"create_request": {"key": "{key:base64}", "start_revision": "{revision}"}}'
    events: /result/events
    revision: /kv/mod_revision
    value: /kv/value
    decode: base64
    failed: [{ has: '"canceled"' }, { has: '"error"' }]

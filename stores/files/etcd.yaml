# etcd with its own defaults. etcd-gateway.yaml describes more of etcd, and needs no client program.
#
# It promises linearizable reads and writes.
name: etcd
about: etcd 3.4 or later as installed on this host, through its JSON gateway
install: apt-get install -y etcd-server python3
version: sh -c '"$0" --version | sed "s/^etcd Version. //"' {program}
settings:
  program: { default: etcd }
  heartbeat-ms: { default: 100 }
  election-ms: { default: 1000 }   # at least five heartbeats
  pre-vote: ["", true, false]      # empty: the default of etcd, which is true from version 3.5 on

members: "{name}=http://{address}:2380"
environment:
  ETCD_NAME: "{name}"
  ETCD_DATA_DIR: "{data}/etcd"
  ETCD_LOGGER: zap
  ETCD_HEARTBEAT_INTERVAL: "{heartbeat-ms}"
  ETCD_ELECTION_TIMEOUT: "{election-ms}"
  ETCD_PRE_VOTE: "{pre-vote}"
  ETCD_INITIAL_CLUSTER: "{members}"
  ETCD_INITIAL_CLUSTER_TOKEN: raftcheck
  ETCD_LISTEN_PEER_URLS: http://{address}:2380
  ETCD_INITIAL_ADVERTISE_PEER_URLS: http://{address}:2380
  ETCD_LISTEN_CLIENT_URLS: http://{address}:2379
  ETCD_ADVERTISE_CLIENT_URLS: http://{address}:2379
  # Version 3.4 refuses to start on arm64 without this.
  ETCD_UNSUPPORTED_ARCH: arm64
start:
  again: "{program}"
  join: "{program} --initial-cluster-state existing"
# Nodes that start at the same moment miss each other, and wait for seconds.
start-interval: 60ms

ready:  { get: /debug/vars }
leader: { get: /debug/vars, value: /raft.status/raftState, has: StateLeader }
status: { get: /debug/vars, term: /raft.status/term, commit: /raft.status/commit, applied: /raft.status/applied }
logs: etcd-raft
membership: { post: /v3/cluster/member/list, body: "{}", value: /members, id: /ID, learner: isLearner }
# etcd refuses a change of its members until all have been connected for 5 s.
actions:
  transfer-leader: { post: /v3/maintenance/transfer-leadership, body: '{"targetID": "{target-id}"}' }
  add-member: { post: /v3/cluster/member/add, body: '{"peerURLs": ["http://{target-address}:2380"]}', failed: { has: unhealthy cluster } }
  add-learner:
    post: /v3/cluster/member/add
    body: '{"peerURLs": ["http://{target-address}:2380"], "isLearner": true}'
    failed: { has: unhealthy cluster }
  promote: { post: /v3/cluster/member/promote, body: '{"ID": "{target-id}"}' }
  remove-member: { post: /v3/cluster/member/remove, body: '{"ID": "{target-id}"}', failed: { has: unhealthy cluster } }
# Version 3.4 elects without pre-vote, so a member that lags can stand in vain and delay the others, for nine terms in a row.
recovery: 30s
hunt: { nodes: [5] }

client:
  port: 2379
  program: python3 etcd-client.py
  calls: [read, local-read, write, cas, delete, append, add, members]

# etcd through its JSON gateway, as a file to copy from. The built-in store `etcd` can also change members and move the leader.
#
# It promises linearizable reads and writes. A read with `serializable: true` is answered from the node's own state, and may be old.
name: etcd-gateway
about: etcd 3.4 or later, described without Rust
install: apt-get install -y etcd-server
version: etcd --version
settings:
  serializable: [false, true]
  pre-vote: [true, false]

members: "{name}=http://{address}:2380"
start: >-
  etcd --name {name} --data-dir {data}/etcd --logger zap --pre-vote={pre-vote} --initial-cluster {members}
  --listen-peer-urls http://{address}:2380 --initial-advertise-peer-urls http://{address}:2380
  --listen-client-urls http://{address}:2379 --advertise-client-urls http://{address}:2379
# Nodes that start at the same moment miss each other, and wait for seconds.
start-interval: 60ms

ready:  { get: /debug/vars }
leader: { get: /debug/vars, value: /raft.status/raftState, has: StateLeader, term: /raft.status/term }
recovery: 30s

client:
  port: 2379
  # The gateway leaves out fields that are empty or false.
  read:
    post: /v3/kv/range
    body: '{"key": "{key:base64}", "serializable": {serializable}}'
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

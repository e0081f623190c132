# The example `raft-kv-memstore` of openraft 0.10. Many stores on openraft began as a copy of it.
#
# `/linearizable_read` asks a majority. `/read` answers from the node's own state, so it may be old.
# Errors come with status 200, so the rows below look at the text.
name: openraft
about: The example raft-kv-memstore of openraft
install: git clone https://github.com/databendlabs/openraft && cargo install --path openraft/examples/raft-kv-memstore
version: raft-key-value --version
settings:
  reads: [linearizable_read, read]

start: raft-key-value --id {number} --api-addr {address}:8000 --raft-addr {address}:7000
keeps: nothing
ready:  { get: /metrics }
leader: { get: /metrics, value: /Ok/state, has: Leader, term: /Ok/current_term }
members: '[{number}, {"raft_addr": "{address}:7000", "data": "{address}:8000"}]'
prepare: { post: /init, body: "[{members}]", has: '"Ok"' }
recovery: 30s

client:
  port: 8000
  read:
    post: "/{reads}"
    body: '"{key}"'
    value: /Ok/value/value
    missing: { has: '"value":null' }
    failed: { has: ForwardToLeader }
  # For a write, ForwardToLeader proves nothing: a deposed leader also says it of an entry that another node may still commit
  # (github.com/databendlabs/openraft/issues/2095). So the first request looks for the leader.
  write:
    - { get: /metrics, ok: { status: 200, has: '"state":"Leader"' } }
    - { post: /write, body: '{"Set": {"key": "{key}", "value": "{value}"}}' }
  ok: { status: 200, has: '{"Ok"' }

# A small key-value store on hashicorp/raft, the library of Consul, Nomad and Vault.
#
# The library leaves reads to you. `VerifyLeader()` proves that the node leads. It does not prove that a new leader has applied all
# committed entries, so `reads: verify` returns old values. One `Barrier()` in each term closes that gap: `reads: barrier`.
# The library handles heartbeats beside its main loop, so the term of a node with a slow disk can fall
# (the race of github.com/hashicorp/raft/issues/695). `heartbeats: in-order` switches that off.
name: hashicorp-raft
about: A small key-value store on hashicorp/raft
install: apt-get install -y golang-go golang-github-hashicorp-raft-dev golang-github-hashicorp-raft-boltdb-dev
version: dpkg-query -W golang-github-hashicorp-raft-dev
build: env GO111MODULE=off GOPATH=/usr/share/gocode go build -o hashicorp-raft-node hashicorp-raft-node.go
settings:
  program: { default: ./hashicorp-raft-node }   # build the node with another version of the library, and name it here
  reads: [barrier, verify, local]
  heartbeats: [fast, in-order]

members: "{name}={address}"
start:
  again: "{program} -id {name} -address {address} -members {members} -data {data} -reads {reads} -heartbeats {heartbeats}"
  join: "{program} -id {name} -address {address} -data {data} -reads {reads} -heartbeats {heartbeats}"
ready:  { get: /status }
leader: { get: /status, value: /state, has: Leader }
logs: hashicorp-raft
status: { get: /status, term: /term, commit: /commit_index, last-index: /last_log_index }
membership: { get: /status, value: /latest_configuration, learner: Nonvoter }
actions:
  transfer-leader: { post: "/admin/transfer?id={target}&address={target-address}" }
  take-snapshot: { post: /admin/snapshot }
  add-member: { post: "/admin/voter?id={target}&address={target-address}" }
  add-learner: { post: "/admin/nonvoter?id={target}&address={target-address}" }
  promote: { post: "/admin/voter?id={target}&address={target-address}" }
  remove-member: { post: "/admin/remove?id={target}", returns: with-data }
# Before version 1.7 there is no pre-vote, so each node that comes back can cost another election.
recovery: 30s
hunt: { nodes: [1, 5] }

client:
  port: 8000
  read:  { get: "/kv/{key}", missing: 404 }
  local-read: { get: "/kv/{key}?local", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  cas:   { post: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }
  # ErrNotLeader and ErrEnqueueTimeout: the entry is in no log. ErrLeadershipLost is a 504.
  failed: 421

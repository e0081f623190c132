# A small key-value store on hashicorp/raft, the library of Consul, Nomad and Vault.
#
# The library leaves reads to you. `VerifyLeader()` proves that the node leads. It does not prove that a new leader has applied all
# committed entries, so `reads: verify` returns old values. One `Barrier()` in each term closes that gap: `reads: barrier`.
name: hashicorp-raft
about: A small key-value store on hashicorp/raft
install: apt-get install -y golang-go golang-github-hashicorp-raft-dev golang-github-hashicorp-raft-boltdb-dev
version: dpkg-query -W golang-github-hashicorp-raft-dev
build: env GO111MODULE=off GOPATH=/usr/share/gocode go build -o hashicorp-raft-node hashicorp-raft-node.go
settings:
  reads: [barrier, verify, local]

members: "{name}={address}"
start: ./hashicorp-raft-node -id {name} -address {address} -members {members} -data {data} -reads {reads}
ready:  { get: /status }
leader: { get: /status, value: /state, has: Leader, term: /term }
# Before version 1.7 there is no pre-vote, so each node that comes back can cost another election.
recovery: 30s

client:
  port: 8000
  read:  { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  cas:   { post: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }
  # ErrNotLeader and ErrEnqueueTimeout: the entry is in no log. ErrLeadershipLost is a 504.
  failed: 421

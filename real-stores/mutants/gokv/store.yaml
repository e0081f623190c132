# A small Raft key-value store in Go. It is meant to be correct with `bug: none`, and each other value switches on one mistake.
name: gokv
about: A small Raft key-value store in Go, with planted mistakes
install: apt-get install -y golang-go
version: go version
build: go build -buildvcs=false -o {program} .
settings:
  program: { default: /tmp/raftcheck-gokv/gokv }   # The build writes the binary here, outside of the repository.
  bug:
    - none
    - vote-not-saved
    - longest-log-wins
    - late-votes-count
    - ack-without-fsync
    - torn-tail-kept
    - replay-keeps-conflicts
    - always-truncate
    - match-own-last
    - commit-old-term
    - commit-past-match
    - read-without-quorum
    - read-before-no-op
    - reply-by-index
    - compact-first
    - snapshot-without-fsync
    - install-blindly
  pre-vote: ["off", "on"]

start: "{program} -address {address} -members {members} -data {data} -bug {bug} -pre-vote {pre-vote}"
ready:  { get: /status }
leader: { get: /status, value: /role, has: leader }
status: { get: /status, term: /term, commit: /commit, applied: /applied, last-index: /last_index }

client:
  port: 8000
  read:  { get: "/kv/{key}", missing: 404 }
  local-read: { get: "/kv/{key}?local", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  cas:   { put: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }
  # The node does not lead, or another entry was committed in place of this one. A timeout is a 504.
  failed: 421

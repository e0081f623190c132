# The Raft store, with every key that shows its state.
name: full
install: apt-get install -y golang-go golang-github-coreos-bbolt-dev golang-github-mattn-go-sqlite3-dev liblmdb-dev
version: go version
build: env GO111MODULE=off GOPATH=/usr/share/gocode go build -o node
settings:
  habit: [forwarding, leader-only, redirects, leader-refuses]
  storage: [journal, sqlite, bbolt]
  cleanup: [false, true]
members: "{name}={address}"
environment: { GOMAXPROCS: "1" }
start:
  again: ./node -name {name} -address {address} -data {data} -habit {habit} -storage {storage} -cleanup={cleanup} -members {members}
  join: ./node -name {name} -address {address} -data {data} -habit {habit} -storage {storage} -cleanup={cleanup}
ready: { get: /ready }
leader: { get: /status, value: /role, has: leader }
status: { get: /status, term: /term, commit: /commit, last-index: /last }
logs:
  events:
    candidate: 'candidate in term (?<term>\d+)'
    leader: 'leader in term (?<term>\d+)'
    truncate: 'truncating the log from (?<index>\d+)'
    snapshot: 'took snapshot (?<index>\d+)'
    install: 'installed snapshot (?<index>\d+)'
membership: { get: /members }
actions:
  add-member: { put: "/members/{target}?address={target-address}" }
  remove-member: { delete: "/members/{target}", returns: with-data }
  campaign: { post: /campaign }
  take-snapshot: { post: /snapshot }
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  local-read: { get: "/kv/{key}?local", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  cas: { post: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }
  delete: { delete: "/kv/{key}" }
  increment: { post: "/kv/{key}?increment", body: "{value}" }
  append: { post: "/kv/{key}?append", body: "{value}" }
  follow: 307
  failed: [413, 421]

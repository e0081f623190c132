# The Raft store with `leader`, `membership` and `local-read`, but without `ready` and `status`.
name: no-status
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
leader: { get: /status, value: /role, has: leader }
membership: { get: /members }
actions:
  add-member: { put: "/members/{target}?address={target-address}" }
  remove-member: { delete: "/members/{target}", returns: with-data }
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  local-read: { get: "/kv/{key}?local", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  cas: { post: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }
  follow: 307
  failed: [413, 421]

# The Raft store with only `ready` and `leader`.
name: leader
install: apt-get install -y golang-go golang-github-coreos-bbolt-dev golang-github-mattn-go-sqlite3-dev liblmdb-dev
version: go version
build: env GO111MODULE=off GOPATH=/usr/share/gocode go build -o node
settings:
  habit: [forwarding, leader-only, redirects, leader-refuses]
  storage: [journal, sqlite, bbolt]
members: "{name}={address}"
environment: { GOMAXPROCS: "1" }
start: ./node -name {name} -address {address} -data {data} -habit {habit} -storage {storage} -members {members}
ready: { get: /ready }
leader: { get: /status, value: /role, has: leader }
hunt: { nodes: [1, 5], directories: strict }
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  cas: { post: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }
  delete: { delete: "/kv/{key}" }
  increment: { post: "/kv/{key}?increment", body: "{value}" }
  append: { post: "/kv/{key}?append", body: "{value}" }
  follow: 307
  failed: [413, 421]

# One node that reads straight from its storage engine. If the disk refuses a write, bbolt and LMDB roll back, and the node answers 504 and goes on.
name: single
install: apt-get install -y golang-go golang-github-coreos-bbolt-dev golang-github-mattn-go-sqlite3-dev liblmdb-dev
version: go version
build: env GO111MODULE=off GOPATH=/usr/share/gocode go build -o node
nodes: 1
settings:
  storage: [bbolt, sqlite, lmdb]
  syncs: ["true", "false"]
members: "{name}={address}"
environment: { GOMAXPROCS: "1" }
start: ./node -name {name} -address {address} -data {data} -habit quorum -storage {storage} -syncs={syncs} -members {members}
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  failed: [413, 421]

# Registers on majorities, without a leader. A replica that has missed a write gets it only from a later read.
name: quorum
install: apt-get install -y golang-go golang-github-coreos-bbolt-dev golang-github-mattn-go-sqlite3-dev liblmdb-dev
version: go version
build: env GO111MODULE=off GOPATH=/usr/share/gocode go build -o node
members: "{name}={address}"
environment: { GOMAXPROCS: "1" }
start: ./node -name {name} -address {address} -data {data} -habit quorum -members {members}
failover: 300ms
ready: { get: /ready }
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  local-read: { get: "/kv/{key}?local", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  failed: [413, 421]

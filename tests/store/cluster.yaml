# The store with all the keys that the portable scenarios need. Its failover time is stated, so that no run has to measure it.
name: twin
settings: { habits: { default: failover }, bugs: { default: none }, version: [new, old] }
members: "{name}"
start: /usr/bin/python3 -B -S node.py
environment:
  NODE: "{name}"
  ADDRESS: "{name}"
  LISTEN: "{address}"
  MEMBERS: "{members}"
  DATA: "{data}"
  HABITS: "{habits}"
  BUGS: "{bugs}"
  VERSION: "{version}"
  BACKUP: "{shared}/backup"
ready: { get: /leader }
leader: { get: /leader, has: "true" }
startup: 60s
failover: 1500ms
recovery: 20s
logs:
  files: store.log
  events: { snapshot: '^took snapshot (?<index>\d+)', install: '^installed snapshot (?<index>\d+)' }
storage: { log: raft, vote: vote, snapshot: snapshot-* }
membership: { get: /members, value: /members }
actions:
  transfer-leader: { at: target, post: /take-over/now }
  add-member: { post: /raft/add, body: "{target}" }
  remove-member: { post: /raft/remove, body: "{target}" }
  checkpoint: { post: /checkpoint/now }
  backup: { post: /backup/take }
  restore: { post: /backup/restore, failed: 421 }
not-data: "{shared}/backup"
client:
  port: 8000
  limits: { rate: 20/s }
  failed: 421
  read: { post: "/read/{key}", missing: 404 }
  write: { post: "/write/{key}", body: "{value}" }
  delete: { post: "/delete/{key}" }
  append: { post: "/append/{key}", body: "{value}" }
  txn: { post: "/txn/{key}", body: "{steps}" }
  acquire: { post: "/acquire/{key}", body: "{owner}", mismatch: 409 }
  release: { post: "/release/{key}", body: "{owner}" }
  fenced-write: { post: "/fenced-write/{key}", body: "[{token}, {value}]", mismatch: 409 }
  grant-lease: { post: "/grant-lease/{key}", body: "[{value}, {ttl}]" }
  renew-lease: { post: "/renew-lease/{key}", body: "[{value}, {ttl}]", missing: 404 }

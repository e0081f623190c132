# The tests add keys at the end. A launcher such as that of pyenv ends processes of its own, and the first reports would then have no life.
name: twin
settings: { habits: { default: none }, bugs: { default: none } }
members: "{address}"
start: /usr/bin/python3 -B -S node.py
environment:
  NODE: "{name}"
  ADDRESS: "{address}"
  MEMBERS: "{members}"
  DATA: "{data}"
  HABITS: "{habits}"
  BUGS: "{bugs}"
ready: { get: /ready }
startup: 60s
actions:
  break: { post: /mark/broken }
client:
  port: 8000
  failed: [413, 421, 429]
  read: { post: "/read/{key}", missing: 404 }
  write: { post: "/write/{key}", body: "{value}" }
  delete: { post: "/delete/{key}" }
  local-read: { post: "/local-read/{key}", missing: 404 }
  append: { post: "/append/{key}", body: "{value}" }
  add: { post: "/add/{key}", body: "{value}" }
  members: { post: "/members/{key}" }
  enqueue: { post: "/enqueue/{key}", body: "{value}" }
  dequeue: { post: "/dequeue/{key}", missing: 404 }
  send: { post: "/send/{key}", body: "{value}" }
  poll: { post: "/poll/{key}", body: "{offset}" }
  change: { post: "/change/{key}", body: "{value}" }
  watch: { post: "/watch/{key}", body: "{revision}", events: /events, revision: /0, value: /1 }
  txn: { post: "/txn/{key}", body: "{steps}" }
  transfer: { post: "/transfer/{key}", body: "[{from}, {to}, {amount}]" }
  balances: { post: "/balances/{key}" }
  acquire: { post: "/acquire/{key}", body: "{owner}", mismatch: 409 }
  release: { post: "/release/{key}", body: "{owner}" }
  fenced-write: { post: "/fenced-write/{key}", body: "[{token}, {value}]", mismatch: 409 }
  grant-lease: { post: "/grant-lease/{key}", body: "[{value}, {ttl}]" }
  renew-lease: { post: "/renew-lease/{key}", body: "[{value}, {ttl}]", missing: 404 }
  echo: { post: "/echo/{key}", body: "{value}" }
  generate: { post: "/generate/{key}" }

# How raftcheck starts your store and speaks to it. Fill in the lines marked
# with <-, and repeat this command until it shows no problem:
#
#     raftcheck try NAME.yaml
#
# It then prints the command that tests your store under faults.

name: NAME

# <- The command of one node.
# {name} is n1, n2 and so on. {address} is the node's IP address. {data} is a
# directory that survives a restart. {members} lists all nodes, and {others}
# lists the other nodes. `members` is the text for one node in these lists.
members: "{name}={address}"
start: ./server --id {name} --listen {address} --peers {members} --data {data}

# A command that builds the store. Keep the commit and the time out of the
# program, or every build counts as a changed store.
# build: go build -buildvcs=false -o server

# Settings that you can change with `--set reads=local`. The first value is the
# default. Use it as {reads} in `start`.
# settings: { reads: [log, local] }

# <- Requests that show whether a node serves, and whether it leads.
# Without `leader`, faults cannot aim at the leader. This one fits an answer
# such as {"role": "leader"}.
ready:  { get: /status }
leader: { get: /status, value: /role, has: leader }

# The gate needs `status` to test six of the rules of Raft.
# status: { get: /status, term: /term, commit: /commit_index,
#           last-index: /last_index }

# Optional: with these, faults are injected during elections and snapshots, and
# more checks judge your nodes. `try` proposes the line for `logs` if it knows
# your Raft library. `raftcheck list store-keys` has all keys.
# logs: etcd-raft
# actions:
#   transfer-leader: { post: "/transfer?to={target}" }
#   take-snapshot:   { post: /snapshot }

client:
  # <- The port for clients.
  port: 8000
  # Headers for all requests, such as a token.
  # headers: { Authorization: Bearer abc }

  # <- The requests. A status such as 200 or 204 is a success.
  # `value: /data/value` picks a part of an answer in JSON.
  read:  { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  # Compare and set, if your store has it.
  # cas: { post: "/kv/{key}?expect={expected}", body: "{new}", mismatch: 409 }

  # <- Answers that prove that a request will never take effect, such as
  # "I am not the leader".
  # raftcheck then asks the next node. Any other error counts as an unknown
  # outcome. That is safe, but it can hide bugs.
  failed: 421

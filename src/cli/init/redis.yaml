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
members: "{address}"
start: ./server --bind {address} --peers {others} --dir {data}

# <- Requests that show whether a node serves, and whether it leads.
# Without `leader`, faults cannot aim at the leader.
ready:  { resp: PING }
leader: { resp: ROLE, has: '"master"' }

client:
  port: 6379
  read:  { resp: "GET {key}" }
  write: { resp: "SET {key} {value}" }
  # Compare and set, if your store has it.
  # cas: { resp: "CAS {key} {expected} {new}", mismatch: 0 }

  # <- The first words of errors which prove that a request has no effect, ever.
  # raftcheck then asks the next node. Any other error counts as an unknown
  # outcome. That is safe, but it can hide bugs.
  failed: [READONLY, LOADING]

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

# <- Requests that show whether a node serves, and whether it leads.
# Other forms: { resp: PING }, { line: ruok }, { run: ./status {address} }.
# Without `ready`, a node serves when it takes connections. Without `leader`,
# faults cannot aim at the leader.
# ready:  { get: /health, port: 8080 }
# leader: { get: /status, port: 8080, has: leader }

client:
  # <- The port for clients.
  port: 5432
  program: PROGRAM
  calls: [read, write]

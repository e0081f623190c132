# How raftcheck starts your database and speaks to it. As it stands, this is
# one server. Change the lines marked with <-, and repeat this command until it
# shows no problem:
#
#     raftcheck try NAME.yaml
#
# It then prints the command that tests your store under faults.
# You can also ask: raftcheck ask --store NAME.yaml which isolation do I get

name: NAME

# <- For a cluster, raise this, and pass {members} or {first} to the server.
# `raftcheck init NAME --like postgres` shows how.
nodes: 1

# <- The folder of the programs.
settings:
  bin: { newest: /usr/lib/postgresql/*/bin, has: postgres }
  level: [serializable, repeatable-read, read-committed]
version: "{bin}/postgres --version"

# <- The command of one node, on an empty directory and at each later start.
# {address} is the node's IP address, and {data} survives a restart.
user: ordinary
files:
  hba.conf: host all all all trust
  server.conf: |
    data_directory = '{data}/db'
    hba_file = '{data}/hba.conf'
    ident_file = '{data}/db/pg_ident.conf'
    listen_addresses = '{address}'
    deadlock_timeout = 10ms
start:
  first: >-
    sh -c '{bin}/initdb -D {data}/db -U test &&
    exec {bin}/postgres --config-file={data}/server.conf'
  again: "{bin}/postgres --config-file={data}/server.conf"
startup: 2m

# In a cluster with a failover, this lets faults aim at the primary.
# leader: { sql: "SELECT NOT pg_is_in_recovery()", has: t }

client:
  # <- The user, a password after `:` if it has one, and a database that exists.
  # raftcheck creates its own tables there.
  sql: postgresql://test@{address}:5432/postgres
  level: "{level}"

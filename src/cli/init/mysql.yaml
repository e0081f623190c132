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
# `raftcheck init NAME --like mariadb` shows how.
nodes: 1

# <- The server. For MariaDB, begin with `--like mariadb` instead.
settings:
  mysqld: { default: mysqld }
  level: [repeatable-read, serializable, read-committed]
version: "{mysqld} --version"

# <- The command of one node, on an empty directory and at each later start.
# {address} is the node's IP address, and {data} survives a restart.
user: ordinary
files:
  my.cnf: |
    [mysqld]
    datadir={data}/db
    socket=/dev/shm/mysql.sock
    bind-address={address}
    server-id={number}
    skip-name-resolve
    loose-mysqlx=OFF
    innodb-use-native-aio=0
  users.sql: |
    CREATE USER test IDENTIFIED BY 'test';
    GRANT ALL ON *.* TO test;
start:
  first: >-
    sh -c '{mysqld} --defaults-file={data}/my.cnf --initialize-insecure
    --init-file={data}/users.sql && exec {mysqld} --defaults-file={data}/my.cnf'
  again: "{mysqld} --defaults-file={data}/my.cnf"
startup: 3m

# In a cluster with one primary, this lets faults aim at it.
# leader: { sql: "SELECT @@read_only", has: "0" }

client:
  # <- The user, its password, and a database. raftcheck creates that database
  # if it is missing, and its own tables in it.
  sql: mysql://test:test@{address}:3306/test
  level: "{level}"

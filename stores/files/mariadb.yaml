# MariaDB with one primary, n1, and replicas. Nothing promotes a replica, so writes stop while n1 is down.
#
# Reads at the primary are linearizable. Reads at a replica are old, also with semi-synchronous replication: a commit waits until
# one replica has received it, not until all have applied it.
name: mariadb
about: MariaDB with a fixed primary and replicas
install: apt-get install -y mariadb-server python3-pymysql
version: sh -c '/usr/bin/python3 -c "import pymysql" && /usr/sbin/mariadbd --version'
settings:
  reads: [primary, replica]
  semi-sync: ["ON", "OFF"]
  sync: [1, 0]              # 0: neither log is synced at a commit

files:
  my.cnf: |
    [mariadbd]
    datadir={data}/db
    socket=@mariadb
    bind-address={address}
    server-id={number}
    skip-name-resolve
    skip-grant-tables
    log-basename=node
    log-bin
    sync-binlog={sync}
    innodb-flush-log-at-trx-commit={sync}
    innodb-log-file-size=8M
    innodb-buffer-pool-size=16M
    innodb-use-native-aio=0
    rpl-semi-sync-master-enabled={semi-sync}
    rpl-semi-sync-slave-enabled={semi-sync}
    rpl-semi-sync-master-wait-no-slave=0
user: ordinary
start:
  # The new database is synced, so that a power failure takes only what the server has written.
  first: >-
    sh -c 'mariadb-install-db --no-defaults --datadir={data}/db --skip-test-db --skip-name-resolve --innodb-log-file-size=8M &&
    find {data} -exec sync {} + && exec /usr/sbin/mariadbd --defaults-file={data}/my.cnf'
  again: /usr/sbin/mariadbd --defaults-file={data}/my.cnf
prepare: client
startup: 2m
recovery: 30s

client:
  port: 3306
  program: /usr/bin/python3 mariadb-client.py
  calls: [read, write]

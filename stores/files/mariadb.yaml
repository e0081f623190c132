# MariaDB with one primary, n1, and replicas. Nothing promotes a replica, so writes stop while n1 is down.
#
# Reads at the primary are linearizable. Reads at a replica are old, also with semi-synchronous replication: a commit waits until
# one replica has received it, not until all have applied it.
name: mariadb
about: MariaDB with a fixed primary and replicas
install: apt-get install -y mariadb-server
version: /usr/sbin/mariadbd --version
settings:
  reads: [primary, replica]
  semi-sync: ["ON", "OFF"]
  sync: [1, 0]              # 0: neither log is synced at a commit
  level: [repeatable-read, serializable, read-committed, read-uncommitted]
  snapshot-isolation: ["OFF", "ON"]   # ON: REPEATABLE READ refuses to change a row that has changed since its snapshot

members: "{address}"
files:
  my.cnf: |
    [mariadbd]
    datadir={data}/db
    socket=@mariadb
    bind-address={address}
    server-id={number}
    skip-name-resolve
    skip-slave-start
    init-file={data}/role.sql
    log-basename=node
    log-bin
    sync-binlog={sync}
    innodb-flush-log-at-trx-commit={sync}
    innodb-log-file-size=8M
    innodb-buffer-pool-size=16M
    innodb-use-native-aio=0
    loose-innodb-snapshot-isolation={snapshot-isolation}
    rpl-semi-sync-master-enabled={semi-sync}
    rpl-semi-sync-slave-enabled={semi-sync}
    rpl-semi-sync-master-wait-no-slave=0
  # The user has no privilege to write at a read-only replica, so its clients find the primary.
  users.sql: |
    FLUSH PRIVILEGES;
    GRANT ALL ON test.* TO test@'%' IDENTIFIED BY 'test';
    GRANT REPLICATION SLAVE ON *.* TO test@'%';
  role.sql: |
    SET GLOBAL read_only = {number} > 1;
    SET @source = "MASTER_HOST = '{first}', MASTER_USER = 'test', MASTER_PASSWORD = 'test', MASTER_CONNECT_RETRY = 1, MASTER_USE_GTID = slave_pos";
    EXECUTE IMMEDIATE IF({number} > 1, CONCAT('CHANGE MASTER TO ', @source), 'DO 0');
    EXECUTE IMMEDIATE IF({number} > 1, 'START SLAVE', 'DO 0');
user: ordinary
start:
  # The new database is synced, so that a power failure takes only what the server has written.
  first: >-
    sh -c 'mariadb-install-db --no-defaults --datadir={data}/db --skip-test-db --skip-name-resolve --innodb-log-file-size=8M
    --extra-file={data}/users.sql && find {data} -exec sync {} + && exec /usr/sbin/mariadbd --defaults-file={data}/my.cnf'
  again: /usr/sbin/mariadbd --defaults-file={data}/my.cnf
startup: 2m
recovery: 30s
# With one primary, the read locks of this level are all at one node.
isolation: { serializable: serializable }

client:
  sql: mysql://test:test@{address}:3306/test
  level: "{level}"
  reads: "{reads}"

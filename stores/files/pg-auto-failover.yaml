# PostgreSQL under pg_auto_failover, behind HAProxy: n1 is the monitor, n2 the proxy that clients call, and the others are databases.
#
# With `synchronous: on`, the monitor promotes only a standby that has every acknowledged commit. With `off`, no standby is in the
# replication quorum, and a failover may lose commits. A deposed primary answers reads until it notices, so a read also commits a row
# unless `reads: plain`.
name: pg-auto-failover
about: PostgreSQL with pg_auto_failover and its monitor, behind HAProxy
# The extension has one package for each version of PostgreSQL.
install: apt-get install -y postgresql haproxy pg-auto-failover-cli postgresql-$(apt-cache depends postgresql | grep -om1 '[0-9][0-9]*')-auto-failover
version: "{postgres}/postgres --version"
settings:
  postgres: { newest: /usr/lib/postgresql/*/bin, has: ../lib/pgautofailover.so }
  synchronous: ["on", "off"]
  reads: [write, plain]
  level: [serializable, repeatable-read, read-committed]

nodes: [5, 4]
user: ordinary
members: "{address}"
# pg_autoctl keeps its state below the XDG directories. An abstract socket belongs to the network namespace of its node.
environment:
  PGDATA: "{data}/pg"
  PGHOST: "@pg"
  PG_REGRESS_SOCK_DIR: "@pg"
  XDG_CONFIG_HOME: "{data}/config"
  XDG_DATA_HOME: "{data}/state"
  XDG_RUNTIME_DIR: "{data}/run"
files:
  # The timeouts here and in start.sh are a third of their defaults. A primary that is cut off must give up before it is replaced.
  settings.conf: |
    shared_buffers = 16MB
    deadlock_timeout = 50ms
    checkpoint_completion_target = 0
    wal_recycle = off
    pgautofailover.health_check_period = 1500
    pgautofailover.health_check_timeout = 1500
    pgautofailover.health_check_retry_delay = 700
    pgautofailover.node_considered_unhealthy_timeout = 7000
    pgautofailover.primary_demote_timeout = 10000
    pgautofailover.startup_grace_period = 3000
  # The arguments are those of `pg_autoctl create`. The runtime directory is emptied, as /run is at a reboot.
  start.sh: |
    set -e
    cd {data}
    rm -rf run
    mkdir run
    if [ ! -e created ]; then
        until pg_autoctl create "$@" --pgctl {postgres}/pg_ctl --hostname {address} --auth trust --no-ssl; do sleep 1; done
        cat settings.conf >> pg/postgresql.conf
        [ {role} = monitor ] || pg_autoctl config set timeout.network_partition_timeout 7
        touch created
        find . -exec sync {} +
    fi
    pg_autoctl config set postgresql.pg_ctl {postgres}/pg_ctl
    exec pg_autoctl run
roles:
  monitor:
    nodes: 1
    port: 5432
    start: sh {data}/start.sh monitor
    stop: SIGTERM
    logs: { like: postgresql, files: pg/log/*.log }
  proxy:
    nodes: 1
    lists:
      servers: { of: db, each: "  server {name} {address}:5432", between: "\n" }
    # The health check logs in as `app`. Only a primary answers with the parameter in_hot_standby=off.
    files:
      haproxy.cfg: |
        # Without a limit, HAProxy sizes its tables by the hard limit on descriptors, which is about 10^9 in some containers.
        global
          maxconn 400
        listen primary
          bind {address}:5432
          timeout connect 1s
          timeout check 1s
          timeout client 1h
          timeout server 1h
          option tcp-check
          tcp-check connect linger
          tcp-check send-binary 000000120003000075736572006170700000
          tcp-check expect binary 696e5f686f745f7374616e646279006f666600
          default-server check inter 500ms fall 3 rise 1 on-marked-down shutdown-sessions
        {servers}
    start: haproxy -db -f {data}/haproxy.cfg
    # It succeeds once the monitor could replace the primary.
    prepare:
      run: >-
        {postgres}/psql -XAt -v ON_ERROR_STOP=1 -h {address} -U app -c "CREATE TABLE IF NOT EXISTS reads (mark int)"
        -c "\connect pg_auto_failover autoctl_node {monitor-first}"
        -c "SELECT 'settled' FROM pgautofailover.node
        HAVING bool_and(health = 1 AND reportedstate = goalstate AND goalstate IN ('primary', 'wait_primary', 'secondary'))"
      has: settled
  db:
    port: 5432
    start: >-
      sh {data}/start.sh postgres --name {name} --username app --dbname app --pg-hba-lan --replication-quorum {synchronous}
      --monitor postgres://autoctl_node@{monitor-first}/pg_auto_failover
    stop: SIGTERM
    ready:  { sql: SELECT 1 }
    leader: { sql: SELECT NOT pg_is_in_recovery(), has: t }
    logs: { like: postgresql, files: pg/log/*.log }
    storage:
      log: pg/pg_wal/0000*
      vote: { none: the databases do not vote. The monitor assigns their roles }
      snapshot: { none: PostgreSQL writes its checkpoints into the files of the tables }
    actions:
      checkpoint: { sql: CHECKPOINT, within: 15s }

startup: 3m
recovery: 90s

client:
  role: proxy
  sql: postgresql://app@{address}:5432/app
  level: "{level}"
  each-transaction: INSERT INTO reads SELECT 0 WHERE '{reads}' = 'write'
  limits: { op-timeout: 3s, rate: 300/s }

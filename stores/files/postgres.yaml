# PostgreSQL with one primary, n1, and streaming standbys. Nothing promotes a standby, so writes stop while n1 is down.
# The store `patroni` has a failover.
#
# With `commit: on`, a commit waits until one standby has it. With `mixed`, only the commits of half of the sessions do.
name: postgres
about: PostgreSQL with a fixed primary and streaming standbys
install: apt-get install -y postgresql
version: "{postgres}/postgres --version"
settings:
  postgres: { newest: /usr/lib/postgresql/*/bin, has: postgres }
  level: [serializable, repeatable-read, read-committed]
  reads: [primary, replica]
  commit: [local, "on", mixed]

members: "{address}"
files:
  hba.conf: |
    host all all 10.0.0.0/8 trust
    host replication all 10.0.0.0/8 trust
  postgresql.conf: |
    data_directory = '{data}/db'
    hba_file = '{data}/hba.conf'
    ident_file = '{data}/db/pg_ident.conf'
    listen_addresses = '{address}'
    unix_socket_directories = ''
    shared_buffers = 16MB
    deadlock_timeout = 10ms
    synchronous_commit = local
    synchronous_standby_names = 'ANY 1 (*)'
    wal_retrieve_retry_interval = 200ms
    # A recycled segment ends in old records, and damage to its end would hit those.
    wal_recycle = off
  # The slot of a standby keeps the WAL that it still needs. All files are synced, so that a power failure takes only later writes.
  create.sh: |
    set -e
    if [ {number} = 1 ]; then
        {postgres}/initdb -D db -U test --no-sync --no-locale --wal-segsize 1
    else
        slot="SELECT pg_create_physical_replication_slot('{name}', true) WHERE '{name}' NOT IN (SELECT slot_name FROM pg_replication_slots)"
        until {postgres}/psql -h {first} -U test -d postgres -qc "$slot" 2>/dev/null &&
            {postgres}/pg_basebackup -h {first} -U test -D db -S {name} -R -c fast --no-sync; do
            sleep 0.2
        done
    fi
    find . -exec sync {} +
user: ordinary
start:
  first: sh -c 'cd {data} && sh create.sh && exec {postgres}/postgres --config-file={data}/postgresql.conf'
  again: "{postgres}/postgres --config-file={data}/postgresql.conf"
logs: postgresql
storage:
  log: db/pg_wal/0000*
  vote: { none: the nodes do not vote }
  snapshot: { none: PostgreSQL writes its checkpoints into the files of the tables }
actions:
  checkpoint: { sql: CHECKPOINT, within: 15s }
  backup:
    run: sh -c 'rm -rf {shared}/backup && exec {postgres}/pg_basebackup -h {first} -U test -D {shared}/backup -c fast --no-sync'
    within: 1m
  # The standbys are cloned from the restored primary, as at their first start.
  restore:
    run: sh -c '[ {number} != 1 ] || { cp -a {shared}/backup {data}/db && sync -f {data}/db; }'
    before-start: true
    within: 1m
not-data: "{shared}/backup"
startup: 2m
recovery: 30s

client:
  sql: postgresql://test@{address}:5432/postgres
  level: "{level}"
  reads: "{reads}"
  session: >-
    SELECT set_config('synchronous_commit',
    CASE WHEN '{commit}' <> 'mixed' THEN '{commit}' WHEN random() < 0.5 THEN 'on' ELSE 'local' END, false)

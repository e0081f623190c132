# Valkey with clients that ask Sentinel for the primary. The nodes are those of
# stores/files/redis-sentinel.yaml, which explains their files and commands.
name: valkey
about: Valkey with Sentinel, and clients that ask Sentinel
install: apt-get install -y valkey-server python3
version: valkey-server --version
settings:
  appendfsync: [everysec, always]
  wait: [never, majority]   # majority: an update succeeds only when most nodes have it
  min-replicas-to-write: [0, 1]
  min-replicas-max-lag: { default: 10 }

lists:
  all: { each: "{address}", between: " " }
files:
  redis.conf:
    once: |
      bind {address}
      protected-mode no
      daemonize no
      dir {data}
      appendonly yes
      appendfsync {appendfsync}
      min-replicas-to-write {min-replicas-to-write}
      min-replicas-max-lag {min-replicas-max-lag}
      save ""
      repl-diskless-sync-delay 0
  sentinel.conf:
    once: |
      bind {address}
      protected-mode no
      daemonize no
      dir {data}
      sentinel monitor m {first} 6379 2
      sentinel down-after-milliseconds m 1000
      sentinel failover-timeout m 3000
services:
  redis:
    start:
      first: >-
        sh -c 'test {address} = {first} || echo "replicaof {first} 6379" >> {data}/redis.conf;
        sync {data}/redis.conf;
        exec valkey-server {data}/redis.conf'
      again: "valkey-server {data}/redis.conf"
  sentinel:
    start:
      first: >-
        sh -c 'grep -q known-replica {data}/sentinel.conf ||
        for a in {all}; do test $a = {first} || echo "sentinel known-replica m $a 6379";
        done >> {data}/sentinel.conf;
        test {count} -gt 1 || sed -i "/^sentinel monitor/s/2$/1/" {data}/sentinel.conf;
        sync {data}/sentinel.conf;
        exec valkey-server {data}/sentinel.conf --sentinel'
      again: "valkey-server {data}/sentinel.conf --sentinel"

ready:  { resp: PING }
leader: { resp: ROLE, has: '"master"' }
logs: redis
actions:
  take-snapshot: { resp: BGSAVE }
  failover: { resp: SENTINEL FAILOVER m, port: 26379 }
storage:
  log: appendonlydir/*.incr.aof
  vote: { none: a sentinel writes the epoch of its vote into its configuration file }
  snapshot: appendonlydir/*.base.rdb
prepare: { resp: "SENTINEL CKQUORUM m", port: 26379, has: "OK {count} " }
recovery: 45s

client:
  port: 6379
  program: python3 valkey-client.py
  calls: [read, write, cas, delete, append, acquire, release, fenced-write, grant-lease, renew-lease]

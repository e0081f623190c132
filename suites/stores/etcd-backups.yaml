# etcd loses the data of all members again and again, and is restored from its last snapshot.
# Each restore must bring back the writes from before its backup.
version: 1
name: etcd-backups
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3, write-once: 50% }
duration: 25s
faults:
  every: 4s
  order: in-turn
  mix:
    - partition: { shape: isolate, for: 2s }
    - action: { name: backup, target: leader }
    - restore-backup: {}
quiesce: 30s
thresholds: { faults_installed: [count>=3] }
expect: safe

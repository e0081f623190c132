# Runs etcd under all families of faults that work on any process: links, processes, clocks, disks and resources.
# The disks keep synced data, and make file names durable in order, as a journal does. etcd relies on that, like other programs.
version: 1
name: etcd-mixed
system: { use: etcd, nodes: 3 }
workload: { kind: register, clients: 6, rate: 200/s, keys: 6, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 1s }
warm-up: 2s
duration: 45s
faults:
  # etcd starts an election after 1 s to 2 s.
  every: 1s..3s
  mix:
    - partition: { shape: [majority, isolate-leader, one-way], for: 2s..3s, weight: 2 }
    - network: { target: any, delay: 40ms, jitter: 30ms, loss: 5%, for: 1s..3s }
    - flap: { target: any, down: 150ms, up: 250ms, for: 1s..3s }
    - connections: { target: any, how: [reset, stall], links: all, for: 1s..2s }
    - hold-traffic: { target: leader, direction: [outgoing, incoming], for: 500ms..2s }
    - kill: { target: leader, for: 500ms..2s }
    - kill: { target: any, for: 500ms..2s }
    - stop: { target: any, for: 500ms..2s }
    - pause: { target: leader, for: 1s..3s }
    - cascade: { target: majority, how: kill, every: 500ms, for: 1s..2s }
    - rolling-restart: { target: minority, how: stop, out: 500ms, between: 500ms }
    - stall-thread: { target: any, for: 1s..3s }
    - starve: { target: leader, share: 20%, period: 200ms, for: 1s..3s }
    - descriptors: { target: any, for: 500ms..1s }
    - memory: { target: any, for: 1s..3s }
    - clock: { target: any, change: [forward, back, strobe], clocks: wall, by: 1h, for: 1s..3s }
    - clock: { target: any, change: [fast, slow], drift: 20%, clocks: both, for: 2s..4s }
    - power-failure: { target: all, unsynced: lost, for: 500ms..1s }
    - power-failure: { target: any, unsynced: lost, for: 500ms..2s }
    - disk-slow: { target: any, sync: 30ms, for: 1s..3s }
    - transfer-leader: { target: any }
checks: [linearizable, lost-commits]
thresholds: { ops_ok: [count>=500], faults_installed: [count>=8] }
expect: safe

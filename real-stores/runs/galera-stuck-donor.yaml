# A donor does not serve until a restart, because its state transfer ends while it is cut off, and it does not report that end later.
version: 1
name: galera-stuck-donor
system: { use: galera, nodes: 3 }
workload: { kind: register, clients: 3, rate: 10/s }
# This shows that each node served before the faults, so that each has to come back.
warm-up: 5s
steps:
  - kill: n2
  - { wipe: n2, label: wiped }
  - parallel:
      - - start: { node: n2, expect: any }
      - - { wait: 'event(any, log, has = "SST started on donor", since = wiped)', within: 60s }
        # No side has a majority. Otherwise the donor would fall behind, and recover by joining again.
        - partition: [[n1], [n2], [n3]]
        # The donor recovers if the partition ends before this.
        - { wait: 'event(any, log, has = "SST sending failed", since = wiped)', within: 3m }
        - heal: all

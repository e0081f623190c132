# A node does not sync the files of its state transfer, so it cannot open its system tables after a power failure.
version: 1
name: galera-unsynced-transfer
system: { use: galera, nodes: 3 }
workload: { kind: register, clients: 3, rate: 30/s }
warm-up: 2s
steps:
  # n3 has joined through a transfer. Its restart saves its position, so it does not ask for another one.
  - stop: n3
  - start: n3
  - wait: 3s
  - power-loss: n3
  - start: n3
  # The node aborts and then gets a new transfer, which violates no check. So this step shows the bug.
  - wait: event(n3, log, has = "Incorrect information in file")
    within: 2m

# A quorum queue of RabbitMQ delivers every confirmed message, also after kills and partitions.
# A classic queue confirms transient messages too, and loses them when its node is killed.
version: 1
name: rabbitmq
system: { use: rabbitmq, nodes: 3 }
workload: { kind: queue, clients: 3, rate: 60/s, keys: 1, mix: { enqueue: 2, dequeue: 1 }, op-timeout: 3s }
duration: 15s
matrix:
  - cell: promised
    faults:
      every: 5s..6s
      mix:
        - kill: { target: any, for: 1s }
        - partition: { shape: majority, for: 3s }
    expect: safe
  - cell: classic-queue
    rules: { queues: classic }
    duration: 4s
    faults:
      every: 3s
      mix:
        - kill: { target: all, for: 300ms }
    expect: { violates: [delivery] }

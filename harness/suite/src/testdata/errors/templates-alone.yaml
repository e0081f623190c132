version: 1
name: votes
system: { use: raftkv, nodes: "${{ nodes }}" }
workload: { kind: register, clients: "${{ n" }
duration: 10s

version: 1
name: merge
system: { use: raftkv }
workload:
  <<: 5
  kind: register
duration: 10s

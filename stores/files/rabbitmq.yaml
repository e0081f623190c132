# RabbitMQ with quorum queues, which are replicated by Raft.
#
# A confirmed message is delivered at least once. A transient message in a classic queue is confirmed too, but it lives only in
# the memory of one node. Each queue has its own leader, and asking for it takes seconds. So this file has no `leader`.
name: rabbitmq
about: RabbitMQ with quorum queues and publisher confirms
install: apt-get install -y rabbitmq-server python3-pika
version: sh -c '/usr/bin/python3 -c "import pika" && dpkg-query -W rabbitmq-server'
settings:
  queues: [quorum, classic]

lists:
  peers: { each: "cluster_formation.classic_config.nodes.{number} = {name}@{address}", between: "\n" }
files:
  plugins: "[]."
  rabbitmq.conf: |
    listeners.tcp.1 = {address}:5672
    loopback_users = none
    cluster_formation.peer_discovery_backend = classic_config
    {peers}
environment:
  RABBITMQ_USE_LONGNAME: true
  RABBITMQ_NODENAME: "{name}@{address}"
  RABBITMQ_MNESIA_BASE: "{data}/mnesia"
  RABBITMQ_LOG_BASE: "{data}/log"
  RABBITMQ_LOGS: "-"
  RABBITMQ_CONFIG_FILE: "{data}/rabbitmq.conf"
  RABBITMQ_ENABLED_PLUGINS_FILE: "{data}/plugins"
  # One scheduler that does not spin: the nodes share a machine.
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: -setcookie raftcheck +S 1 +sbwt none +sbwtdcpu none +sbwtdio none
# /usr/sbin/rabbitmq-server would switch to the user rabbitmq.
start: /usr/lib/rabbitmq/bin/rabbitmq-server
startup: 3m
recovery: 90s

client:
  port: 5672
  program: /usr/bin/python3 rabbitmq-client.py
  calls: [enqueue, dequeue]

# Raft as a course asks for it, as a program for the exercise `lin-kv` of Maelstrom. Put your own solution in `start`.
#
# `reads: leader` is a common shortcut: the leader answers reads from its own state. A leader that was cut off then answers old values.
name: course-raft
about: A small Raft in Python that speaks the protocol of Maelstrom
install: apt-get install -y python3
settings:
  reads: [log, leader]
maelstrom: lin-kv
start: python3 course-raft-node.py {reads}

# Removes the term and the vote of a follower while the leader is cut off, so that it takes part in the next election without them.
# A double vote needs timing that cannot be arranged from outside. This shows whether the node notices the loss, and how it goes on.
version: 1
name: voted-for-lost
scenario:
  topic: disks
  en: What happens if a node loses its vote?
  zh: 节点丢失投票记录时会怎样？
steps:
  - let: { F: first(peers(L)) }
  - kill: F
    label: fault
  - lose-vote: F
  - isolate: L
  - start: { node: F, expect: any }
  - if: ready(F)
    label: unnoticed
    then: []
  - call: hold
  - heal: all
    label: healed
matrix:
  - cell: follower
    situation:
      en: A follower restarts without its vote, just before an election
      zh: 一个 follower 在选举前夕丢失投票记录并重启
      role: follower
      majority: lost
      fault-model: outside
      size: 3+
      reports:
        unnoticed:
          en: The node started although its vote was gone, so it could vote twice in one term
          zh: 节点在投票记录丢失的情况下照常启动，所以它可能在同一任期内投两次票

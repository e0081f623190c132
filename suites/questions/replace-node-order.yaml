# One of three members is dead for good, and a new one takes its place. Its address may be wrong.
# What must be seen: where it counts before it is there, nothing is written and its addition cannot be undone.
version: 1
name: replace-node-order
question:
  group: P
  asked: []
  zh: "替换一个死掉的节点，先加后删还是先删后加？"
  en: "Replacing a dead node: add first, or remove first?"
  answer:
    zh: "最好先把新节点作为 learner 加入并追上，再删死的、提升新的。直接先加成投票成员有风险：4 个成员要 3 个，新节点若地址写错，就永远提交不了。"
    en: "Best add the new one as a learner, let it catch up, then remove the dead one and promote it. To add it as a voter first is risky: 4 members need 3, and if its address is wrong nothing is committed any more."
  why:
    zh: |
      3 个里死了 1 个，先加一个投票成员：活的旧成员 2 个加上新的才够 3 个，连“撤销这次添加”也提交不
      了。
      先删：2 个成员要 2 个，能进行，但这段时间不能再坏任何一个。
      没有 learner 时，先移除坏节点，再加入新节点。etcd 的 FAQ 也这样建议。
    en: |
      With one of three dead, a voter added first makes it 2 live old members plus the new one for a
      majority of 3; if the new one cannot be reached, even undoing the addition cannot be committed.
      Removing first leaves two members that are both needed: it works, and tolerates no failure
      meanwhile.
      Without learners, remove the dead member first and then add its replacement. etcd's FAQ says the same.
  sources: ["thesis 4.2.1", "etcd, strict reconfiguration check"]
system:
  use: raftkv
  nodes: 3
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # Three of four are needed, two are there. For a second nobody is behind n4's address.
  add-first:
    steps:
      - parallel:
          - - add-member: { at: n1, node: n4, expect: any }
          - - wait: config(n1) = {n1, n2, n3, n4}
              label: added
            # It cannot be undone: one change at a time, and the one before is not committed.
            - remove-member: { at: n1, node: n4, expect: refused }
            - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
            - wait: elapsed(added) >= 1s
            - assert: pending(w) and not config_committed(n1)
            - start: n4
              label: over
            - wait: acked(w)
      - remove-member: { at: n1, node: n3 }
  # The same with a new server that is there.
  add-first-and-it-is-there:
    steps:
      - start: n4
      - add-member: { at: n1, node: n4 }
        label: added
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      - remove-member: { at: n1, node: n3 }
      - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
        label: over
  # Two members, both needed: the wrong address costs nothing, since n4 does not count before it has answered.
  remove-first:
    steps:
      - remove-member: { at: n1, node: n3 }
        label: added
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      - start: n4
        label: over
      - add-member: { at: n1, node: n4 }
  # n4 is a member without a vote, wherever it is.
  learner-first:
    steps:
      - add-member: { at: n1, node: n4, part: learner }
        label: added
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      # Its address was wrong: it can be taken back.
      - remove-member: { at: n1, node: n4 }
      - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
      - start: n4
        label: over
      - add-member: { at: n1, node: n4, part: learner }
      - wait: match(n1, n4) = last_index(n1)
      - remove-member: { at: n1, node: n3 }
      - promote: { at: n1, node: n4 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - kill: n3
    label: dead
  - call: ${{ order }}
  - assert: config(n1) = {n1, n2, n4} and config_committed(n1)
  - put: { at: n1, key: x, value: 4, timeout: 700ms, expect: ok }
finish: as-is
checks: [linearizable, vote-once, election-safety, commit-has-quorum, quorum-overlap, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: add-first
    rules: { learners: false }
    values: { order: add-first }
    expect: { stalls: { for: 500ms, after: added, until: over } }
  - cell: add-first-and-it-is-there
    rules: { learners: false }
    values: { order: add-first-and-it-is-there }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: remove-first
    rules: { learners: false }
    values: { order: remove-first }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: learner-first
    values: { order: learner-first }
    expect: { live: { within: 700ms, after: dead, until: over } }

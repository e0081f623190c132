# The logs are n1: 1 2, n2: 1, n3: 1 3. n3 is down and n1 leads. Then n3 comes back, at three different moments.
# What must be seen: the old entry is replicated at once, but committed only with an entry of n1's new term. n3 may win
# before that commit, and loses after it.
version: 1
name: log-1-2-vs-1-3
question:
  group: C
  asked: [S0-128]
  zh: "一号节点是1 2，二号节点是1，三号节点是1 3。三号节点挂了，一号节点成为了leader，是否能够把一号节点的log同步到二和三"
  en: "Logs (as terms) n1=[1,2], n2=[1], n3=[1,3]; n3 dies and n1 leads: can n1's log be replicated to n2 and n3?"
  answer:
    zh: "日志为 n1=[1,2]、n2=[1]、n3=[1,3] 时，当上 leader 的 n1 可以马上复制自己的日志，但 term 2 的那条要和 n1 新 term 的一条日志一起才算提交。之后 n3 回来，它的 term 3 日志从未提交，被覆盖。"
    en: "With the logs n1=[1,2], n2=[1] and n3=[1,3], a leader n1 can replicate its log at once. But the entry of term 2 is committed only together with an entry of n1's new term. When n3 returns after that, its entry of term 3 is overwritten. That entry was never committed."
  why:
    zh: |
      n1 要用比 3 更大的 term 当选：n2 在 term 3 已经投过票给 n3。
      如果在新 term 的日志到达多数派之前 n1 失效或 n3 回来参选，n3 可以当选（最后日志的 term 3 大于
      2），并覆盖 n1 的日志。这也合法，没有已提交的日志丢失。
    en: |
      n1 has to win in a term above 3, because n2 voted for n3 in term 3.
      Before the entry of the new term is on a majority, n1 may fail, or n3 may return and campaign. Then n3
      may win, because its last term 3 is larger than 2, and overwrite n1's entry. That is legal too, and no
      committed entry is lost.
  sources: ["paper 5.4.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules:
    preset: paper
    election_timer: manual
    noop_on_election: true
    # Each message carries one entry, so the old entry can travel alone.
    max_entries_per_append: 1
    pipelining: "off"
procedures:
  # (i) Both entries reach n2 before n3 returns.
  both-entries:
    steps:
      - wait: log(n2) = [1, 2, 4] and commit(n1) = 3
      - start: n3
      - wait: log(n3) = [1, 2, 4]
      - put: { at: n1, key: k, value: 1, expect: ok }
  # (ii) The old entry alone reaches n2, then n1 dies.
  old-entry-and-crash:
    steps:
      - wait: log(n2) = [1, 2] and match(n1, n2) = 2 and held_back(own) >= 1
      # The old entry is on a majority. The question is whether that is enough.
      - assert: commit(n1) = 2 or commit(n1) = 0
      - kill: n1
      - discard-messages: own
      - start: n3
      - elect: n3
      - put: { at: n3, key: k, value: 1, expect: ok }
      - start: n1
      - wait: last_term(n1) = term(n3) and last_term(n2) = term(n3)
  # (iii) n3 returns while n1 leads, and campaigns.
  old-entry-and-rival:
    steps:
      - wait: log(n2) = [1, 2] and match(n1, n2) = 2 and held_back(own) >= 1
      # The old entry is on a majority. The question is whether that is enough.
      - assert: commit(n1) = 2 or commit(n1) = 0
      - isolate: n1
      - start: n3
      - elect: n3
      - put: { at: n3, key: k, value: 1, expect: ok }
      - discard-messages: own
      - heal: all
      - wait: role(n1) = follower and last_term(n1) = term(n3)
steps:
  - kill: [n1, n2, n3]
  - seed-log: { node: n1, terms: [1, 2] }
  - seed-log: { node: n2, terms: [1] }
  - seed-log: { node: n3, terms: [1, 3] }
  - edit-hard-state: { node: n1, term: 2, voted-for: n1 }
  - edit-hard-state: { node: n2, term: 3, voted-for: n3 }
  - edit-hard-state: { node: n3, term: 3, voted-for: n3 }
  - start: [n1, n2]
  # n2 has voted for n3 in term 3, so n1 wins in term 4. The entry of that term has index 3. n1 sends it once and finds
  # out that n2 lacks index 2. Then n1 sends it again, after index 2.
  - hold-messages: { type: append-entries, from: n1, to: n2, index: "${{ held }}", skip: 1 }
    label: own
  - campaign: n1
  - wait: role(n1) = candidate@3 and term(n2) = 3
  - campaign: n1
  - wait: role(n1) = leader@4
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: committed-with-its-own
    # No entry has this index, so no message is held.
    values: { held: 99, story: both-entries }
    expect: safe
  - cell: copied-and-crash
    values: { held: 3, story: old-entry-and-crash }
    expect: safe
  - cell: copied-and-rival
    values: { held: 3, story: old-entry-and-rival }
    expect: safe
  - cell: counted-and-crash
    rules: { commit_only_current_term: false }
    values: { held: 3, story: old-entry-and-crash }
    expect: { violates: [leader-completeness, state-machine-safety] }
  - cell: counted-and-rival
    rules: { commit_only_current_term: false }
    values: { held: 3, story: old-entry-and-rival }
    expect: { violates: [leader-completeness, state-machine-safety] }

"""Raft (figure 2 of the paper) for the exercise `lin-kv` of Maelstrom. It has no disk, no snapshots and fixed members."""
import json
import queue
import random
import sys
import threading
import time

READS = sys.argv[1]
HEARTBEAT, ELECTION_TIMEOUT, BATCH = 0.05, 0.4, 64


class Node:
    def __init__(self, name, names):
        self.name, self.peers, self.majority = name, [other for other in names if other != name], len(names) // 2 + 1
        self.term, self.voted_for, self.leader, self.votes = 0, None, None, set()
        # An entry is a term and the message of a client. Entry 0 is never applied.
        self.log, self.committed, self.values = [(0, None)], 0, {}
        self.next, self.match = {}, {}
        self.reset_timer()

    def send(self, dest, **body):
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def reply(self, request, **body):
        self.send(request["src"], in_reply_to=request["body"]["msg_id"], **body)

    def reset_timer(self):
        self.due = time.monotonic() + ELECTION_TIMEOUT * random.uniform(1, 2)

    def last(self):
        return [self.log[-1][0], len(self.log) - 1]

    def tick(self):
        if self.leader == self.name:
            return self.replicate()
        self.term, self.voted_for, self.leader, self.votes = self.term + 1, self.name, None, set()
        self.reset_timer()
        for peer in self.peers:
            self.send(peer, type="request_vote", term=self.term, last=self.last())
        self.on_vote(self.name, {})

    def replicate(self):
        self.due = time.monotonic() + HEARTBEAT
        for peer, at in self.next.items():
            previous, entries = [self.log[at - 1][0], at - 1], self.log[at : at + BATCH]
            self.send(peer, type="append", term=self.term, previous=previous, entries=entries, commit=self.committed)
        self.count_copies()

    def receive(self, message):
        body = message["body"]
        if "term" not in body:
            return self.on_request(message)
        if body["term"] > self.term:
            if self.leader == self.name:
                self.reset_timer()
            self.term, self.voted_for, self.leader = body["term"], None, None
        if body["term"] == self.term:
            getattr(self, "on_" + body["type"])(message["src"], body)

    def on_request(self, request):
        if self.leader is None:
            self.reply(request, type="error", code=11, text="no leader")
        elif self.leader != self.name:
            print(json.dumps({**request, "dest": self.leader}), flush=True)
        elif request["body"]["type"] == "read" and READS == "leader":
            self.reply(request, **self.apply(request["body"]))
        else:
            self.log.append((self.term, request))
            self.replicate()

    def on_request_vote(self, candidate, body):
        if self.voted_for in (None, candidate) and body["last"] >= self.last():
            self.voted_for = candidate
            self.reset_timer()
            self.send(candidate, type="vote", term=self.term)

    def on_vote(self, voter, _):
        self.votes.add(voter)
        if self.leader is None and len(self.votes) >= self.majority:
            self.leader = self.name
            self.next, self.match = dict.fromkeys(self.peers, len(self.log)), dict.fromkeys(self.peers, 0)
            self.replicate()

    def on_append(self, leader, body):
        self.leader = leader
        self.reset_timer()
        term, at = body["previous"]
        if at >= len(self.log) or self.log[at][0] != term:
            # Committed entries are the same in every log.
            return self.send(leader, type="appended", term=self.term, match=self.committed)
        for entry in body["entries"]:
            at += 1
            if at == len(self.log) or self.log[at][0] != entry[0]:
                self.log[at:] = [entry]
        self.commit(min(body["commit"], at))
        self.send(leader, type="appended", term=self.term, match=at)

    def on_appended(self, follower, body):
        self.match[follower] = max(self.match[follower], body["match"])
        self.next[follower] = self.match[follower] + 1
        self.count_copies()

    def count_copies(self):
        at = sorted([len(self.log) - 1, *self.match.values()])[-self.majority]
        if self.log[at][0] == self.term:
            self.commit(at)

    def commit(self, up_to):
        while self.committed < up_to:
            self.committed += 1
            request = self.log[self.committed][1]
            answer = self.apply(request["body"])
            if self.leader == self.name:
                self.reply(request, **answer)

    def apply(self, call):
        function, key = call["type"], call["key"]
        if function != "write" and key not in self.values:
            return {"type": "error", "code": 20, "text": "no such key"}
        if function == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if function == "cas" and self.values[key] != call["from"]:
            return {"type": "error", "code": 22, "text": "another value"}
        self.values[key] = call["to" if function == "cas" else "value"]
        return {"type": function + "_ok"}


def read_messages():
    for line in sys.stdin:
        inbox.put(json.loads(line))


inbox = queue.SimpleQueue()
threading.Thread(target=read_messages, daemon=True).start()
init = inbox.get()
node = Node(init["body"]["node_id"], init["body"]["node_ids"])
node.reply(init, type="init_ok")
while True:
    try:
        node.receive(inbox.get(timeout=max(0, node.due - time.monotonic())))
    except queue.Empty:
        node.tick()

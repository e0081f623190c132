package main

import (
	"sort"
	"time"
)

const (
	maxBatchEntries = 64
	maxBatchBytes   = 1 << 20
)

// propose appends a command, and returns its index. The leader syncs it while the peers receive it.
func (n *node) propose(c command) uint64 {
	index := n.log.add(entry{n.term, c})
	notify(n.dirty)
	n.wakePeers()
	return index
}

func (n *node) wakePeers() {
	for _, p := range n.peers {
		notify(p.wake)
	}
}

// flushLoop syncs the proposals that have gathered, all at once.
func (n *node) flushLoop() {
	for range n.dirty {
		n.mu.Lock()
		if n.role == leader {
			n.log.flush()
			n.advanceCommit()
		}
		n.mu.Unlock()
	}
}

// replicateLoop keeps at most one request in flight to a peer.
func (n *node) replicateLoop(p *peer) {
	heartbeat := time.NewTicker(heartbeatInterval)
	for {
		select {
		case <-p.wake:
		case <-heartbeat.C:
		}
		if n.replicate(p) != nil {
			time.Sleep(heartbeatInterval)
		}
	}
}

// replicate sends a peer its next entries, or the snapshot. It releases the mutex during the call.
func (n *node) replicate(p *peer) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.role != leader {
		return nil
	}
	term, round, next := n.term, n.readRound, p.next
	path, timeout, sent := "/snapshot", snapshotTimeout, n.snap.Index
	var req any = snapshotRequest{term, n.snap}
	if next > n.log.base {
		entries := n.batch(next)
		path, timeout, sent = "/append", rpcTimeout, next-1+uint64(len(entries))
		req = appendRequest{term, next - 1, n.log.term(next - 1), n.commit, entries}
	}

	var reply appendReply
	n.mu.Unlock()
	err := call(p.address, path, timeout, req, &reply)
	n.mu.Lock()

	if err == nil && reply.Term > n.term {
		n.becomeFollower(reply.Term)
	}
	if err != nil || !n.leads(term) {
		return err
	}
	// A rejection in this term also confirms that this node leads.
	p.heard, p.readRound = time.Now(), round
	if reply.Success {
		p.next, p.match = sent+1, sent
		if bug == "match-own-last" {
			p.match = n.log.last()
		}
		n.advanceCommit()
	} else {
		p.next = lower(reply.Next, n.log.last()+1)
	}
	if p.next != next && p.next <= n.log.last() {
		notify(p.wake)
	}
	n.changed.Broadcast()
	return nil
}

// batch copies a bounded number of entries, starting at an index.
func (n *node) batch(index uint64) (entries []entry) {
	for size := 0; index <= n.log.last() && len(entries) < maxBatchEntries && size < maxBatchBytes; index++ {
		e := n.log.at(index)
		entries = append(entries, e)
		size += len(e.Command.Key) + len(e.Command.Value) + len(e.Command.Expected)
	}
	return entries
}

// advanceCommit commits what a majority has on disk, provided that it ends with an entry of this term.
func (n *node) advanceCommit() {
	matches := []uint64{n.log.stable}
	for _, p := range n.peers {
		matches = append(matches, p.match)
	}
	sort.Slice(matches, func(i, j int) bool { return matches[i] > matches[j] })
	index := matches[len(matches)/2]
	if n.log.term(index) == n.term || bug == "commit-old-term" {
		n.commitTo(index)
	}
}

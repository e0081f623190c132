package main

import (
	"bytes"
	"errors"
	"time"
)

const clientTimeout = 2 * time.Second

var (
	errNotLeader = errors.New("not the leader") // The call has had no effect, and never will.
	errTimeout   = errors.New("timeout")        // The outcome of the call is unknown.
	errMismatch  = errors.New("the key holds another value")
	errMissing   = errors.New("no such key")
)

// A command is a "put" or a "cas". The zero value is the no-op of a new leader.
type command struct {
	Op       string `json:",omitempty"`
	Key      string `json:",omitempty"`
	Value    []byte `json:",omitempty"`
	Expected []byte `json:",omitempty"`
}

// A waiter is a client whose command was appended in a term.
type waiter struct {
	term   uint64
	result chan error
}

// commitTo raises the commit index, applies the entries, and answers their clients.
func (n *node) commitTo(index uint64) {
	if index <= n.commit {
		return
	}
	n.commit = index
	for n.applied < n.commit {
		n.applied++
		e := n.log.at(n.applied)
		result := n.apply(e.Command)
		if w, ok := n.waiters[n.applied]; ok {
			if w.term != e.Term && bug != "reply-by-index" {
				// Another entry is committed at this index, so that of the client never will be.
				result = errNotLeader
			}
			w.result <- result
			delete(n.waiters, n.applied)
		}
	}
	if n.applied >= n.log.base+snapshotEvery {
		n.takeSnapshot()
	}
	n.changed.Broadcast()
}

func (n *node) apply(c command) error {
	if old, ok := n.data[c.Key]; c.Op == "cas" && (!ok || !bytes.Equal(old, c.Expected)) {
		return errMismatch
	}
	if c.Op != "" {
		n.data[c.Key] = c.Value
	}
	return nil
}

// handleUpdate replicates a command, and waits for its result.
func (n *node) handleUpdate(c command) error {
	n.mu.Lock()
	if n.role != leader {
		n.mu.Unlock()
		return errNotLeader
	}
	index, w := n.propose(c), waiter{n.term, make(chan error, 1)}
	n.waiters[index] = w
	n.mu.Unlock()

	timer := time.NewTimer(clientTimeout)
	defer timer.Stop()
	select {
	case result := <-w.result:
		return result
	case <-timer.C:
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.waiters[index] == w {
		delete(n.waiters, index)
	}
	return errTimeout
}

// handleRead returns the value of a key. A local read may be stale.
func (n *node) handleRead(key string, local bool) ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !local {
		if err := n.readIndex(); err != nil {
			return nil, err
		}
	}
	value, ok := n.data[key]
	if !ok {
		return nil, errMissing
	}
	return value, nil
}

// readIndex waits until the state machine holds every write that was acknowledged before the call.
func (n *node) readIndex() error {
	term, deadline := n.term, time.Now().Add(clientTimeout)
	await := func(done func() bool) error {
		for n.leads(term) {
			if done() {
				return nil
			}
			if time.Now().After(deadline) {
				return errTimeout
			}
			n.changed.Wait()
		}
		return errNotLeader
	}
	// A new leader knows the commit index only when it has committed an entry of its own term.
	err := await(func() bool { return n.log.term(n.commit) == term || bug == "read-before-no-op" })
	if err != nil || bug == "read-without-quorum" {
		return err
	}
	// Only replies to requests that are sent from now on prove that no newer leader has come before this read.
	n.readRound++
	index, round := n.commit, n.readRound
	n.wakePeers()
	return await(func() bool {
		return n.applied >= index && n.quorum(func(p *peer) bool { return p.readRound >= round })
	})
}

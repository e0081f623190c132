package main

import (
	"log"
	"math/rand"
	"sync"
	"time"
)

const (
	tickInterval      = 10 * time.Millisecond
	heartbeatInterval = 50 * time.Millisecond
	electionTimeout   = 300 * time.Millisecond // A node waits between once and twice this long.
)

const (
	follower     = "follower"
	preCandidate = "pre-candidate"
	candidate    = "candidate"
	leader       = "leader"
)

// A ballot is the content of the vote file.
type ballot struct {
	Term uint64
	Vote string
}

// A peer is what a leader knows about another node.
type peer struct {
	address     string
	wake        chan struct{}
	next, match uint64
	readRound   uint64 // This is the latest round of reads for which the peer has confirmed the leader.
	heard       time.Time
}

// A node is one member of the cluster. The mutex guards all that changes. Goroutines and request
// handlers take it, and all other methods expect it to be held.
type node struct {
	mu      sync.Mutex
	changed *sync.Cond // Reads wait on this for replies, commits and ticks.
	dirty   chan struct{}
	id, dir string
	preVote bool
	peers   []*peer

	term uint64
	vote string
	log  *wal
	snap snapshot

	role            string
	votes           map[string]bool
	deadline        time.Time // The node campaigns at this time.
	heardLeader     time.Time
	commit, applied uint64
	readRound       uint64
	data            map[string][]byte
	waiters         map[uint64]waiter
}

// newNode recovers a node from its data directory.
func newNode(id string, others map[string]bool, dir string, preVote bool) *node {
	n := &node{id: id, dir: dir, preVote: preVote, role: follower, dirty: make(chan struct{}, 1), waiters: map[uint64]waiter{}}
	n.changed = sync.NewCond(&n.mu)
	for address := range others {
		n.peers = append(n.peers, &peer{address: address, wake: make(chan struct{}, 1)})
	}
	prepareDir(dir)
	var b ballot
	load(dir, voteFile, &b)
	load(dir, snapshotFile, &n.snap)
	n.term, n.vote = b.Term, b.Vote
	n.log = openWAL(dir, n.snap, n.term == 0)
	if n.term < n.log.term(n.log.last()) {
		log.Fatal("fatal: the vote file is older than the log")
	}
	n.restore()
	n.resetDeadline()
	log.Printf("recovered term %d, snapshot %d, last index %d", n.term, n.snap.Index, n.log.last())
	return n
}

func (n *node) start() {
	go n.tickLoop()
	go n.flushLoop()
	for _, p := range n.peers {
		go n.replicateLoop(p)
	}
}

func (n *node) tickLoop() {
	for range time.Tick(tickInterval) {
		n.mu.Lock()
		if n.role != leader && time.Now().After(n.deadline) {
			n.campaign(n.preVote)
		}
		if n.role == leader && n.preVote && !n.quorum(func(p *peer) bool { return time.Since(p.heard) < 2*electionTimeout }) {
			n.becomeFollower(n.term)
		}
		n.changed.Broadcast()
		n.mu.Unlock()
	}
}

// quorum reports whether this node and the peers that pass a test form a majority.
func (n *node) quorum(test func(*peer) bool) bool {
	count := 1
	for _, p := range n.peers {
		if test(p) {
			count++
		}
	}
	return 2*count > len(n.peers)+1
}

func (n *node) leads(term uint64) bool { return n.role == leader && n.term == term }

func (n *node) resetDeadline() {
	n.deadline = time.Now().Add(electionTimeout + time.Duration(rand.Int63n(int64(electionTimeout))))
}

// setBallot durably changes the term and the vote.
func (n *node) setBallot(term uint64, vote string) {
	n.term, n.vote = term, vote
	if bug == "vote-not-saved" {
		vote = ""
	}
	save(n.dir, voteFile, ballot{term, vote})
}

// becomeFollower steps down. The vote stays unless the term grows.
func (n *node) becomeFollower(term uint64) {
	if term > n.term {
		n.setBallot(term, "")
	}
	if n.role == leader {
		// A follower vouches for its whole log, so the last proposals must be durable first.
		n.log.flush()
		n.resetDeadline()
	}
	if n.role != follower {
		log.Printf("became follower in term %d", n.term)
	}
	n.role = follower
}

// notify wakes the goroutine that waits on a channel, and never blocks.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

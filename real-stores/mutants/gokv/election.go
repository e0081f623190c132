package main

import (
	"log"
	"time"
)

type voteRequest struct {
	Pre                       bool
	From                      string
	Term, LastIndex, LastTerm uint64
}

type voteReply struct {
	Term    uint64
	Granted bool
}

// campaign starts an election for the next term. A pre-vote changes neither terms nor votes.
func (n *node) campaign(pre bool) {
	req := voteRequest{pre, n.id, n.term + 1, n.log.last(), n.log.term(n.log.last())}
	n.role = preCandidate
	if !pre {
		n.role = candidate
		n.setBallot(req.Term, n.id)
	}
	log.Printf("became %s for term %d", n.role, req.Term)
	n.votes = map[string]bool{}
	n.resetDeadline()
	for _, p := range n.peers {
		go n.askForVote(p, req)
	}
	n.countVotes()
}

func (n *node) askForVote(p *peer, req voteRequest) {
	var reply voteReply
	if call(p.address, "/vote", rpcTimeout, req, &reply) != nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if reply.Term > n.term {
		n.becomeFollower(reply.Term)
		return
	}
	current := n.role == candidate && req.Term == n.term
	if bug == "late-votes-count" {
		current = n.role == candidate
	}
	if req.Pre {
		current = n.role == preCandidate && req.Term == n.term+1
	}
	if current && reply.Granted {
		n.votes[p.address] = true
		n.countVotes()
	}
}

func (n *node) countVotes() {
	if !n.quorum(func(p *peer) bool { return n.votes[p.address] }) {
		return
	}
	if n.role == preCandidate {
		n.campaign(false)
		return
	}
	n.role = leader
	log.Printf("became leader in term %d", n.term)
	for _, p := range n.peers {
		p.next, p.match, p.readRound, p.heard = n.log.last()+1, 0, 0, time.Now()
	}
	n.propose(command{})
}

func (n *node) handleVote(req voteRequest) voteReply {
	n.mu.Lock()
	defer n.mu.Unlock()
	lastTerm := n.log.term(n.log.last())
	upToDate := req.LastTerm > lastTerm || req.LastTerm == lastTerm && req.LastIndex >= n.log.last()
	if bug == "longest-log-wins" {
		upToDate = req.LastIndex >= n.log.last()
	}
	if req.Pre {
		hasLeader := n.role == leader || time.Since(n.heardLeader) < electionTimeout
		return voteReply{n.term, req.Term > n.term && upToDate && !hasLeader}
	}
	if req.Term > n.term {
		n.becomeFollower(req.Term)
	}
	granted := req.Term == n.term && upToDate && (n.vote == "" || n.vote == req.From)
	if granted {
		n.setBallot(n.term, req.From)
		n.becomeFollower(n.term)
		n.resetDeadline()
	}
	return voteReply{n.term, granted}
}

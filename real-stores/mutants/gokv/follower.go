package main

import "time"

type appendRequest struct {
	Term, PrevIndex, PrevTerm, Commit uint64
	Entries                           []entry
}

// An appendReply answers entries or a snapshot. After a rejection, Next is the index to try.
type appendReply struct {
	Term    uint64
	Success bool
	Next    uint64
}

// leaderIsAlive postpones the next election. Handlers call it last, so that time spent on the disk does not count.
func (n *node) leaderIsAlive() {
	n.heardLeader = time.Now()
	n.resetDeadline()
}

func (n *node) handleAppend(req appendRequest) appendReply {
	n.mu.Lock()
	defer n.mu.Unlock()
	if req.Term < n.term {
		return appendReply{Term: n.term}
	}
	n.becomeFollower(req.Term)
	defer n.leaderIsAlive()

	switch {
	case req.PrevIndex < n.log.base:
		return appendReply{Term: n.term, Next: n.log.base + 1}
	case req.PrevIndex > n.log.last():
		return appendReply{Term: n.term, Next: n.log.last() + 1}
	case n.log.term(req.PrevIndex) != req.PrevTerm:
		// The leader can skip the whole term that conflicts.
		first := req.PrevIndex
		for first > n.log.base+1 && n.log.term(first-1) == n.log.term(req.PrevIndex) {
			first--
		}
		return appendReply{Term: n.term, Next: first}
	}

	if bug == "always-truncate" {
		n.log.truncate(req.PrevIndex)
	}
	matched := req.PrevIndex
	for _, e := range req.Entries {
		if n.log.term(matched+1) != e.Term {
			n.log.truncate(matched)
			n.log.add(e)
		}
		matched++
	}
	if bug == "ack-without-fsync" {
		n.log.write()
	} else {
		n.log.flush()
	}

	// Entries beyond this request may be left over from an older leader.
	if bug == "commit-past-match" {
		matched = n.log.last()
	}
	n.commitTo(lower(req.Commit, matched))
	return appendReply{Term: n.term, Success: true}
}

package main

import "log"

// snapshotEvery is the number of applied entries after which a node compacts its log.
const snapshotEvery = 256

// A snapshot is the state after the entry at Index. It never changes, so it can be sent without the mutex.
type snapshot struct {
	Index, Term uint64
	Data        map[string][]byte
}

type snapshotRequest struct {
	Term     uint64
	Snapshot snapshot
}

func (n *node) takeSnapshot() {
	n.snap = snapshot{n.applied, n.log.term(n.applied), clone(n.data)}
	n.saveSnapshot()
	log.Printf("took snapshot at %d", n.snap.Index)
}

// saveSnapshot makes the snapshot durable, and then drops the entries that it covers.
func (n *node) saveSnapshot() {
	if bug == "compact-first" {
		n.log.compact(n.snap.Index, n.snap.Term)
		save(n.dir, snapshotFile, n.snap)
		return
	}
	save(n.dir, snapshotFile, n.snap)
	n.log.compact(n.snap.Index, n.snap.Term)
}

// restore resets the state machine to the snapshot.
func (n *node) restore() {
	n.data, n.commit, n.applied = clone(n.snap.Data), n.snap.Index, n.snap.Index
}

func (n *node) handleSnapshot(req snapshotRequest) appendReply {
	n.mu.Lock()
	defer n.mu.Unlock()
	if req.Term < n.term {
		return appendReply{Term: n.term}
	}
	n.becomeFollower(req.Term)
	defer n.leaderIsAlive()

	needed := req.Snapshot.Index > n.commit
	if bug == "install-blindly" {
		needed = true
		n.log.truncate(n.log.base)
	}
	if needed {
		n.snap = req.Snapshot
		n.saveSnapshot()
		n.restore()
		log.Printf("installed snapshot at %d", n.snap.Index)
	}
	return appendReply{Term: n.term, Success: true}
}

// clone copies a map. It shares the values, which nothing changes in place.
func clone(data map[string][]byte) map[string][]byte {
	copied := make(map[string][]byte, len(data))
	for key, value := range data {
		copied[key] = value
	}
	return copied
}

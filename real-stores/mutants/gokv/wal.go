package main

import (
	"bytes"
	"log"
	"os"
	"path/filepath"
)

type entry struct {
	Term    uint64
	Command command
}

// A frame is a record of the log file. Its entries replace all that follows the index After.
// Each frame is synced before the next one is written, so only the last one can be torn.
type frame struct {
	After   uint64
	Entries []entry
}

// A wal holds the entries that follow the latest snapshot, in memory and in a file.
type wal struct {
	dir      string
	file     *os.File
	base     uint64 // This is the last index that the snapshot covers.
	baseTerm uint64
	entries  []entry
	stable   uint64 // The file holds the entries up to this index.
}

// openWAL recovers the log. The file can be older than the snapshot, if a crash has interrupted a compaction.
func openWAL(dir string, snap snapshot, fresh bool) *wal {
	w := &wal{dir: dir}
	data, err := os.ReadFile(filepath.Join(dir, logFile))
	if fresh && os.IsNotExist(err) {
		data, err = encode(frame{}), nil
	}
	must(err)
	torn := w.replay(data)
	if w.base > snap.Index {
		log.Fatalf("fatal: the log starts after %d, but the snapshot ends at %d", w.base, snap.Index)
	}
	if w.base == snap.Index {
		w.baseTerm = snap.Term
	}
	if bug == "torn-tail-kept" && torn && w.base == snap.Index {
		w.reopen()
		return w
	}
	// Writing the file anew removes a torn tail, and makes durable what was only in the page cache.
	w.compact(snap.Index, snap.Term)
	return w
}

// replay loads the frames of a log file, and reports whether the last one is torn.
func (w *wal) replay(data []byte) (torn bool) {
	for i, record := range bytes.SplitAfter(data, []byte("\n")) {
		var f frame
		intact := decode(record, &f)
		if i == 0 {
			w.base = f.After
		}
		if !intact && i > 0 {
			torn = torn || len(record) > 0
			continue
		}
		if !intact || torn || f.After < w.base || f.After > w.last() {
			log.Fatal("fatal: the log is damaged before its tail")
		}
		if bug == "replay-keeps-conflicts" {
			known := lower(w.last()-f.After, uint64(len(f.Entries)))
			f = frame{w.last(), f.Entries[known:]}
		}
		w.truncate(f.After)
		w.entries = append(w.entries, f.Entries...)
	}
	return torn
}

func (w *wal) last() uint64 { return w.base + uint64(len(w.entries)) }

func (w *wal) at(index uint64) entry { return w.entries[index-w.base-1] }

// term returns the term at an index, or 0 if the log does not know it.
func (w *wal) term(index uint64) uint64 {
	switch {
	case index < w.base || index > w.last():
		return 0
	case index == w.base:
		return w.baseTerm
	}
	return w.at(index).Term
}

// add appends an entry in memory, and returns its index. The next flush writes it.
func (w *wal) add(e entry) uint64 {
	w.entries = append(w.entries, e)
	return w.last()
}

// truncate drops all entries after an index. The next frame records that in the file.
func (w *wal) truncate(after uint64) {
	w.entries = w.entries[:after-w.base]
	w.stable = lower(w.stable, after)
}

// write hands the new entries to the operating system, and reports whether there were any.
func (w *wal) write() bool {
	if w.stable == w.last() {
		return false
	}
	_, err := w.file.Write(encode(frame{w.stable, w.entries[w.stable-w.base:]}))
	must(err)
	w.stable = w.last()
	return true
}

// flush makes all entries durable.
func (w *wal) flush() {
	if w.write() {
		must(w.file.Sync())
	}
}

// compact drops what a durable snapshot covers. Later entries stay only if the log agrees with the snapshot.
func (w *wal) compact(index, term uint64) {
	var rest []entry
	if w.term(index) == term {
		rest = append(rest, w.entries[index-w.base:]...)
	}
	w.base, w.baseTerm, w.entries = index, term, rest
	save(w.dir, logFile, frame{index, rest})
	w.reopen()
}

func (w *wal) reopen() {
	if w.file != nil {
		must(w.file.Close())
	}
	file, err := os.OpenFile(filepath.Join(w.dir, logFile), os.O_WRONLY|os.O_APPEND, 0)
	must(err)
	w.file, w.stable = file, w.last()
}

func lower(a, b uint64) uint64 {
	if a < b {
		return a
	}
	return b
}

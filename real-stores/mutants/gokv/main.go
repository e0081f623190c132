// Gokv is a small Raft key-value store with planted mistakes, of which the flag -bug switches on one.
package main

import (
	"flag"
	"log"
	"math/rand"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	clientPort = "8000"
	peerPort   = "7000"
)

// bug names the mistake that is switched on. It does not change after the start.
var bug string

var knownBugs = map[string]bool{
	"none": true, "vote-not-saved": true, "longest-log-wins": true, "late-votes-count": true,
	"ack-without-fsync": true, "torn-tail-kept": true, "replay-keeps-conflicts": true,
	"always-truncate": true, "match-own-last": true, "commit-old-term": true, "commit-past-match": true,
	"read-without-quorum": true, "read-before-no-op": true, "reply-by-index": true,
	"compact-first": true, "snapshot-without-fsync": true, "install-blindly": true,
}

func main() {
	address := flag.String("address", "", "the IP address of this node, which is also its name")
	members := flag.String("members", "", "the addresses of all nodes, separated by commas")
	dir := flag.String("data", "", "the data directory, whose parent must exist")
	preVote := flag.String("pre-vote", "off", "on or off: whether to use PreVote and CheckQuorum")
	flag.StringVar(&bug, "bug", "none", "the mistake to switch on")
	flag.Parse()
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	rand.Seed(time.Now().UnixNano())

	others := map[string]bool{}
	for _, member := range strings.Split(*members, ",") {
		others[member] = true
	}
	switch {
	case !knownBugs[bug]:
		log.Fatalf("there is no bug %q", bug)
	case *preVote != "on" && *preVote != "off":
		log.Fatal("-pre-vote must be on or off")
	case *dir == "" || others[""] || !others[*address]:
		log.Fatal("-data is required, and -members must include -address")
	}
	delete(others, *address)

	n := newNode(*address, others, *dir, *preVote == "on")
	n.start()
	go serve(*address, peerPort, n.peerAPI())
	serve(*address, clientPort, n.clientAPI())
}

func serve(address, port string, handler http.Handler) {
	server := http.Server{Addr: net.JoinHostPort(address, port), Handler: handler, IdleTimeout: time.Minute}
	log.Fatal(server.ListenAndServe())
}

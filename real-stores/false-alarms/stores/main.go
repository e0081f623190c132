// A small replicated key-value store that is meant to be correct. Its flags choose among habits that real stores have.
// This file reads the flags, and serves the HTTP API:
//
//	GET, PUT, DELETE /kv/KEY      read, write, delete. GET /kv/KEY?local reads the copy of this node
//	POST /kv/KEY?expect=OLD       compare-and-set. ?increment and ?append change a counter and a list
//	GET /ready, /status, /members
//	PUT, DELETE /members/NAME     add the member at ?address=, or remove it
//	POST /snapshot, /campaign
//
// The statuses 307, 413 and 421 prove that nothing was done. After a 504, the outcome is unknown.
package main

import (
	"flag"
	"io"
	"log"
	"net/http"
	"strings"
	"unicode/utf8"
)

const (
	clientPort = ":8000"
	valueLimit = 16 << 10
)

// A command is a call of a client or an operator, and also the content of a log entry.
type command struct {
	Kind     string
	Key      string            `json:",omitempty"`
	Value    string            `json:",omitempty"`
	Expected string            `json:",omitempty"`
	Members  map[string]string `json:",omitempty"`
}

// A result is the HTTP response to a command. The text of a redirect is the address of the leader.
type result struct {
	Status int
	Text   string
}

var (
	done    = result{200, "ok"}
	missing = result{404, "no such key"}
	refused = result{421, "not the leader"}
	unknown = result{504, "the outcome is unknown"}
	invalid = result{400, "no such request"}
)

// A replica is one node of a replication protocol.
type replica interface {
	execute(command) result
	receive(message) message
}

// check ends the node after an error that it cannot handle, such as a failed sync.
func check(err error) {
	if err != nil {
		log.Fatal("fatal: ", err)
	}
}

func parseMembers(list string) map[string]string {
	members := map[string]string{}
	for _, item := range strings.Split(list, ",") {
		if name, address, ok := strings.Cut(item, "="); ok {
			members[name] = address
		}
	}
	return members
}

func parseRequest(request *http.Request, body string) command {
	folder, key, _ := strings.Cut(strings.TrimPrefix(request.URL.Path, "/"), "/")
	query := request.URL.Query()
	switch request.Method + " " + folder {
	case "GET kv":
		if query.Has("local") {
			return command{Kind: "local-read", Key: key}
		}
		return command{Kind: "read", Key: key}
	case "PUT kv":
		return command{Kind: "write", Key: key, Value: body}
	case "DELETE kv":
		return command{Kind: "delete", Key: key}
	case "POST kv":
		for _, kind := range []string{"increment", "append"} {
			if query.Has(kind) {
				return command{Kind: kind, Key: key, Value: body}
			}
		}
		return command{Kind: "cas", Key: key, Value: body, Expected: query.Get("expect")}
	case "PUT members":
		return command{Kind: "add-member", Key: key, Value: query.Get("address")}
	case "DELETE members":
		return command{Kind: "remove-member", Key: key}
	case "GET ready", "GET status", "GET members", "POST snapshot", "POST campaign":
		return command{Kind: folder}
	}
	return command{}
}

func handler(node replica) http.HandlerFunc {
	return func(response http.ResponseWriter, request *http.Request) {
		var answer result
		body, err := io.ReadAll(request.Body)
		switch {
		case err != nil || !utf8.Valid(body):
			answer = invalid
		case len(body) > valueLimit:
			answer = result{413, "the value is too large"}
		default:
			answer = node.execute(parseRequest(request, string(body)))
		}
		if answer.Status == http.StatusTemporaryRedirect {
			response.Header().Set("Location", "http://"+answer.Text+clientPort+request.RequestURI)
		}
		response.WriteHeader(answer.Status)
		io.WriteString(response, answer.Text)
	}
}

func main() {
	name := flag.String("name", "", "the name of this node")
	address := flag.String("address", "", "its IP address")
	members := flag.String("members", "", "the founders, as NAME=ADDRESS,... A node that joins later has none")
	data := flag.String("data", "", "the data directory")
	engine := flag.String("storage", "journal", "journal, sqlite, bbolt or lmdb")
	habit := flag.String("habit", forwarding, "forwarding, leader-only, redirects or leader-refuses for Raft, or quorum")
	cleanup := flag.Bool("cleanup", false, "the Raft leader removes dead members")
	flag.Parse()
	log.SetFlags(0)

	disk := openStorage(*engine, *data)
	var node replica
	switch *habit {
	case "quorum":
		node = &quorum{name: *name, members: parseMembers(*members), disk: disk}
	case forwarding, leaderOnly, redirects, leaderRefuses:
		node = startRaft(*name, parseMembers(*members), disk, *habit, *cleanup)
	default:
		log.Fatalf("there is no habit %q", *habit)
	}
	go servePeers(*address, node)
	check(http.ListenAndServe(*address+clientPort, handler(node)))
}

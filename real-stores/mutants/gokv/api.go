package main

import (
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"
)

const maxValueBytes = 1 << 20

var statusOf = map[error]int{
	errNotLeader: http.StatusMisdirectedRequest,
	errTimeout:   http.StatusGatewayTimeout,
	errMismatch:  http.StatusConflict,
	errMissing:   http.StatusNotFound,
}

func (n *node) clientAPI() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/status", n.serveStatus)
	mux.HandleFunc("/kv/", n.serveKey)
	return mux
}

func (n *node) serveStatus(w http.ResponseWriter, _ *http.Request) {
	n.mu.Lock()
	status := map[string]any{"role": n.role, "term": n.term, "commit": n.commit, "applied": n.applied, "last_index": n.log.last()}
	n.mu.Unlock()
	json.NewEncoder(w).Encode(status)
}

func (n *node) serveKey(w http.ResponseWriter, r *http.Request) {
	key, query := strings.TrimPrefix(r.URL.Path, "/kv/"), r.URL.Query()
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueBytes))
	if err != nil || !utf8.ValidString(key) {
		http.Error(w, "the key must be UTF-8, and the value must be complete and at most 1 MiB", http.StatusBadRequest)
		return
	}
	var value []byte
	switch {
	case r.Method == http.MethodGet:
		value, err = n.handleRead(key, query.Has("local"))
	case r.Method == http.MethodPut && query.Has("expect"):
		err = n.handleUpdate(command{Op: "cas", Key: key, Value: body, Expected: []byte(query.Get("expect"))})
	case r.Method == http.MethodPut:
		err = n.handleUpdate(command{Op: "put", Key: key, Value: body})
	default:
		http.Error(w, "use GET or PUT", http.StatusMethodNotAllowed)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), statusOf[err])
		return
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(value)))
	w.Write(value)
}

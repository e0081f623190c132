package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"time"
)

const (
	rpcTimeout      = time.Second
	snapshotTimeout = 5 * time.Second
)

// peerClient reuses connections, and dials again after one has failed or timed out.
var peerClient = http.Client{Transport: &http.Transport{
	DialContext:     (&net.Dialer{Timeout: rpcTimeout}).DialContext,
	IdleConnTimeout: 30 * time.Second,
}}

// call sends a request to a peer, and decodes the reply.
func call(address, path string, timeout time.Duration, req, reply any) error {
	body, err := json.Marshal(req)
	must(err)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+net.JoinHostPort(address, peerPort)+path, bytes.NewReader(body))
	must(err)
	response, err := peerClient.Do(post)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return err
	}
	// The text of an HTTP error is not a JSON object, so it fails here.
	return json.Unmarshal(body, reply)
}

func (n *node) peerAPI() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/vote", rpc(n.handleVote))
	mux.Handle("/append", rpc(n.handleAppend))
	mux.Handle("/snapshot", rpc(n.handleSnapshot))
	return mux
}

func rpc[Request, Reply any](handle func(Request) Reply) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var req Request
		if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
			http.Error(w, "bad request: "+err.Error(), http.StatusBadRequest)
			return
		}
		json.NewEncoder(w).Encode(handle(req))
	}
}

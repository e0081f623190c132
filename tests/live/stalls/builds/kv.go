// Prints a line, and then runs two instances of a generic function and of a generic method.
package main

import (
	"os"
	"time"
)

type Log[T any] struct{ last T }

//go:noinline
func (log *Log[T]) Append(entry T) { log.last = entry }

//go:noinline
func commit[T any](entry T) { new(Log[T]).Append(entry) }

func main() {
	os.Stdout.WriteString("started\n")
	for range time.Tick(10 * time.Millisecond) {
		commit(1)
		commit("one")
	}
}

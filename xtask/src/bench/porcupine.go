// Judges one history of registers with Porcupine. porcupine.rs builds this program and writes its input.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime"
	"time"

	"github.com/anishathalye/porcupine"
)

// One call. Values are numbered: 0 is the absent value, and -1 is no value.
type call struct {
	Start, End            int64
	Needs, Excludes, Sets int
	Unknown               bool
}

func step(state, input, _ interface{}) (bool, interface{}) {
	value, c := state.(int), input.(*call)
	if (c.Needs >= 0 && c.Needs != value) || c.Excludes == value {
		return c.Unknown, state
	}
	if c.Sets >= 0 {
		return true, c.Sets
	}
	return true, state
}

func giveUpAt(bytes uint64) {
	var memory runtime.MemStats
	for range time.Tick(100 * time.Millisecond) {
		if runtime.ReadMemStats(&memory); memory.HeapAlloc > bytes {
			fmt.Println(porcupine.Unknown, 0)
			os.Exit(0)
		}
	}
}

func main() {
	var input struct {
		Keys    [][]*call
		Seconds time.Duration
		Bytes   uint64
	}
	if err := json.NewDecoder(os.Stdin).Decode(&input); err != nil {
		log.Fatal(err)
	}
	keys := make([][]porcupine.Operation, len(input.Keys))
	for key, calls := range input.Keys {
		for _, c := range calls {
			keys[key] = append(keys[key], porcupine.Operation{Input: c, Call: c.Start, Return: c.End})
		}
	}
	model := porcupine.Model{
		Partition: func([]porcupine.Operation) [][]porcupine.Operation { return keys },
		Init:      func() interface{} { return 0 },
		Step:      step,
		Hash:      func(state interface{}) uint64 { return uint64(state.(int)) },
	}
	go giveUpAt(input.Bytes)
	begun := time.Now()
	result := porcupine.CheckOperationsTimeout(model, nil, input.Seconds*time.Second)
	fmt.Println(result, time.Since(begun).Seconds()*1e3)
}

// Package vitals lets a test read the heap and the goroutines of a running program, which Drover itself does not export.
// The program calls Serve. The test enters the program's network namespace, dials Address, and calls Read.
package vitals

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"runtime/metrics"
	"runtime/pprof"
)

// Vitals describe a process after a garbage collection.
type Vitals struct {
	LiveHeap   int64 // in bytes
	Goroutines int64
	OpenFiles  int64

	// For "go tool pprof -base", which shows where the growth is.
	HeapProfile      []byte
	GoroutineProfile []byte
}

func init() { runtime.MemProfileRate = 4 << 10 } // the default of 512 KiB would miss a slow leak

// Address returns the abstract Unix socket of the process that has this pid in its own namespace. No sandbox hides it.
func Address(pid int) string { return fmt.Sprint("@drover-vitals-", pid) }

// Serve answers each connection with the Vitals of this process. If it fails, the test's connection fails too.
func Serve() {
	listener, err := net.Listen("unix", Address(os.Getpid()))
	if err != nil {
		return
	}
	defer listener.Close()

	for {
		c, err := listener.Accept()
		if err != nil {
			return
		}

		if v, err := measure(); err == nil {
			_ = json.NewEncoder(c).Encode(v)
		}
		c.Close()
	}
}

// Read decodes what Serve sends.
func Read(r io.Reader) (Vitals, error) {
	var v Vitals
	err := json.NewDecoder(r).Decode(&v)
	return v, err
}

func measure() (Vitals, error) {
	// A sync.Pool keeps its items through one collection.
	runtime.GC()
	runtime.GC()

	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)

	files, err := os.ReadDir("/proc/self/fd")

	var heap, goroutines bytes.Buffer
	err = errors.Join(err, pprof.Lookup("heap").WriteTo(&heap, 0), pprof.Lookup("goroutine").WriteTo(&goroutines, 0))

	return Vitals{
		LiveHeap:         int64(live[0].Value.Uint64()),
		Goroutines:       int64(runtime.NumGoroutine()),
		OpenFiles:        int64(len(files)),
		HeapProfile:      heap.Bytes(),
		GoroutineProfile: goroutines.Bytes(),
	}, err
}

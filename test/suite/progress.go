package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"
)

const progressInterval = 20 * time.Second

// A progress counts the tests of a slice while its commands run. A package prints its result only
// at its end, which can be minutes away.
type progress struct {
	mu       sync.Mutex      // protects the fields below
	total    int             // the tests that the slice selects
	pending  map[string]bool // the selected tests that have not ended, by "folder test"
	packages []string        // the packages that run, the oldest first
}

func newProgress(s slice, tests []test) *progress {
	pending := map[string]bool{}
	for _, t := range tests {
		if slices.ContainsFunc(s.commands, func(c command) bool { return c.selects(t) }) {
			pending[t.String()] = true
		}
	}

	return &progress{total: len(pending), pending: pending}
}

func (p *progress) add(e event) {
	p.mu.Lock()
	defer p.mu.Unlock()

	switch e.Action {
	case "start":
		p.packages = append(p.packages, e.name())
	case "pass", "fail", "skip":
		delete(p.pending, e.name())
		p.packages = slices.DeleteFunc(p.packages, func(folder string) bool { return folder == e.name() })
	}
}

func (p *progress) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()

	var line strings.Builder
	fmt.Fprintf(&line, "%d of %d tests done, ", p.total-len(p.pending), p.total)

	switch len(p.packages) {
	case 0:
		line.WriteString("compiling")
	case 1:
		fmt.Fprintf(&line, "in %s", p.packages[0])
	default:
		fmt.Fprintf(&line, "in %s and %d more", p.packages[0], len(p.packages)-1)
	}

	return line.String()
}

// show prints a line every progressInterval, until the caller calls stop.
func (p *progress) show(w io.Writer) (stop func()) {
	began := time.Now()
	ticks := time.Tick(progressInterval)
	done := make(chan struct{})

	var printer sync.WaitGroup
	printer.Go(func() {
		for {
			select {
			case <-ticks:
				fmt.Fprintf(w, "%-7s %s\n", minutes(time.Since(began)), p)
			case <-done:
				return
			}
		}
	})

	return func() {
		close(done)
		printer.Wait()
	}
}

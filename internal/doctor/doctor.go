// Package doctor finds the mistakes that keep a director's clients from being served, and names their causes. It works
// on Drover's data path and on the kernel's ip_vs, and changes neither.
package doctor

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A Check returns the problems that it finds in the facts. It does no I/O.
type Check func(*Facts) []status.Problem

// checks are the checks that every examination runs.
var checks = []Check{}

// Options are a Doctor's settings.
type Options struct {
	NoProbes bool    // send no packet
	Checks   []Check // to run after the built-in ones
}

// A Report is the result of an examination.
type Report struct {
	Problems []status.Problem
	Unknown  []string // what could not be examined, and why; one line each
	Facts    *Facts
}

// Examine looks at a director once. It probes every real server, so it needs no traffic, and takes a few seconds. It
// returns an error only if it can't read the services or the host's addresses.
func Examine(ctx context.Context, source Source, o Options) (*Report, error) {
	director, err := source.Read(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the services: %w", err)
	}
	name, _ := os.Hostname()
	r := &Report{Facts: &Facts{Director: *director, At: time.Now(), Host: Host{Name: name}}}
	for _, check := range append(checks[:len(checks):len(checks)], o.Checks...) {
		r.Problems = append(r.Problems, check(r.Facts)...)
	}
	return r, nil
}

package site

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/load"
)

const (
	pollEvery   = time.Second
	pollTimeout = 3 * time.Second
	// reportAge is how old the load in a director's snapshot can be: the agent measures over a second, and the director
	// asks once a second. Earlier snapshots describe the time before the test.
	reportAge = 2 * time.Second
)

// The values of Measurement.SharesFrom.
const (
	FromDirector = "director"
	FromHeader   = "header"
)

// A Measurement is the result of a test, with what the site's machines did meanwhile.
type Measurement struct {
	*load.Result
	SharesFrom string    `json:"shares_from,omitempty"`
	Machines   []Machine `json:"machines"` // the last is the load generator
	// PinnedBy says what kept the test on one of several servers, such as persistence.
	PinnedBy string `json:"pinned_by,omitempty"`
	// GeneratorCPU is how much this process used of the cores that it may use, from 0 to 1.
	GeneratorCPU float64  `json:"generator_cpu"`
	Notes        []string `json:"notes"` // what is unknown or inexact, and why
}

// A Watcher runs tests against one address, and watches the site meanwhile.
type Watcher struct {
	Director Director // nil if there is none
	// Service is the director's service that gets the load. Start finds it if it is empty.
	Service string
	// Generator returns this machine's load since the previous call, or nil.
	Generator func() *status.Usage

	idle     []Machine
	noShares string // why there is no Service
}

// Start finds the service for the address, and reads the idle site. It returns an error if the
// director can't be read, or does not have the Service that was set.
func (w *Watcher) Start(ctx context.Context, address netip.AddrPort) error {
	w.Generator()
	if w.Director == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, 3*pollTimeout)
	defer cancel()

	services, err := w.Director.Services(ctx, rules.ServiceFilter{Service: w.Service})
	if err != nil {
		return err
	}

	if w.Service != "" && len(services) == 1 {
		w.Service = services[0].Service // as the director spells it
	} else {
		w.Service = serviceFor(services, address)
	}

	if w.Service == "" && len(services) > 0 {
		w.noShares = fmt.Sprintf("The shares are unknown, because the director has no service at %v. Name the service with --service.", address)
	}

	if s, err := w.Director.Status(ctx); err == nil {
		w.idle = machinesOf(s, w.Service)
	}

	return nil
}

// Measure runs a test. It returns an error only for invalid options.
func (w *Watcher) Measure(ctx context.Context, o load.Options) (*Measurement, error) {
	seen := &watch{Watcher: w}
	seen.readCounters(ctx)
	w.Generator()

	polling, stop := context.WithCancel(ctx)
	var poller sync.WaitGroup
	poller.Go(func() { seen.poll(polling, o.Duration) })

	before := processTime()
	r, err := load.Run(ctx, o)
	used := processTime() - before

	stop()
	poller.Wait()
	if err != nil {
		return nil, err
	}

	m := &Measurement{Result: r, Notes: []string{}, GeneratorCPU: cpuShare(used, time.Since(r.Started))}
	ctx = context.WithoutCancel(ctx) // an interrupted test has shares too
	seen.readCounters(ctx)

	if len(seen.local) == 0 {
		seen.readReports(ctx)
		if len(seen.means) > 0 {
			m.Notes = append(m.Notes, "The test was too short for the agents' reports: the machines' load may be from before it.")
		}
	}

	m.Machines = slices.Concat(seen.means.machines(w.idle), seen.local.machines(nil))

	// This machine's services may have no director, and so no reports. One that the user has named must answer.
	if _, named := w.Director.(*client); seen.errReports != nil && (named || len(w.idle) > 0) {
		m.Notes = append(m.Notes, fmt.Sprintf("Some reports are missing, because the director did not answer: %v.",
			seen.errReports))
	}

	seen.addShares(m, o)
	return m, nil
}

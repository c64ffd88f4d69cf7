package site

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A watch is what a Watcher collects during one test.
type watch struct {
	*Watcher
	counter counter
	means   means
	local   means
	names   map[netip.Addr]string
	pinned  string // see pinnedBy
	// the latest failures to read the counters and the reports
	errCounters, errReports error
}

// poll reads the director once a second. It takes reports only while they describe the time of sending.
func (w *watch) poll(ctx context.Context, sending time.Duration) {
	for start := time.Now(); sleep.For(ctx, pollEvery) == nil; {
		if since := time.Since(start); since >= reportAge && since <= sending+pollEvery/2 {
			w.readReports(context.WithoutCancel(ctx))
		}
		w.readCounters(context.WithoutCancel(ctx))
	}
}

func (w *watch) readCounters(ctx context.Context) {
	if w.Director == nil || w.Service == "" {
		return
	}

	firstReadFailed := w.counter.last == nil && w.errCounters != nil
	if firstReadFailed {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()

	services, err := w.Director.Services(ctx, rules.ServiceFilter{Service: w.Service})
	if err == nil && len(services) != 1 {
		err = errors.New("the service is gone")
	}

	w.errCounters = err
	if err == nil {
		w.counter.read(services[0])
		w.pinned = pinnedBy(services[0])
	}
}

func (w *watch) readReports(ctx context.Context) {
	w.local.add(Machine{
		Name:    "this machine",
		Role:    RoleGenerator,
		Usage:   w.Generator(),
		Missing: "its load is unknown",
	})

	if w.Director == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()

	s, err := w.Director.Status(ctx)
	if err != nil {
		w.errReports = err
		return
	}

	w.means.add(machinesOf(s, w.Service)...)
	w.names = namesOf(s)
}

// addShares prefers a header, which counts only the test's own requests.
func (w *watch) addShares(m *Measurement, o load.Options) {
	note := w.noShares
	switch {
	case o.ServerHeader != "":
		m.SharesFrom = FromHeader
		note = ""
	case w.errCounters != nil:
		note = fmt.Sprintf("The shares are unknown, because the director did not answer: %v.", w.errCounters)
	case w.counter.last != nil:
		m.SharesFrom = FromDirector
		m.Servers, note = w.counter.shares(m.Connections, w.names)
	case note == "":
		note = "The servers' shares are unknown: name a director with --director, or a response header with --server-header."
	}

	if note != "" {
		m.Notes = append(m.Notes, note)
	}

	m.PinnedBy = w.pinned
	if m.PinnedBy != "" {
		m.Notes = append(m.Notes, "This test measures one server, not the site: "+m.PinnedBy+" keeps a client on one server.")
	}
}

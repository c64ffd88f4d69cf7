// Package migrate moves a running director between ip_vs and BPF, with its connections. It judges the result by the
// traffic, and goes back if that stops. docs/design/packets.md#moving-between-the-two explains the order of the steps.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A Move is one run.
type Move struct {
	Host Host
	To   active.Kind
	// Access and Marks are netfilter's rules in BPF's form. BPF keeps its own if they are empty.
	Access []lvs.AccessRule
	Marks  []lvs.MarkRule
	Watch  time.Duration // how long to watch the traffic, before and after the switch
	Say    func(step string)

	journal *Journal
}

// A Result says how a Move has ended.
type Result struct {
	On          active.Kind `json:"data_path"` // what forwards at the end
	Connections int         `json:"connections"`
	Templates   int         `json:"templates"`
	Services    []Finding   `json:"services"` // empty if the traffic was not watched
}

// ErrStopped means that the traffic of a service has stopped on the new data path.
var ErrStopped = errors.New("traffic has stopped")

// ErrUnfinished means that a run has neither reached its goal nor gone back. Another run can do either.
var ErrUnfinished = errors.New("the move is unfinished")

// Other returns the data path that k is not.
func Other(k active.Kind) active.Kind {
	if k == active.BPF {
		return active.IPVS
	}
	return active.BPF
}

// Run moves the director to m.To. If the host has the journal of an interrupted run, it finishes or undoes that one.
//
// If a step fails, traffic stops or ctx ends, it goes back and returns the reason. If it can't, the error matches
// ErrUnfinished.
func (m *Move) Run(ctx context.Context) (Result, error) {
	r := Result{On: Other(m.To), Services: []Finding{}}
	if err := m.begin(ctx); err != nil {
		return r, err
	}

	from := Other(m.journal.To)
	var failure error
	if m.To != from {
		failure = m.try(ctx, &r)
		if failure == nil {
			r.On = m.To
			return r, unfinished(m.end(m.To))
		}
		m.Say("Going back to " + from.Name())
	}

	err := m.load(from)
	if err == nil {
		err = m.shift(from, &r)
	}
	if err == nil {
		err = m.end(from)
	}

	r.On = from
	if err != nil {
		r.On = m.Host.Current()
	}

	return r, errors.Join(failure, unfinished(err))
}

func unfinished(err error) error {
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnfinished, err)
	}
	return nil
}

// begin reads the journal, or else watches the traffic and writes one.
func (m *Move) begin(ctx context.Context) (err error) {
	m.journal, err = m.Host.Journal()
	if err != nil || m.journal != nil {
		return err
	}

	from := Other(m.To)
	j := &Journal{Format: format, To: m.To, Foreign: m.Host.Current() != from, Tunes: map[string]int32{}}
	if j.Before, err = m.watch(ctx, from); err != nil {
		return err
	}

	err = m.with(from, false, func(t Table) error {
		for _, tune := range t.Tunes() {
			j.Tunes[tune.Name] = tune.SavedValue()
		}
		return nil
	})
	if err != nil {
		return err
	}

	m.journal = j
	return m.Host.Record(j)
}

// try moves the traffic, and returns an error unless it goes on.
func (m *Move) try(ctx context.Context, r *Result) error {
	if err := m.load(m.To); err != nil {
		return err
	}

	if err := context.Cause(ctx); err != nil {
		return err
	}

	if err := m.shift(m.To, r); err != nil {
		return err
	}

	after, err := m.watch(ctx, m.To)
	if err != nil {
		return err
	}

	r.Services = judge(m.journal.Before, after)
	for _, f := range r.Services {
		if f.Verdict == Stopped {
			return fmt.Errorf("%w on %s: %s: %s", ErrStopped, m.To.Name(), f.Service, f.Evidence)
		}
	}

	return nil
}

// load loads a data path. A table that Drover has not set up first becomes the current data path,
// so that other commands don't write to the empty BPF.
func (m *Move) load(k active.Kind) error {
	if j := m.journal; j.Foreign && !j.Claimed {
		if err := m.Host.Switch(active.IPVS); err != nil {
			return err
		}

		j.Claimed = true
		if err := m.Host.Record(j); err != nil {
			return err
		}
	}

	if m.Host.Current() == k {
		return nil
	}

	m.Say("Loading " + k.Name())
	return m.Host.Load(k)
}

// end leaves the director on one data path, and removes the other and the journal.
func (m *Move) end(on active.Kind) error {
	m.Say("Clearing " + Other(on).Name())
	if err := m.Host.Switch(on); err != nil { // a kill may have come between the two records
		return err
	}

	if on == active.BPF {
		if err := m.clearIPVS(); err != nil {
			return err
		}
	}

	if err := m.Host.Unload(Other(on)); err != nil && !errors.Is(err, datapath.ErrNotLoaded) {
		return err
	}

	if j := m.journal; on == active.IPVS && j.Foreign {
		j.Claimed = false
		if err := m.Host.Record(j); err != nil {
			return err
		}

		if err := m.Host.Forget(); err != nil {
			return err
		}
	}

	return m.Host.Record(nil)
}

// clearIPVS deletes the services of ip_vs together with their connections and templates. On a later return, an old
// template would send its client to the wrong server.
func (m *Move) clearIPVS() error {
	err := m.with(active.IPVS, true, func(t Table) error {
		if err := t.SetTunes(tunes(map[string]int32{expireOrphans: 1})...); err != nil {
			return err
		}

		if err := t.Flush(); err != nil {
			return err
		}

		_ = m.Host.Sleep(context.Background(), settleTime) // the kernel expires them in the background
		return t.SetTunes(tunes(map[string]int32{expireOrphans: m.journal.Tunes[expireOrphans]})...)
	})
	if errors.Is(err, datapath.ErrNotLoaded) {
		return nil
	}

	return err
}

func (m *Move) with(k active.Kind, change bool, f func(Table) error) (err error) {
	t, err := m.Host.Open(k, change)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.Close()) }()
	return f(t)
}

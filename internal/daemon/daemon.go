package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Options configure a Daemon.
type Options struct {
	Kinds      []Kind
	File       string // the configuration
	Config     syntax.Options
	State      string // the state folder; each part gets a subfolder
	Log        *slog.Logger
	Supervisor *Supervisor
}

// A Daemon runs the parts of an agent. Each part is configured by its own block in drover.conf.
type Daemon struct {
	options Options
	journal *journal[Event]
	started time.Time
	runners []*runner
	audit   func(control.Change)

	mu  sync.Mutex      // protects what follows; one reload at a time
	ctx context.Context //nolint:containedctx // Run's context, for the parts that a reload starts

	// findings is written under mu, and read without it: a part may ask for a Snapshot while the
	// holder of mu waits for it to end.
	findings atomic.Pointer[[]syntax.Finding]
}

// A Snapshot is the status of a daemon and its parts.
type Snapshot struct {
	Config   string       `json:"config"`
	Started  time.Time    `json:"started"`
	Findings []string     `json:"findings"`           // errors in the configuration, as FILE:LINE: KEYWORD: REASON
	Warnings []string     `json:"warnings,omitempty"` // lines that are in force but probably misread, in the same form
	Parts    []PartStatus `json:"parts"`
	// RetentionInDoubt is true if one of the warnings keeps backups, releases or a trash from expiring.
	RetentionInDoubt bool `json:"retention_in_doubt,omitempty"`
}

// ErrRefused means that a configuration can't be used. The previous one stays in effect.
var ErrRefused = errors.New("the configuration is refused")

// New creates a daemon and its parts.
func New(o Options) (*Daemon, error) {
	d := &Daemon{options: o, journal: newJournal[Event](journalLength), started: time.Now()}
	if d.options.Supervisor == nil {
		d.options.Supervisor = &Supervisor{}
	}

	d.findings.Store(new([]syntax.Finding))
	d.audit = d.recorder()
	d.options.Kinds = append([]Kind{ownKind(d)}, o.Kinds...)
	for _, k := range d.options.Kinds {
		folder := filepath.Join(o.State, k.Name)
		if err := os.MkdirAll(folder, 0o700); err != nil {
			return nil, err
		}

		emit := func(e Event) { d.emit(k.Name, e) }
		p := k.make(Host{
			Log:      o.Log.With("part", k.Name),
			State:    folder,
			Emit:     emit,
			Snapshot: d.Snapshot,
			Settings: d.settings,
			InForce:  d.isInForce,
			Part:     d.partNamed,
			Audit:    d.audit,
		})

		d.runners = append(d.runners, newRunner(k, p, emit))
	}

	return d, nil
}

// Run reads the configuration and runs the parts until ctx ends. A part with an invalid block is reported and left out.
// If the file can't be read, the error wraps ErrRefused.
func (d *Daemon) Run(ctx context.Context) error {
	d.mu.Lock()
	d.ctx = ctx

	blocks, findings, err := read(d.options.Kinds, d.options.File, d.options.Config)
	if err == nil {
		d.report(findings)
		if err := d.apply(blocks); err != nil { // such as a full disk; the parts run anyway
			d.emit("agent", Event{State: "FAILED", Level: slog.LevelError, Message: err.Error()})
		}
	}

	d.mu.Unlock()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}

	d.options.Supervisor.Ready()
	d.beat(ctx)
	d.options.Supervisor.Stopping()

	d.mu.Lock()
	defer d.mu.Unlock()

	for _, r := range d.runners {
		if r.stop != nil {
			<-r.ended
		}
	}

	return nil
}

// beat feeds the watchdog until ctx ends, as long as no part is stuck.
func (d *Daemon) beat(ctx context.Context) {
	for ctx.Err() == nil {
		stuck := slices.ContainsFunc(d.runners, func(r *runner) bool { return r.status().State == "stuck" })
		if !stuck {
			d.options.Supervisor.Beat()
		}

		select {
		case <-d.options.Supervisor.tick():
		case <-ctx.Done():
		}
	}
}

// Reload reads the configuration again. If it has any error, nothing changes: the error names each line and wraps
// ErrRefused.
func (d *Daemon) Reload() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.ctx == nil || d.ctx.Err() != nil {
		return errors.New("the daemon is about to begin or to end")
	}

	d.options.Supervisor.Reloading()
	defer d.options.Supervisor.Ready()

	blocks, findings, err := read(d.options.Kinds, d.options.File, d.options.Config)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}

	if wrong := keyword.Errors(findings); len(wrong) > 0 {
		return errors.Join(ErrRefused, joined(wrong))
	}

	d.report(findings)
	return d.apply(blocks)
}

// report stores the errors and warnings of the configuration for the status, and emits an event for each.
func (d *Daemon) report(findings []syntax.Finding) {
	d.findings.Store(&findings)

	for _, f := range findings {
		e := Event{State: "WRONG", Level: slog.LevelError, Message: f.String()}
		if f.Advice {
			e.State = "DOUBTFUL"
			e.Level = slog.LevelWarn
		}
		d.emit("agent", e)
	}
}

// Clear removes what the parts set up during an earlier run of the daemon. Don't call it on a running daemon.
func (d *Daemon) Clear() error { return d.apply(nil) }

// apply passes each block of drover.conf to its part, and removes the parts whose block is gone. It
// keeps a marker file for each configured part, so that it also notices a block that was deleted
// while no daemon ran.
func (d *Daemon) apply(blocks map[string]block) error {
	var failed []error
	for _, r := range d.runners {
		b := blocks[r.kind.Name]
		mark := d.markOf(r.kind.Name)
		switch marked := d.isInForce(r.kind.Name); {
		case b.settings != nil:
			failed = append(failed, os.WriteFile(mark, nil, 0o600))
			r.set(d.ctx, b.settings)

		case b.present:
			r.become("failed", errors.New("its block in "+d.options.File+" can't be used"))

		case marked && len(keyword.Errors(*d.findings.Load())) > 0: // its block may be the one that is misspelt, or in the file that is missing
			r.become("failed", errors.New("its block is missing and "+d.options.File+" has mistakes: what it has set up stays"))

		case marked || r.stop != nil:
			err := r.remove()
			if err == nil {
				err = os.Remove(mark)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				failed = append(failed, fmt.Errorf("%s: %w", r.kind.Name, err))
			}
		}
	}

	return errors.Join(failed...)
}

// markOf returns the file that exists while a part is in force. It outlasts a restart.
func (d *Daemon) markOf(part string) string { return filepath.Join(d.options.State, part, "in-force") }

func (d *Daemon) isInForce(part string) bool {
	_, err := os.Stat(d.markOf(part))
	return err == nil
}

func (d *Daemon) partNamed(name string) any {
	for _, r := range d.runners {
		if r.kind.Name == name {
			return r.part.self()
		}
	}
	return nil
}

func (d *Daemon) settings(part string) any {
	for _, r := range d.runners {
		if r.kind.Name == part {
			return r.currentSettings()
		}
	}
	return nil
}

// Snapshot returns the status of the daemon and its parts.
func (d *Daemon) Snapshot() Snapshot {
	findings := *d.findings.Load()
	s := Snapshot{Config: d.options.File, Started: d.started, Findings: []string{}, Parts: []PartStatus{}}
	for _, f := range findings {
		if f.Advice {
			s.Warnings = append(s.Warnings, f.String())
			s.RetentionInDoubt = s.RetentionInDoubt || f.KeepsAll
		} else {
			s.Findings = append(s.Findings, f.String())
		}
	}

	for _, r := range d.runners {
		s.Parts = append(s.Parts, r.status())
	}

	return s
}

// Package allow turns the allow lines of virtual servers into access rules, and keeps the rules in the BPF data path.
package allow

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	interval = time.Second // between two looks at the rules
	share    = 50          // with many rules, the pause is this many times as long as a look
)

// A Table holds access rules.
type Table interface {
	AccessRules() ([]lvs.AccessRule, error)
	PrepareAccessRules([]lvs.AccessRule) (set func() error, err error)
}

// A Part is the director's part for allow lines.
type Part struct {
	Log *slog.Logger
	// With calls f with the data path, which it locks if change is true. Without a BPF data path, it does nothing.
	With func(change bool, f func(Table) error) error

	mu       sync.Mutex // protects what follows
	services []service
	failed   bool // the last attempt has failed
}

// Set puts the configuration's rules into effect, and removes the rules of an earlier configuration.
func (p *Part) Set(c *config.Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.services = servicesOf(c)
	p.reconcile()
}

// Restore adds the rules that the data path lacks, as after it was loaded. The caller must not hold
// the data path's lock.
func (p *Part) Restore() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.services) > 0 || p.failed {
		p.reconcile()
	}
}

// Run restores the rules after "drover restore" and the like.
func (p *Part) Run(ctx context.Context) error {
	for pause := interval; sleep.For(ctx, pause) == nil; {
		began := time.Now()
		p.Restore()
		pause = sleep.Paced(sleep.SlowUnless(p.inUse(), interval), min(share*time.Since(began), 10*interval))
	}
	return nil
}

// inUse reports whether there are rules to keep or to remove.
func (p *Part) inUse() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.services) > 0 || p.failed
}

// Status returns nil.
func (*Part) Status() any { return nil }

func (p *Part) reconcile() {
	differs := false
	err := p.With(false, func(t Table) error {
		present, err := t.AccessRules()
		differs = !slices.EqualFunc(present, merge(present, p.services), func(a, b lvs.AccessRule) bool {
			return a.Same(b) && a.Deny == b.Deny
		})
		return err
	})
	if differs || err != nil && len(p.services) > 0 { // a writer also upgrades the data path of another version
		err = p.With(true, p.write)
		if err != nil && !p.failed {
			p.Log.Error("can't enforce the allow lines: other clients may reach their services", "error", err)
		}
	}

	p.failed = err != nil
}

func (p *Part) write(t Table) error {
	present, err := t.AccessRules()
	if err != nil {
		return err
	}

	set, err := t.PrepareAccessRules(merge(present, p.services))
	if err != nil {
		return err
	}

	return set()
}

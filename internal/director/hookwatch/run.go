package hookwatch

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	retryInterval = sleep.Quick      // after a check has failed or found a fault
	pollInterval  = sleep.Slow       // for what the kernel sends no notice of
	fullInterval  = 3 * pollInterval // for new servers, and for a data path that another process has loaded
	// After a check, the part rests for restFactor times as long as that took, so that a storm of
	// changes can't keep it busy.
	restFactor = 10
	minRest    = 20 * time.Millisecond
	maxErrors  = 3 // in a row, before the part fails
)

// Run checks the data path whenever the host changes, until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	if p.options.Reconcile == nil {
		<-ctx.Done()
		return nil
	}

	watcher, err := rtnl.Watch(rtnl.Link|rtnl.Address|rtnl.Route|rtnl.Rule|rtnl.Setting|rtnl.Filter, p.isAboutVIP)
	if err != nil {
		return err
	}
	defer watcher.Close()

	for failures := 0; ctx.Err() == nil; {
		begin := time.Now()

		if err := p.check(); err == nil {
			failures = 0
		} else {
			failures++
			if failures == maxErrors {
				return err
			}
		}

		rest := min(max(restFactor*time.Since(begin), minRest), retryInterval)
		retry := failures > 0 || p.isFailing()
		if retry {
			rest = retryInterval
		}

		select {
		case <-ctx.Done():
		case <-time.After(rest):
		}

		if !retry {
			p.awaitChange(ctx, watcher)
		}
	}

	return nil
}

// isAboutVIP reports whether a netlink notification is about a VIP's address. Each renewal of a
// VIP's lease causes one. They can be ignored, because the VIPs' interfaces get a hook whether or
// not they have the address.
func (p *Part) isAboutVIP(c rtnl.Change) bool {
	return c.Kind == rtnl.Address && p.needs.Load().vips[c.Addr]
}

// isFailing reports whether the data path must be polled, because the last check found a fault that
// a second check has yet to confirm, or that may end without a netlink notification.
func (p *Part) isFailing() bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	faults := p.faults.Load()
	onlyMissing := faults != nil &&
		faults.Deleted > 0 &&
		p.health != nil &&
		len(p.health.Unhooked) == 0 &&
		p.health.Sysctls == nil

	return p.suspect && !onlyMissing
}

// awaitChange returns when it is time for the next check.
func (p *Part) awaitChange(ctx context.Context, watcher *rtnl.Watcher) {
	p.mu.Lock()
	health := p.health
	p.mu.Unlock()

	for full, pause := sleep.Tick(fullInterval), sleep.Paced(pollInterval, 0); ; {
		select {
		case <-time.After(pause):
			begin := time.Now()
			if health == nil || health.Holds() {
				pause = sleep.Paced(pollInterval, restFactor*time.Since(begin)) // hundreds of interfaces take a while
				continue
			}
		case <-watcher.Changed():
		case <-p.wake:
		case <-full:
		case <-ctx.Done():
		}

		return
	}
}

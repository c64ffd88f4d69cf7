package pools

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Override edits the override of each real server that matches q, and returns the IDs of those
// servers. change receives the current override and returns the new override; an empty result clears it.
// If nothing matches, the error wraps status.ErrNoVirtualServer or status.ErrNoServer.
func (d *Director) Override(
	ctx context.Context, q status.ServerQuery, cause status.Cause, change func(status.Override) status.Override,
) ([]status.ServerID, error) {
	var found []status.ServerID
	virtualFound := false
	err := d.do(ctx, func() {
		for _, p := range d.pools {
			if !q.MatchesVirtual(p.vs) {
				continue
			}

			virtualFound = true
			for i := range p.vs.RealServers {
				if q.Matches(&p.vs.RealServers[i]) {
					found = append(found, p.id(i))
					d.override(p, i, cause, change)
				}
			}
		}

		d.reconcile()
		d.shareOverrides()
		d.save()
	})

	// The caller should get its answer only when the override would survive a restart.
	d.waitSaved(ctx)

	switch {
	case err != nil || len(found) > 0:
		return found, err
	case !virtualFound && q.VirtualServer != "":
		return nil, fmt.Errorf("%s: %w", q.VirtualServer, status.ErrNoVirtualServer)
	}

	return nil, fmt.Errorf("%s: %w", q.RealServer, status.ErrNoServer)
}

// override edits the override of one real server. The caller must reconcile, share and save the result.
func (d *Director) override(
	p *poolState, server int, cause status.Cause, change func(status.Override) status.Override,
) {
	id := p.id(server)
	previous := d.overrides[id]
	next := overrideEntry{change(previous.Override), previous.unknown}
	next.By = cause.By
	next.Reason = cause.Reason
	next.Drained = next.Disabled && (cause.Drain || next.Drained)

	// The new override must win even if the old override came from a director whose clock is ahead.
	next.At = later(d.options.Now(), previous.At.Add(1))
	next.Director = ""

	e := status.Event{
		Kind:          status.KindOverride,
		VirtualServer: id.VirtualServer,
		RealServer:    id.RealServer,
		Reason:        cause.Reason,
		By:            cause.By,
		From:          cause.From,
	}

	e.State = "SET"
	e.Message = fmt.Sprintf("Override of service %s of VS %s: %s", id.RealServer, id.VirtualServer, next.LogText())
	if next.Empty() {
		next.unknown = nil
		next.Until = time.Time{}
		e.State = "CLEARED"
		e.Message = fmt.Sprintf("Override of service %s of VS %s is cleared, it was: %s",
			id.RealServer, id.VirtualServer, previous.LogText())
	}

	d.overrides[id] = next
	p.dirty = true
	d.unsaved = true

	if !next.Empty() || !previous.Empty() {
		d.emit(slog.LevelInfo, e)
		d.warnNoSync()
	}
}

// expireOverrides clears the overrides that have expired, and sends the result to other directors.
func (d *Director) expireOverrides(now time.Time) {
	ended := false
	for id, o := range d.overrides {
		if o.Empty() || !o.Expired(now) {
			continue
		}

		ended = true
		d.overrides[id] = overrideEntry{Override: o.Cleared()}

		d.emit(slog.LevelInfo, status.Event{
			Kind:          status.KindOverride,
			State:         "EXPIRED",
			VirtualServer: id.VirtualServer,
			RealServer:    id.RealServer,
			Reason:        o.Reason,
			Message: fmt.Sprintf("Override of service %s of VS %s has expired, it was: %s",
				id.RealServer, id.VirtualServer, o.LogText()),
		})

		d.unsaved = true
		for _, p := range d.pools {
			if p.vs.Name == id.VirtualServer {
				p.dirty = true
			}
		}
	}

	if ended {
		d.shareOverrides()
	}
}

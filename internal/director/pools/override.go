package pools

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Override edits the override of each real server that matches q, and returns the IDs of those
// servers. change receives the current override and returns the new one; an empty result clears it.
// If nothing matches, the error wraps status.ErrNoVirtualServer or status.ErrNoServer.
func (d *Director) Override(ctx context.Context, q status.ServerQuery, cause status.Cause, change func(status.Override) status.Override) ([]status.ServerID, error) {
	var found []status.ServerID
	virtual := false
	err := d.do(ctx, func() {
		for _, p := range d.pools {
			if !q.MatchesVirtual(p.vs) {
				continue
			}

			virtual = true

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

	d.waitSaved(ctx)

	switch {
	case err != nil || len(found) > 0:
		return found, err
	case !virtual && q.VirtualServer != "":
		return nil, fmt.Errorf("%s: %w", q.VirtualServer, status.ErrNoVirtualServer)
	}

	return nil, fmt.Errorf("%s: %w", q.RealServer, status.ErrNoServer)
}

func (d *Director) override(p *poolState, server int, cause status.Cause, change func(status.Override) status.Override) {
	id := p.id(server)
	was := d.overrides[id]
	is := overrideEntry{change(was.Override), was.unknown}
	is.By = cause.By
	is.Reason = cause.Reason
	is.Drained = is.Disabled && (cause.Drain || is.Drained)

	// The new override must win even if the old one came from a director whose clock is ahead.
	is.At = later(d.options.Now(), was.At.Add(1))
	is.Director = ""

	e := status.Event{
		Kind:          status.KindOverride,
		VirtualServer: id.VirtualServer,
		RealServer:    id.RealServer,
		Reason:        cause.Reason,
		By:            cause.By,
		From:          cause.From,
	}

	e.State = "SET"
	e.Message = fmt.Sprintf("Override of service %s of VS %s: %s", id.RealServer, id.VirtualServer, is.LogText())
	if is.Empty() {
		is.unknown = nil
		is.Until = time.Time{}
		e.State = "CLEARED"
		e.Message = fmt.Sprintf("Override of service %s of VS %s is cleared, it was: %s",
			id.RealServer, id.VirtualServer, was.LogText())
	}

	d.overrides[id] = is
	p.dirty = true
	d.unsaved = true

	if !is.Empty() || !was.Empty() {
		d.emit(slog.LevelInfo, e)
		d.warnNoSync()
	}
}

// expireOverrides clears the overrides that have expired, and shares that with other directors.
func (d *Director) expireOverrides(now time.Time) {
	ended := false
	for id, w := range d.overrides {
		if w.Empty() || !w.Expired(now) {
			continue
		}

		ended = true
		d.overrides[id] = overrideEntry{Override: w.Cleared()}

		d.emit(slog.LevelInfo, status.Event{
			Kind:          status.KindOverride,
			State:         "EXPIRED",
			VirtualServer: id.VirtualServer,
			RealServer:    id.RealServer,
			Reason:        w.Reason,
			Message: fmt.Sprintf("Override of service %s of VS %s has expired, it was: %s",
				id.RealServer, id.VirtualServer, w.LogText()),
		})

		d.unsaved = true
		for _, p := range d.pools {
			p.dirty = p.dirty || p.vs.Name == id.VirtualServer
		}
	}

	if ended {
		d.shareOverrides()
	}
}

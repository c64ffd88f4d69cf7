package pools

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/connsync"
)

// An overrideEntry is the latest override of a real server, set here or on another director. A
// cleared override stays as a tombstone; otherwise a director that missed the clearing would keep
// the override and send it back.
type overrideEntry struct {
	status.Override

	unknown unknownFields
}

// overrideRetention is how long we keep sending an override that has ended, or whose server is no longer configured.
const overrideRetention = 30 * 24 * time.Hour

// pruneOverrides deletes overrides older than overrideRetention that are cleared, or whose server
// is no longer configured.
func (d *Director) pruneOverrides(now time.Time, configured func(status.ServerID) bool) {
	for id, w := range d.overrides {
		if now.Sub(later(w.At, w.Until)) > overrideRetention && (w.Empty() || !configured(id)) {
			delete(d.overrides, id)
		}
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// maxReasonSize limits the reason sent to other directors, in bytes, so that an override fits into a datagram.
const maxReasonSize = 1000

// shareOverrides hands all overrides to connection sync, which sends them to other directors. Call it after they are
// applied locally.
func (d *Director) shareOverrides() {
	if d.sendOverrides == nil {
		return
	}

	list := make([]connsync.Override, 0, len(d.overrides))
	for id, w := range d.overrides {
		w.Director = cmp.Or(w.Director, d.config.Global.RouterID)
		if len(w.Reason) > maxReasonSize {
			w.Reason = strings.ToValidUTF8(w.Reason[:maxReasonSize], "") + "..."
		}

		text, err := json.Marshal(storedOverride{id, w.Override, w.unknown})
		if err != nil {
			d.host.Log.Error("can't send an override to other directors", "rs", id.RealServer, "error", err)
			continue
		}

		list = append(list, connsync.Override{Key: id.VirtualServer + "\n" + id.RealServer, Updated: w.At, Value: text})
	}

	d.sendOverrides(connsync.NewOverrides(list))
}

// ReceiveOverrides queues overrides from another director. It does not block: if the queue is full
// they are dropped, and the peer sends them again.
func (d *Director) ReceiveOverrides(overrides []connsync.Override) {
	select {
	case d.peerOverrides <- overrides:
	default:
	}
}

// mergeOverrides applies each override from a peer that is newer than the local one for the same server.
func (d *Director) mergeOverrides(overrides []connsync.Override) {
	now := d.options.Now()
	changed := false
	for _, received := range overrides {
		var w storedOverride
		if err := json.Unmarshal(received.Value, &w); err != nil {
			d.host.Log.Warn("another director sent an override that can't be read", "about", received.Key, "error", err)
			continue
		}

		was := d.overrides[w.ServerID]
		if !received.Updated.After(was.At) {
			continue
		}

		w.At = received.Updated
		changed = true

		if w.Expired(now) {
			w.Override = w.Cleared()
		}

		d.overrides[w.ServerID] = overrideEntry{w.Override, w.unknown}
		d.notePeerOverride(w, was)
	}

	if !changed {
		return
	}

	d.unsaved = true
	d.reconcile()
	d.shareOverrides()
	d.save()
}

func (d *Director) notePeerOverride(w storedOverride, was overrideEntry) {
	for _, p := range d.pools {
		if p.vs.Name != w.VirtualServer {
			continue
		}

		p.dirty = true
		if w.Empty() && was.Empty() {
			return
		}

		e := status.Event{
			Kind:          status.KindOverride,
			VirtualServer: w.VirtualServer,
			RealServer:    w.RealServer,
			Reason:        w.Reason,
			By:            w.By,
			From:          w.Director,
			State:         "SET",
		}

		e.Message = fmt.Sprintf("Override of service %s of VS %s, set on %s: %s",
			w.RealServer, w.VirtualServer, w.Director, w.Text())
		if w.Empty() {
			e.State = "CLEARED"
			e.Message = fmt.Sprintf("Override of service %s of VS %s was cleared on %s, it was: %s",
				w.RealServer, w.VirtualServer, w.Director, was.Text())
		}

		d.emit(slog.LevelInfo, e)
		return
	}
}

// warnNoSync warns once that overrides stay local, if VRRP is configured without connection_sync.
func (d *Director) warnNoSync() {
	if d.warnedNoSync || len(d.config.VRRP.Instances) == 0 || syncconf.Of(d.config) != nil {
		return
	}
	d.warnedNoSync = true
	d.host.Log.Warn("without connection_sync, this override applies only here: set it on the other directors, too")
}

// Share registers the callbacks that send two things to other directors: the overrides, and the
// number of virtual servers without quorum. Call it before Run.
func (d *Director) Share(overrides func(*connsync.Overrides), unserved func(int)) {
	d.sendOverrides = overrides
	d.sendUnserved = unserved
}

// shareUnserved publishes the number of virtual servers without quorum, from which other directors
// judge whether this one could take over.
func (d *Director) shareUnserved() {
	if d.sendUnserved == nil {
		return
	}

	n := 0
	for _, p := range d.pools {
		if !p.state.Quorum {
			n++
		}
	}

	d.sendUnserved(n)
}

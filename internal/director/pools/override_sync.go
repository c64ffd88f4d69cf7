package pools

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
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
	for id, o := range d.overrides {
		isOld := now.Sub(later(o.At, o.Until)) > overrideRetention
		if isOld && (o.Empty() || !configured(id)) {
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
	for id, o := range d.overrides {
		o.Director = cmp.Or(o.Director, d.config.Global.RouterID)
		if len(o.Reason) > maxReasonSize {
			o.Reason = strings.ToValidUTF8(o.Reason[:maxReasonSize], "") + "..."
		}

		text, err := json.Marshal(storedOverride{id, o.Override, o.unknown})
		if err != nil {
			d.host.Log.Error("can't send an override to other directors", "rs", id.RealServer, "error", err)
			continue
		}

		key := id.VirtualServer + "\n" + id.RealServer
		list = append(list, connsync.Override{Key: key, Updated: o.At, Value: text})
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

// mergeOverrides applies each override from a peer that is newer than the local override of the same server.
func (d *Director) mergeOverrides(overrides []connsync.Override) {
	now := d.options.Now()
	changed := false
	for _, received := range overrides {
		var o storedOverride
		if err := json.Unmarshal(received.Value, &o); err != nil {
			d.host.Log.Warn("another director sent an override that can't be read", "about", received.Key, "error", err)
			continue
		}

		previous := d.overrides[o.ServerID]
		if !received.Updated.After(previous.At) {
			continue
		}

		o.At = received.Updated
		if o.Expired(now) {
			o.Override = o.Cleared()
		}

		d.overrides[o.ServerID] = overrideEntry{o.Override, o.unknown}
		d.notePeerOverride(o, previous)
		changed = true
	}

	if !changed {
		return
	}

	d.unsaved = true
	d.reconcile()
	d.shareOverrides()
	d.save()
}

// notePeerOverride marks the pool of a peer's override as dirty, and emits the override's event.
func (d *Director) notePeerOverride(o storedOverride, previous overrideEntry) {
	i := slices.IndexFunc(d.pools, func(p *poolState) bool { return p.vs.Name == o.VirtualServer })
	if i < 0 {
		return
	}

	d.pools[i].dirty = true

	if o.Empty() && previous.Empty() {
		return
	}

	e := status.Event{
		Kind:          status.KindOverride,
		VirtualServer: o.VirtualServer,
		RealServer:    o.RealServer,
		Reason:        o.Reason,
		By:            o.By,
		From:          o.Director,
		State:         "SET",
	}

	e.Message = fmt.Sprintf("Override of service %s of VS %s, set on %s: %s",
		o.RealServer, o.VirtualServer, o.Director, o.Text())
	if o.Empty() {
		e.State = "CLEARED"
		e.Message = fmt.Sprintf("Override of service %s of VS %s was cleared on %s, it was: %s",
			o.RealServer, o.VirtualServer, o.Director, previous.Text())
	}

	d.emit(slog.LevelInfo, e)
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
// judge whether this director could take over.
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

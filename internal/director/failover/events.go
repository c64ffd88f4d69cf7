package failover

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// queueChange queues a change for emitChanges. It never blocks, because its caller may have an advert due.
func (r *Manager) queueChange(c vrrp.Change) {
	select {
	case r.changes <- c:
	default:
		r.host.Log.Error("the director was too busy to report a change of a virtual router",
			"instance", c.Name, "state", c.To)
	}
}

// applyTimeout is how long an event waits for the kernel.
const applyTimeout = 5 * time.Second

// emitChanges publishes queued changes until ctx ends. Run publishes those left over. Each waits
// for the channel from applied, because notify_master may start a program that binds to a VIP.
func (r *Manager) emitChanges(ctx context.Context, applied func() <-chan struct{}) {
	for ctx.Err() == nil {
		select {
		case c := <-r.changes:
			more := len(r.changes)
			select {
			case <-applied():
			case <-time.After(applyTimeout):
			case <-ctx.Done():
			}

			r.emit(c)
			for range more {
				r.emit(<-r.changes)
			}

		case <-ctx.Done():
		}
	}
}

// applied returns a channel that is closed when the host's addresses and routes match the changes
// that are queued so far.
func (r *Manager) applied() <-chan struct{} {
	r.runner.Wait() // it reports a change before it calls SetOwned
	return r.announcer.Applied()
}

// emit publishes a change as an event with keepalived's wording, and passes state transitions to connection sync.
func (r *Manager) emit(c vrrp.Change) {
	r.mu.Lock()
	now := &r.config.VRRP
	before := r.oldInstances
	r.mu.Unlock()

	switch {
	case c.Alarm != nil:
		r.host.Emit(alarmEvent(c, findInstance(now.Instances, c.Name)))
	case c.Notice == vrrp.Unchanged:
		e := stateEvent(c, now, before)
		e.Restated = true
		r.host.Emit(e)
	case c.Notice != "":
		r.host.Emit(noticeEvent(c, findInstance(now.Instances, c.Name)))
	default:
		r.sync.Changed(c)
		r.host.Emit(stateEvent(c, now, before))
	}
}

func findInstance(instances []vrrpconf.Instance, name string) *vrrpconf.Instance {
	for i := range instances {
		if instances[i].Name == name {
			return &instances[i]
		}
	}
	return nil
}

func stateEvent(c vrrp.Change, now *vrrpconf.VRRP, before []vrrpconf.Instance) status.Event {
	e := status.Event{
		Kind:     status.KindVRRP,
		State:    c.To.String(),
		Instance: c.Name,
		Priority: c.Priority,
		Reason:   c.Why,
	}

	if c.Group {
		e.Kind = status.KindVRRPGroup
		e.Priority = 0
		e.Message = fmt.Sprintf("VRRP_Group(%s) Syncing instances to %s state", c.Name, e.State)
		if i := slices.IndexFunc(now.Groups, func(g vrrpconf.SyncGroup) bool { return g.Name == c.Name }); i >= 0 {
			e.Origin.Group = &now.Groups[i]
		}
	} else {
		e.Message = fmt.Sprintf("(%s) Entering %s STATE", c.Name, e.State)
		e.Origin.Instance = findInstance(now.Instances, c.Name)
	}

	switch c.To {
	case vrrp.Failed:
		e.Level = slog.LevelWarn

	case vrrp.Init:
		e.State = "STOP"
		e.Message = fmt.Sprintf("(%s) Stopped", c.Name)
		if was := findInstance(before, c.Name); c.Deleted && was != nil {
			deleted := *was
			deleted.Notify.Fault = nil // keepalived tells only the generic script and the FIFO of this FAULT
			e.State = "FAULT"
			e.Message = fmt.Sprintf("(%s) Deleted", c.Name)
			e.Origin.Instance = &deleted

			if was.Notify.ReportDeleted {
				e.State = "DELETED"
			}
		}
	}

	return e
}

// noticeEvent returns the event for VRRP news that leaves a virtual router's state unchanged: its
// effective priority has changed, or it has received an advert of lower priority.
func noticeEvent(c vrrp.Change, in *vrrpconf.Instance) status.Event {
	state := vrrp.Backup // keepalived's word for every state but MASTER
	if c.To == vrrp.Master {
		state = c.To
	}

	e := status.Event{
		Kind:     status.KindVRRPNews,
		State:    state.String() + "_" + string(c.Notice),
		Instance: c.Name,
		Priority: c.Priority,
		Origin:   status.Origin{Instance: in},
		Message:  fmt.Sprintf("(%s) Changing effective priority %s", c.Name, c.Why),
	}

	if c.Notice == vrrp.LowerPriority {
		e.Message = fmt.Sprintf("(%s) Received an advert of lower priority than %d", c.Name, c.Priority)
	}

	return e
}

// alarmEvent returns the event for an alarm that has begun or ended.
func alarmEvent(c vrrp.Change, in *vrrpconf.Instance) status.Event {
	a := c.Alarm
	e := status.Event{
		Kind:     status.KindVRRPAlarm,
		Instance: c.Name,
		Priority: c.Priority,
		Origin:   status.Origin{Instance: in},
	}

	if a.Over {
		e.State = "OVER"
		e.Message = fmt.Sprintf("(%s) It is over: %s", c.Name, a.What)
		return e
	}

	e.State = strings.ToUpper(string(a.Problem))
	e.Level = slog.LevelError
	e.Message = fmt.Sprintf("(%s) ALARM: %s", c.Name, a.What)
	e.Reason = a.Advice

	return e
}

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
func (m *Manager) queueChange(c vrrp.Change) {
	select {
	case m.changes <- c:
	default:
		m.host.Log.Error("the director was too busy to report a change of a virtual router",
			"instance", c.Name, "state", c.To)
	}
}

// applyTimeout is how long an event waits for the kernel.
const applyTimeout = 5 * time.Second

// emitChanges publishes queued changes until ctx ends. Run publishes the changes left over. Each change waits
// for the channel from applied, because notify_master may start a program that binds to a VIP.
func (m *Manager) emitChanges(ctx context.Context, applied func() <-chan struct{}) {
	for ctx.Err() == nil {
		select {
		case c := <-m.changes:
			// One wait covers the changes that are already queued, but no change that arrives during the wait.
			queued := len(m.changes)

			select {
			case <-applied():
			case <-time.After(applyTimeout):
			case <-ctx.Done():
			}

			m.emit(c)
			for range queued {
				m.emit(<-m.changes)
			}

		case <-ctx.Done():
		}
	}
}

// applied returns a channel that is closed when the host's addresses and routes match the changes
// that are queued so far.
func (m *Manager) applied() <-chan struct{} {
	// The runner reports a change before it calls SetOwned, so the announcer may not know the change yet.
	m.runner.Wait()
	return m.announcer.Applied()
}

// emit publishes a change as an event with keepalived's wording, and passes state transitions to connection sync.
func (m *Manager) emit(c vrrp.Change) {
	m.mu.Lock()
	current := &m.config.VRRP
	oldInstances := m.oldInstances
	m.mu.Unlock()

	switch {
	case c.Alarm != nil:
		m.host.Emit(alarmEvent(c, findInstance(current.Instances, c.Name)))
	case c.Notice == vrrp.Unchanged:
		e := stateEvent(c, current, oldInstances)
		e.Restated = true
		m.host.Emit(e)
	case c.Notice != "":
		m.host.Emit(noticeEvent(c, findInstance(current.Instances, c.Name)))
	default:
		m.sync.Changed(c)
		m.host.Emit(stateEvent(c, current, oldInstances))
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

// stateEvent returns the event for the state of a virtual router or a sync group. It looks for a deleted router among
// the instances from before the last reload.
func stateEvent(c vrrp.Change, current *vrrpconf.VRRP, oldInstances []vrrpconf.Instance) status.Event {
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
		if i := slices.IndexFunc(current.Groups, func(g vrrpconf.SyncGroup) bool { return g.Name == c.Name }); i >= 0 {
			e.Origin.Group = &current.Groups[i]
		}
	} else {
		e.Message = fmt.Sprintf("(%s) Entering %s STATE", c.Name, e.State)
		e.Origin.Instance = findInstance(current.Instances, c.Name)
	}

	switch c.To {
	case vrrp.Failed:
		e.Level = slog.LevelWarn

	case vrrp.Init:
		e.State = status.StateStop
		e.Message = fmt.Sprintf("(%s) Stopped", c.Name)

		if previous := findInstance(oldInstances, c.Name); c.Deleted && previous != nil {
			// keepalived reports this FAULT only to the generic script and the FIFO.
			deleted := *previous
			deleted.Notify.Fault = nil

			e.State = status.StateFault
			e.Message = fmt.Sprintf("(%s) Deleted", c.Name)
			e.Origin.Instance = &deleted

			if previous.Notify.ReportDeleted {
				e.State = status.StateDeleted
			}
		}
	}

	return e
}

// noticeEvent returns the event for VRRP news that leaves a virtual router's state unchanged: its
// effective priority has changed, or it has received an advert of lower priority.
func noticeEvent(c vrrp.Change, in *vrrpconf.Instance) status.Event {
	// keepalived calls every state but MASTER "BACKUP" here.
	state := vrrp.Backup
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

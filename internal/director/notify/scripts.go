package notify

import (
	"context"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// runScripts queues the notify scripts for an event, such as notify_up, notify_down, quorum_up and quorum_down. As in
// keepalived, those get only their configured arguments.
func (n *Notifier) runScripts(e status.Event) {
	if e.Kind == status.KindVRRP || e.Kind == status.KindVRRPGroup {
		n.runRouterScripts(e)
		return
	}

	var s *syntax.Script
	scripts := n.servers
	object := e.VirtualServer + " " + e.RealServer
	switch {
	case e.Kind == status.KindVRRPNews && e.Origin.Instance != nil && e.State == "MASTER_RX_LOWER_PRI":
		s = e.Origin.Instance.Notify.LowerPriority
		scripts = n.routers
		object = "INSTANCE " + e.Instance
	case e.Kind == status.KindServer && e.Origin.Real != nil:
		s = byState(e.State, e.Origin.Real.NotifyUp, e.Origin.Real.NotifyDown)
	case e.Kind == status.KindVirtual && e.Origin.Virtual != nil:
		s = byState(e.State, e.Origin.Virtual.QuorumUp, e.Origin.Virtual.QuorumDown)
	}

	if s == nil {
		return
	}

	global := n.config.Global
	n.enqueueKeyed(scripts, object, func(ctx context.Context) { n.run(ctx, s, &global) })
}

// runRouterScripts queues a virtual router's or sync group's script for its new state, and then its
// generic notify script. That gets four more arguments: INSTANCE or GROUP, the name, the state and
// the priority.
func (n *Notifier) runRouterScripts(e status.Event) {
	var notify *vrrpconf.Notify
	kind := "INSTANCE"
	switch {
	case e.Origin.Instance != nil:
		notify = &e.Origin.Instance.Notify
	case e.Origin.Group != nil:
		notify = &e.Origin.Group.Notify
		kind = "GROUP"
	default:
		return
	}

	global := n.config.Global
	byState := map[string]*syntax.Script{
		status.StateMaster:  notify.Master,
		status.StateBackup:  notify.Backup,
		status.StateFault:   notify.Fault,
		status.StateStop:    notify.Stop,
		status.StateDeleted: notify.Deleted,
	}
	if s := byState[e.State]; s != nil {
		n.enqueueKeyed(n.routers, kind+" "+e.Instance, func(ctx context.Context) { n.run(ctx, s, &global) })
	}

	if notify.Any != nil {
		s := *notify.Any
		s.Command = append(slices.Clone(s.Command), kind, n.asWritten(e).Instance, e.State, strconv.Itoa(e.Priority))
		n.enqueueKeyed(n.routers, kind+" "+e.Instance, func(ctx context.Context) { n.run(ctx, &s, &global) })
	}
}

func byState(state string, up, down *syntax.Script) *syntax.Script {
	if state == "UP" {
		return up
	}
	return down
}

package member

import (
	"context"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/net/control"
)

// The routes on the agent's socket, for the changes that stop or start this machine's etcd.
const (
	LeaveRoute   = "POST /v1/cluster/leave"
	RecoverRoute = "POST /v1/cluster/recover"
	MoveRoute    = "POST /v1/cluster/move"
)

// Routes implements daemon.Router.
func (p *part) Routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: LeaveRoute,
			Name:    "leaveCluster",
			Role:    control.Root,
			Summary: "Take this machine out of its cluster",
		},
			alone(p, "left the cluster", (*member).leaveCluster)),
		control.Typed(control.Op{
			Pattern: RecoverRoute,
			Name:    "recoverCluster",
			Role:    control.Root,
			Summary: "Rebuild etcd on this director",
		},
			alone(p, "asked to recover the cluster", (*member).recoverCluster)),
		control.Typed(control.Op{Pattern: MoveRoute, Name: "moveInCluster", Role: control.Root, Summary: "Tell the cluster this machine's new address"}, p.move),
	}
}

// alone returns a handler that runs a change while no other does.
func alone[In, Out any](p *part, did string, change func(*member, context.Context, In) (Out, error)) func(context.Context, In) (Out, error) {
	return func(ctx context.Context, in In) (out Out, err error) {
		m := p.current.Load()
		if f := p.elsewhere.Load(); f != nil {
			return out, control.Conflict("%s", f.Reason)
		}

		if m == nil {
			return out, control.Conflict("%v, or its drover.conf lacks the block cluster { }", cluster.ErrNotMember)
		}
		if !m.changing.TryLock() {
			return out, control.Conflict("this machine is leaving or recovering its cluster: wait for that")
		}

		defer m.changing.Unlock()

		if out, err = change(m, ctx, in); err != nil {
			return out, control.Conflict("%v", err)
		}

		control.Did(ctx, "%s", did)
		return out, nil
	}
}

package machines

import (
	"context"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/control"
)

// An OrdersView lists the kinds of orders that one machine's agent accepts, such as a switchover or
// a restore, and its most recent orders.
type OrdersView struct {
	Source
	wire.Offer
	Unused []wire.UnusedServer `json:"unused,omitempty"` // servers of its database to which this director refuses a switchover
}

// A SwitchoverCheck is the API request for a dry run of a switchover, which moves the MariaDB
// primary to another server.
type SwitchoverCheck struct {
	Machine string `json:"machine"` // the name or address of the primary's machine
	wire.Switchover
}

// A SwitchoverOrder is the API request that starts a switchover: a planned move of the MariaDB
// primary to another server.
type SwitchoverOrder struct {
	ID string `json:"id"` // of your choice, such as a UUID; the same order with the same ID runs once
	SwitchoverCheck
}

// A FailoverCheck is the API request for a dry run of a failover, which replaces a MariaDB primary that is dead.
type FailoverCheck struct {
	Machine string `json:"machine"` // the name or address of a database server's machine that still runs
	wire.Failover
}

// A FailoverOrder is the API request that starts a failover. The agent refuses it if an
// acknowledged commit could be lost.
type FailoverOrder struct {
	ID string `json:"id"` // of your choice, such as a UUID; the same order with the same ID runs once
	FailoverCheck
}

// A RestoreCheck is the API request for a dry run of restoring a database, a table or a folder from a backup.
type RestoreCheck struct {
	Machine string `json:"machine"` // the name or address of the primary's machine, or of one that offers the folder
	wire.Restore
}

// A RestoreOrder is the API request that makes an agent restore a database, a table or a folder from a backup.
type RestoreOrder struct {
	ID string `json:"id"` // of your choice, such as a UUID; the same order with the same ID runs once
	RestoreCheck
}

// A DeletionsOrder is the API request that ends a pause of deletions in a synced tree.
type DeletionsOrder struct {
	ID      string `json:"id"`      // of your choice, such as a UUID; the same order with the same ID runs once
	Machine string `json:"machine"` // the name or address of the machine on which the files were deleted
	wire.Deletions
}

func (p *Part) listOrders(context.Context, control.None) ([]OrdersView, error) {
	list := []OrdersView{}
	for _, m := range p.machines() {
		if m.report.Orders != nil {
			list = append(list, OrdersView{Source{m.Name, m.Contact}, *m.report.Orders, m.unused})
		}
	}

	return list, nil
}

// orderRoutes returns the API routes for orders, which are operations that an agent runs on request. Each kind of order
// has its own routes, so that control.Gate checks its role and a token can be limited to one kind.
func (p *Part) orderRoutes() []control.Route {
	switching := wire.KindSwitchover.Role()
	restoring := wire.KindRestoreOver.Role()

	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/orders",
			Name:    "listOrders",
			Role:    control.Reader,
			Summary: "Show which orders each agent takes, and the progress or result of its last ones",
		}, p.listOrders),
		control.Typed(control.Op{
			Pattern:  "POST /v1/orders/switchover/check",
			Name:     "checkSwitchover",
			Role:     switching,
			ReadOnly: true,
			Summary:  "Ask an agent what a switchover of the database would do",
		}, func(ctx context.Context, q SwitchoverCheck) (wire.Plan, error) {
			return p.preflight(ctx, q.Machine, wire.Order{Switchover: &q.Switchover})
		}),
		control.Typed(control.Op{
			Pattern: "POST /v1/orders/switchover",
			Name:    "startSwitchover",
			Role:    switching,
			Summary: "Tell an agent to switch the database over",
		}, func(ctx context.Context, q SwitchoverOrder) (wire.Record, error) {
			return p.give(ctx, q.Machine, wire.Request{ID: q.ID, Order: wire.Order{Switchover: &q.Switchover}})
		}),
		control.Typed(control.Op{
			Pattern:  "POST /v1/orders/failover/check",
			Name:     "checkFailover",
			Role:     wire.KindFailover.Role(),
			ReadOnly: true,
			Summary:  "Ask an agent what a failover of the database would do",
		}, func(ctx context.Context, q FailoverCheck) (wire.Plan, error) {
			return p.preflight(ctx, q.Machine, wire.Order{Failover: &q.Failover})
		}),
		control.Typed(control.Op{
			Pattern: "POST /v1/orders/failover",
			Name:    "startFailover",
			Role:    wire.KindFailover.Role(),
			Summary: "Tell an agent to replace the database's dead primary, if that loses no commit",
		}, func(ctx context.Context, q FailoverOrder) (wire.Record, error) {
			return p.give(ctx, q.Machine, wire.Request{ID: q.ID, Order: wire.Order{Failover: &q.Failover}})
		}),
		control.Typed(control.Op{
			Pattern:  "POST /v1/orders/restore/check",
			Name:     "checkRestore",
			Role:     restoring,
			ReadOnly: true,
			Summary:  "Ask an agent what a restore would do",
		}, func(ctx context.Context, q RestoreCheck) (wire.Plan, error) {
			return p.preflight(ctx, q.Machine, wire.Order{Restore: &q.Restore})
		}),
		control.Typed(control.Op{
			Pattern: "POST /v1/orders/restore",
			Name:    "startRestore",
			Role:    restoring,
			Summary: "Tell an agent to restore a table, a database or a folder",
		}, func(ctx context.Context, q RestoreOrder) (wire.Record, error) {
			return p.give(ctx, q.Machine, wire.Request{ID: q.ID, Order: wire.Order{Restore: &q.Restore}})
		}),
		control.Typed(control.Op{
			Pattern: "POST /v1/orders/deletions",
			Name:    "endPausedDeletions",
			Role:    wire.KindFilesConfirm.Role(),
			Summary: "Tell an agent to confirm paused deletions, or to bring the files back",
		}, func(ctx context.Context, q DeletionsOrder) (wire.Record, error) {
			return p.give(ctx, q.Machine, wire.Request{ID: q.ID, Order: wire.Order{Deletions: &q.Deletions}})
		}),
	}
}

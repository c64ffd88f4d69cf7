package console

import (
	"cmp"
	"context"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/control"
)

// record logs a login or an account change, and appends it to the audit file. The director audits changes to the
// cluster itself. Refusals go to a separate file, so unauthenticated clients can't push the real changes out.
func (c *Console) record(change control.Change) {
	file := &c.done
	log := c.options.Log
	if change.Error != "" {
		file = &c.refused
		log.Warn("Refused",
			"operation", change.Operation, "user", change.Name, "address", change.From, "error", change.Error)
	} else {
		log.Info(change.Name+" "+change.What, "address", change.From)
	}

	if _, err := file.Add(change); err != nil {
		log.Error("can't write the audit file", "error", err)
	}
}

func (c *Console) auditRoutes() []control.Route {
	return []control.Route{control.Typed(control.Op{
		Pattern: "GET /console/audit",
		Name:    "listAccountChanges",
		Role:    control.Administrator,
		Summary: "List logins, and changes of users, sessions and tokens",
	}, c.listAudit)}
}

type auditQuery struct {
	Refused bool   `json:"refused,omitempty"`
	Limit   uint16 `json:"limit,omitempty"`
}

func (c *Console) listAudit(_ context.Context, q auditQuery) (audit.Trail, error) {
	file := &c.done
	if q.Refused {
		file = &c.refused
	}

	t, err := file.Read()
	t.Entries = t.Entries[max(0, len(t.Entries)-cmp.Or(int(q.Limit), 100)):]
	return t, err
}

package api

import (
	"cmp"
	"context"
	"log/slog"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Changes is the audit log of who changed what through the API.
type Changes struct {
	files *audit.Files
	emit  func(status.Event)
}

// NewChanges returns an audit log that keeps its files in folder, and also emits each change as an event.
func NewChanges(folder string, emit func(status.Event)) *Changes {
	return &Changes{audit.In(folder), emit}
}

// Record adds a change to the audit log. A write error is only reported, because a full disk must
// not stop an operator in an emergency.
func (c *Changes) Record(change control.Change) {
	err := c.files.Add(change)
	if change.Error != "" {
		return // the request failed, and its caller has the error
	}

	e := status.Event{
		Kind:    status.KindChange,
		State:   "DONE",
		Message: change.Name + " " + change.What,
		By:      change.Name,
		From:    change.From,
		Reason:  change.Reason,
	}
	if err != nil {
		e.State = "UNAUDITED"
		e.Level = slog.LevelError
		e.Message = e.Message + ", but the audit file can't be written: " + err.Error()
	}

	c.emit(e)
}

func (s *Server) changeRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/audit",
			Name:    "listChanges",
			Role:    control.Administrator,
			Summary: "List who changed what, from where and why",
		}, s.listChanges),
		control.Typed(control.Op{
			Pattern: "GET /v1/whoami",
			Name:    "getCaller",
			Role:    control.Reader,
			Summary: "Show your name and role",
		}, func(ctx context.Context, _ control.None) (control.Caller, error) { return control.CallerOf(ctx), nil }),
	}
}

// A ChangeQuery selects entries of the audit log.
type ChangeQuery struct {
	User    string `json:"user,omitempty"`
	Refused bool   `json:"refused,omitempty"`                                    // requests that were refused or failed, instead of changes
	Before  uint64 `json:"before,omitempty"`                                     // only entries with a lower seq, for paging
	Limit   int    `json:"limit,omitempty" jsonschema:"minimum=1,maximum=10000"` // how many of the newest; default 100
}

func (s *Server) listChanges(_ context.Context, q ChangeQuery) (audit.Trail, error) {
	if q.Limit < 0 || q.Limit > 10000 {
		return audit.Trail{}, control.Invalid("limit", "limit %d: expected 1 to 10000", q.Limit)
	}

	log := &s.Changes.files.Done
	if q.Refused {
		log = &s.Changes.files.Refused
	}

	t, err := log.Read()
	t.Entries = slices.DeleteFunc(t.Entries, func(e audit.Entry) bool {
		return q.User != "" && e.Name != q.User || q.Before != 0 && e.Seq >= q.Before
	})
	t.Entries = t.Entries[max(0, len(t.Entries)-cmp.Or(q.Limit, 100)):]

	return orConflict(t, err)
}

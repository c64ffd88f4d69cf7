package machines

import (
	"context"
	"net/netip"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A DirectorView is one director with its whole snapshot.
type DirectorView struct {
	Name    string     `json:"name"`
	Self    bool       `json:"self"`             // it is the director that was asked
	Address netip.Addr `json:"address,omitzero"` // absent for that one
	status.Contact
	Age      float64          `json:"age_seconds"`        // of the snapshot
	Snapshot *status.Snapshot `json:"snapshot,omitempty"` // absent if it has never answered
}

// A Source says which machine has reported something, and when.
type Source struct {
	Machine string `json:"machine"`
	status.Contact
}

// A FilesView is file sync as one machine sees it.
type FilesView struct {
	Source
	Files wire.FilesStatus `json:"files"`
}

// A DatabaseView is the database cluster as one machine sees it.
type DatabaseView struct {
	Source
	Database wire.DatabaseStatus `json:"database"`
}

// A BackupsView is the repository of backups as one machine sees it.
type BackupsView struct {
	Source
	Backups wire.BackupState `json:"backups"`
}

// Routes returns the part's API routes.
func (p *Part) Routes() []control.Route { return append(p.viewRoutes(), p.orderRoutes()...) }

// viewRoutes returns the routes that show status. They serve the latest stored responses, and never wait for another
// machine.
func (p *Part) viewRoutes() []control.Route {
	get := func(path, name, summary string) control.Op {
		return control.Op{Pattern: "GET " + path, Name: name, Role: control.Reader, Summary: summary}
	}
	return []control.Route{
		control.Typed(get("/v1/machines", "listMachines", "List the real servers with their load and health"),
			func(context.Context, control.None) ([]status.Machine, error) { return p.Summaries(), nil }),
		control.Typed(get("/v1/directors", "listDirectors", "List this director and the others, with their snapshots"), p.directors),
		control.Typed(get("/v1/files", "listFiles", "Show file sync, as each machine sees it"),
			views(p, func(r *wire.Report) *wire.FilesStatus { return r.Files }, func(s Source, v wire.FilesStatus) FilesView {
				return FilesView{s, v}
			})),
		control.Typed(get("/v1/database", "listDatabase", "Show the database, as each machine sees it"),
			views(p, func(r *wire.Report) *wire.DatabaseStatus { return r.Database }, func(s Source, v wire.DatabaseStatus) DatabaseView {
				return DatabaseView{s, v}
			})),
		control.Typed(get("/v1/backups", "listBackups", "Show the backups, as each machine sees them"),
			views(p, func(r *wire.Report) *wire.BackupState { return r.Backups }, func(s Source, v wire.BackupState) BackupsView {
				return BackupsView{s, v}
			})),
	}
}

// views returns a handler that lists one section of each agent's report. It skips the machines whose report lacks the
// section.
func views[S, V any](p *Part, section func(*wire.Report) *S, view func(Source, S) V) func(context.Context, control.None) ([]V, error) {
	return func(context.Context, control.None) ([]V, error) {
		list := []V{}
		for _, m := range p.machines() {
			if s := section(&m.report); s != nil {
				list = append(list, view(Source{m.Name, m.Contact}, *s))
			}
		}

		return list, nil
	}
}

func (p *Part) directors(ctx context.Context, _ control.None) ([]DirectorView, error) {
	peers := p.otherDirectors()
	s, err := p.host.Snapshot(ctx)
	if err != nil {
		return nil, err
	}

	list := []DirectorView{{Name: s.Router, Self: true, Contact: status.Contact{State: status.Answers, Since: s.Started, LastSeen: s.At}, Snapshot: s}}
	for _, d := range peers {
		view := DirectorView{
			Name:     d.summary(s.Router).Name,
			Address:  d.address,
			Contact:  d.Contact,
			Snapshot: d.snapshot,
		}

		if d.snapshot != nil {
			view.Age = s.At.Sub(d.LastSeen).Seconds()
		}

		list = append(list, view)
	}

	return list, nil
}

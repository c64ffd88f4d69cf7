package filesync

import (
	"context"
	"net/http"
	"path"
	"strings"

	"github.com/drover-lvs/drover/internal/control"
	"github.com/drover-lvs/drover/internal/filesync/disk"
	"github.com/drover-lvs/drover/internal/progress"
)

// An Order is the body of a request about one tree.
type Order struct {
	Tree   string    `json:"tree"`
	Server string    `json:"server,omitempty"` // move-origin: the new origin
	Path   disk.Text `json:"path,omitempty"`   // release: the folder with the new files; trash: what to list
	Force  bool      `json:"force,omitempty"`
}

// Routes are the part's requests. The answers to orders are streams (control.Stream).
func (p *part) Routes() []control.Route {
	return []control.Route{
		{Pattern: "GET /v1/files", Handle: p.plain(func(http.ResponseWriter, *http.Request, Config) (any, error) { return p.status(), nil })},
		{Pattern: "POST /v1/files/key", Change: true, Handle: p.plain(func(_ http.ResponseWriter, _ *http.Request, c Config) (any, error) {
			return p.card(c)
		})},
		{Pattern: "POST /v1/files/trust", Change: true, Handle: p.plain(func(w http.ResponseWriter, r *http.Request, c Config) (any, error) {
			var cards []Card
			if err := control.Read(w, r, &cards); err != nil {
				return nil, err
			}
			return p.trust(c, cards)
		})},
		p.order("check", (*tree).check),
		p.order("sync", (*tree).syncAll),
		p.order("heal", (*tree).heal),
		p.order("move-origin", (*tree).moveOrigin),
		p.order("release", (*tree).release),
		p.order("rollback", (*tree).rollback),
		p.order("diff", func(t *tree, ctx context.Context, _ Order, m *progress.Meter) (any, error) {
			return t.diff(ctx, t.links, m)
		}),
		p.order("confirm", func(t *tree, _ context.Context, _ Order, _ *progress.Meter) (any, error) { return t.replica.Confirm() }),
		p.order("trash", func(t *tree, _ context.Context, o Order, _ *progress.Meter) (any, error) {
			return t.replica.Trash(path.Join(disk.Top, strings.TrimPrefix(string(o.Path)+"/", t.Path+"/")))
		}),
	}
}

func (p *part) plain(do func(http.ResponseWriter, *http.Request, Config) (any, error)) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		c, _, err := p.running()
		if err != nil {
			return control.Refuse(http.StatusConflict, err.Error())
		}
		result, err := do(w, r, c)
		if err == nil {
			control.Answer(w, http.StatusOK, result)
		}
		return err
	}
}

func (p *part) order(name string, do func(*tree, context.Context, Order, *progress.Meter) (any, error)) control.Route {
	return control.Route{Pattern: "POST /v1/files/" + name, Change: true, Handle: func(w http.ResponseWriter, r *http.Request) error {
		var o Order
		if err := control.Read(w, r, &o); err != nil {
			return err
		}
		t, err := p.tree(o.Tree)
		if err != nil {
			return control.Refuse(http.StatusConflict, err.Error())
		}
		return control.Stream(w, func(m *progress.Meter) (any, error) { return do(t, r.Context(), o, m) })
	}}
}

package filesync

import (
	"context"
	"net/http"
	"path"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// An Order is the body of a request about one tree.
type Order struct {
	Tree   string    `json:"tree"`
	Server string    `json:"server,omitempty"` // move-origin: the new origin
	Path   disk.Text `json:"path,omitempty"`   // release: the folder with the new files; trash: what to list
	Force  bool      `json:"force,omitempty"`

	Stage   bool `json:"stage,omitempty"`   // release: don't switch
	Release int  `json:"release,omitempty"` // switch: its number
}

// Routes returns the part's API routes. The routes that take an Order answer with a stream (control.Stream).
func (p *part) Routes() []control.Route {
	op := func(name, id string, role control.Role, summary string) control.Op {
		looks := name == "check" || name == "diff" || name == "trash"
		return control.Op{Pattern: "POST /v1/files/" + name, Name: id, Role: role, Summary: summary, ReadOnly: looks}
	}

	return []control.Route{
		plain(p, control.Op{
			Pattern: "GET /v1/files",
			Name:    "getFiles",
			Role:    control.Reader,
			Summary: "Show file sync",
		},
			func(Config, control.None) (Status, error) { return p.status(), nil }),
		plain(p, op("key", "getFilesKey", control.Root, "Get this server's public keys"),
			func(c Config, _ control.None) (Card, error) { return p.card(c) }),
		plain(p, op("trust", "trustServers", control.Root, "Let other servers log in"), p.trust),
		order(p, op("check", "checkTree", control.Operator, "Try to reach each server"), (*tree).check),
		order(p, op("sync", "syncTree", control.Operator, "Sync a tree now"), (*tree).syncAll),
		order(p, op("heal", "healTree", control.Administrator, "Undo local changes"), (*tree).heal),
		order(p, op("move-origin", "moveOrigin", control.Administrator, "Make another server the origin"), (*tree).moveOrigin),
		control.Typed(op("step-down", "stepDownTrees", control.Operator, "Hand over the trees with failover auto"), p.stepDown),
		order(p, op("release", "releaseTree", control.Root, "Publish a folder as a release"), (*tree).release),
		order(p, op("switch", "switchRelease", control.Administrator, "Make a release the current one"), (*tree).switchRelease),
		order(p, op("rollback", "rollBackTree", control.Administrator, "Go back to the previous release"), (*tree).rollback),
		order(p, op("diff", "diffTree", control.Operator, "Compare the servers' copies"),
			func(t *tree, ctx context.Context, _ Order, m *progress.Meter) ([]Outcome, error) {
				return t.diff(ctx, t.links, m)
			}),
		order(p, op("confirm", "confirmDeletions", control.Administrator, "Let paused deletions go ahead"),
			func(t *tree, _ context.Context, _ Order, _ *progress.Meter) (replica.Confirmed, error) {
				return t.replica.Confirm()
			}),
		order(p, op("trash", "listTrash", control.Root, "List the trash"),
			func(t *tree, _ context.Context, o Order, _ *progress.Meter) ([]replica.Trashed, error) {
				return t.replica.Trash(path.Join(disk.Top, strings.TrimPrefix(string(o.Path)+"/", t.Path+"/")))
			}),
	}
}

func plain[In, Out any](p *part, op control.Op, do func(Config, In) (Out, error)) control.Route {
	return control.Typed(op, func(_ context.Context, in In) (none Out, _ error) {
		c, _, err := p.running()
		if err != nil {
			return none, control.Conflict("%v", err)
		}
		return do(c, in)
	})
}

// order returns a route that runs do on the tree that the Order names, and streams the progress. It refuses an unknown
// tree before the stream begins.
func order[Out any](p *part, op control.Op, do func(*tree, context.Context, Order, *progress.Meter) (Out, error)) control.Route {
	return control.Raw[Order, Out](op, control.JobMedia, func(w http.ResponseWriter, r *http.Request, o Order) error {
		t, err := p.tree(o.Tree)
		if err != nil {
			return control.Conflict("%v", err)
		}

		control.Did(r.Context(), "ran files %s on %s", path.Base(op.Pattern), t.Path)
		return control.Stream(w, func(m *progress.Meter) (any, error) {
			out, err := do(t, r.Context(), o, m)
			return out, control.Failed(r.Context(), err)
		})
	})
}

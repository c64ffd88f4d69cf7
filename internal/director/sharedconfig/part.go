// Package sharedconfig keeps one keepalived.conf on all directors of a cluster. A change is checked on all of them, and
// put in force on all or rolled back. See docs/design/cluster.md#one-configuration.
package sharedconfig

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Part is the director's part that shares its configuration. Until root asks for sharing, and outside of a cluster,
// it passes every change to the editor.
type Part struct {
	editor *configfile.Editor
	source cluster.Source
	worker atomic.Pointer[worker] // nil outside of a cluster
}

// New returns the part for a director's editor and its cluster.
func New(editor *configfile.Editor, source cluster.Source) *Part {
	return &Part{editor: editor, source: source}
}

// Set does nothing, because this part has no settings in the configuration.
func (*Part) Set(*config.Config) {}

// Run takes part in the cluster's changes whenever the machine is a member, until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	return p.source.While(ctx, func(ctx context.Context, s *cluster.Session) error {
		known, err := loadProgress(p.editor.Folder)
		if err != nil {
			return err
		}

		m := newMember(s)
		w := &worker{
			member:    m,
			file:      &follower{editor: p.editor, machine: m.id, progress: known},
			publisher: publisher{session: s},
		}

		p.worker.Store(w)
		defer p.worker.Store(nil)

		ctx, stop := context.WithCancel(ctx)
		var all sync.WaitGroup
		defer all.Wait()
		defer stop()

		all.Go(func() { m.followRecord(ctx) })
		all.Go(func() { m.followReports(ctx) })
		w.run(ctx)

		return nil
	})
}

// startTimeout is how long a request waits for a part that has only just started.
const startTimeout = 10 * time.Second

var errAlone = control.Conflict(`this director is in no cluster: see "drover cluster init"`)

// joined returns the worker and its view, or errAlone.
func (p *Part) joined(ctx context.Context) (*worker, *view, error) {
	w := p.worker.Load()
	for end := time.Now().Add(startTimeout); w == nil && p.source.Joined() && time.Now().Before(end); w = p.worker.Load() {
		time.Sleep(50 * time.Millisecond)
	}

	switch {
	case w == nil && p.source.Joined():
		return nil, nil, control.Conflict(`this director can't use its cluster: see "drover status"; "drover config apply --local" changes it alone`)
	case w == nil:
		return nil, nil, errAlone
	}

	v, _ := w.await(ctx, startTimeout, func(v *view) bool { return v.own.State != "" || v.broken != nil })
	return w, v, v.broken
}

// sharing is like joined, but returns a nil worker and no error if this director keeps its own file.
func (p *Part) sharing(ctx context.Context) (*worker, *view, error) {
	w, v, err := p.joined(ctx)
	excluded := w != nil && v.loaded && !v.Current.has(w.id)
	if errors.Is(err, errAlone) || excluded {
		return nil, nil, nil
	}
	if err != nil || !v.loaded {
		if known, broken := loadProgress(p.editor.Folder); broken == nil && known.Now.ID == "" {
			return nil, nil, nil // it has never shared, so a fault of the cluster must not stop it
		}
	}
	if err != nil {
		return nil, nil, err
	}

	return w, v, nil
}

// result returns the state of this director's file, and of the other directors.
func (p *Part) result(w *worker) (*configfile.ConfigState, error) {
	h, err := p.editor.History()
	if err != nil {
		return nil, err
	}

	v, _ := w.look()
	h.Directors = w.states(v)
	return &h.ConfigState, nil
}

// Routes returns the API routes for sharing.
func (p *Part) Routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/config/shared",
			Name:    "getSharedConfig",
			Role:    control.Reader,
			Summary: "Show whether the directors share their configuration, and the state of each",
		}, func(context.Context, control.None) (*SharedConfig, error) { return p.status(), nil }),
		control.Typed(control.Op{
			Pattern: "POST /v1/config/share",
			Name:    "shareConfig",
			Role:    control.Root,
			Summary: "Merge the directors' files into one, or share this director's edit by hand",
		}, orConflict(p.share)),
		control.Typed(control.Op{
			Pattern: "POST /v1/config/take",
			Name:    "takeConfig",
			Role:    control.Root,
			Summary: "Replace this director's file with the shared configuration",
		}, orConflict(p.take)),
		control.Typed(control.Op{
			Pattern: "POST /v1/config/unshare",
			Name:    "unshareConfig",
			Role:    control.Root,
			Summary: "Let each director keep its own file",
		}, orConflict(p.unshare)),
	}
}

// orConflict turns a handler's errors that are not yet API errors, such as a full disk, into 409 Conflict.
func orConflict[In, Out any](do func(context.Context, In) (Out, error)) func(context.Context, In) (Out, error) {
	return func(ctx context.Context, in In) (Out, error) {
		out, err := do(ctx, in)
		if err != nil && !errors.As(err, new(*control.Error)) {
			err = control.Conflict("%v", err)
		}
		return out, err
	}
}

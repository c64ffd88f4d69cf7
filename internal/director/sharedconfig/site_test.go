package sharedconfig

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

var (
	root  = control.Caller{Name: "root", Role: control.Root}
	alice = control.Caller{Name: "alice", Role: control.Administrator}
)

func textOf(name string) string {
	return `$HOOK=/bin/true
global_defs {
    router_id ` + name + `
}
include *.inc
virtual_server 192.0.2.100 80 {
    protocol TCP
    lb_algo rr
    real_server 192.0.2.11 80 {
        REDIS_CHECK { passwd SECRET }
    }
}
`
}

// A director has a real editor and part, and no data path.
type director struct {
	*Part
	t          *testing.T
	cluster    *clustertest.Cluster
	session    *cluster.Session
	name, path string
	stop       func()
	onReload   atomic.Pointer[func() error]

	mu    sync.Mutex
	audit []string
}

func second[T any](_ T, err error) error { return err }

func equal[T any](t *testing.T, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("(-want +got):\n%s", diff)
	}
}

func refusedWith(t *testing.T, want string, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// withPair runs a test on two directors that share their configuration.
func withPair(t *testing.T, test func(t *testing.T, a, b *director)) {
	t.Helper()
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		a := addDirector(t, c, "lb1")
		b := addDirector(t, c, "lb2")
		must.NoError(t, second(a.share(a.asRoot(), ShareRequest{})))
		test(t, a, b)
	})
}

func addDirector(t *testing.T, c *clustertest.Cluster, name string) *director {
	t.Helper()
	d := &director{t: t, cluster: c, session: c.Add(name, cluster.Director), name: name, path: filepath.Join(t.TempDir(), "k.conf")}
	d.write("k.conf", textOf(name))
	d.start()
	return d
}

func (d *director) start() {
	e := &configfile.Editor{Loader: &configfile.Loader{File: d.path, ID: d.name, Log: slog.New(slog.DiscardHandler)}, Folder: d.path + ".changes"}
	e.Record = func(c control.Change) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.audit = append(d.audit, c.Name+" "+c.What)
	}

	e.Reload = func(context.Context, control.Caller) error {
		if hook := d.onReload.Swap(nil); hook != nil {
			if err := (*hook)(); err != nil {
				return err
			}
		}
		return second(e.Loader.Load())
	}

	e.Recover()
	must.NoError(d.t, errors.Join(second(e.Loader.Begin()), second(e.Loader.Load())))

	s := d.cluster.Reopen(d.session)
	p := New(e, cluster.Source{Folder: s.Folder(), Await: func(ctx context.Context, _ string) (*cluster.Session, error) {
		if s.Err() != nil {
			<-ctx.Done()
		}
		return s, ctx.Err()
	}})

	ctx, cancel := context.WithCancel(d.t.Context())
	var all sync.WaitGroup
	all.Go(func() { e.Run(ctx) })
	all.Go(func() { equal(d.t, nil, p.Run(ctx)) })
	d.Part = p
	d.session = s

	d.stop = func() {
		cancel()
		all.Wait()
	}
	d.t.Cleanup(d.stop)

	pass(time.Second)
}

// kill stops the director without a word to the others.
func (d *director) kill() {
	d.cut(true)
	d.stop()
}

func (d *director) cut(cut bool) {
	d.cluster.Cut(d.session, cut)
	pass(2 * time.Second)
}

func (d *director) asRoot() context.Context { return control.WithCaller(d.t.Context(), root) }

func (d *director) write(name, text string) {
	must.NoError(d.t, os.WriteFile(filepath.Join(filepath.Dir(d.path), name), []byte(text), 0o600))
}

func (d *director) text() string {
	file, err := d.editor.File()
	must.NoError(d.t, err)
	return file.Text
}

// apply replaces a word of the configuration as a user would.
func (d *director) apply(by control.Caller, from, to string, within time.Duration) (*configfile.ConfigState, error) {
	shown, err := d.editor.Text(0)
	must.NoError(d.t, err)
	return d.Apply(d.t.Context(), by, strings.Replace(shown.Text, from, to, 1), shown.Version, within)
}

// runs checks that the file is in force, and has this scheduler.
func (d *director) runs(scheduler string) {
	d.t.Helper()
	file, err := d.editor.File()
	must.NoError(d.t, err)
	if !file.Loaded || !strings.Contains(file.Text, "lb_algo "+scheduler+"\n") {
		d.t.Fatalf("%s should run %s; loaded: %v\n%s", d.name, scheduler, file.Loaded, file.Text)
	}
}

// shows checks the states of all directors, and the codes of the problems.
func (d *director) shows(want string) {
	d.t.Helper()

	pass(2 * time.Second)
	var got []string
	s := d.status()
	for _, one := range s.Directors {
		got = append(got, one.State)
	}

	for _, p := range s.problems() {
		got = append(got, fmt.Sprint(strings.TrimPrefix(string(p.Code), "shared_config_"), ":", p.Machine))
	}

	equal(d.t, want, strings.Join(got, " "))
}

func (d *director) trail() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.audit
}

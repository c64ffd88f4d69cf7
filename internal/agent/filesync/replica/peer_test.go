package replica

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

// A peer is a server of a tree. The test carries its offers.
type peer struct {
	*Replica
	t    *testing.T
	name string
	home string
	stop func()

	queue  []string // the paths to offer
	events []string // "STATE message"
	canary bool     // a canary has arrived
}

// The kinds of tree.
const (
	oneWay  = "one-way"
	merging = "merge"
	shared  = "shared"
)

// newPeer runs a script in a new tree, and starts its server. The origin is web1.
func newPeer(t *testing.T, kind, name, script string) *peer {
	p := &peer{t: t, name: name, home: t.TempDir()}
	must.NoError(t, os.Mkdir(p.home+"/site", 0o755))
	shell(t, p.home+"/site", script)

	p.start(Rules{
		Name: "site", Path: p.home + "/site", Work: p.home + "/work", Origin: "web1", Merge: kind != oneWay, Shared: kind == shared,
		Exclude: []Pattern{"*.tmp"}, MaxDelete: 25, FreeDeletes: 1000, Trash: time.Hour, Rescan: time.Hour,
	})
	t.Cleanup(func() { p.stop() })

	return p
}

// peers returns the servers of an empty shared tree.
func peers(t *testing.T, n int) (all []*peer) {
	for i := range n {
		all = append(all, newPeer(t, shared, fmt.Sprint("web", i+1), ""))
	}
	return all
}

// pair returns web1 and web2, which both have the files of a script.
func pair(t *testing.T, kind, script string) (a, b *peer) {
	a = newPeer(t, kind, "web1", script)
	b = newPeer(t, kind, "web2", "")
	a.sync(b)
	a.queue = nil
	b.queue = nil
	return a, b
}

func (p *peer) start(rules Rules) {
	ctx, cancel := context.WithCancel(p.t.Context())
	r, err := Open(ctx, rules, p.name, p.home+"/state", Hooks{
		Changed: func(paths []string) { p.queue = append(p.queue, paths...) },
		Canary:  func(time.Time) { p.canary = true },
		Emit:    func(e daemon.Event) { p.events = append(p.events, e.State+" "+e.Message) },
	})
	must.NoError(p.t, err)
	r.db.NoSync = true
	r.lostAt = time.Now().Add(-swapTime) // don't wait for a missing folder
	p.Replica = r

	p.stop = sync.OnceFunc(func() {
		cancel()
		r.Run()
	})

	must.NoError(p.t, r.Scan())
}

// run runs a script in the tree, and scans.
func (p *peer) run(script string) {
	p.t.Helper()
	run(p.t, p.Replica, script)
}

// shell runs a script in the tree, and does not scan.
func (p *peer) shell(script string) {
	p.t.Helper()
	shell(p.t, p.rules.Path, script)
}

// inBubble runs do with the clock of synctest. A replica must start outside, because it waits for inotify.
func (p *peer) inBubble(do func(*testing.T)) {
	defer func(t *testing.T) { p.t = t }(p.t)

	synctest.Test(p.t, func(t *testing.T) {
		p.t = t
		p.started = time.Now()
		must.NoError(t, p.Scan())
		do(t)
	})
}

// ahead sets the wall clock ahead of the real one.
func (p *peer) ahead(d time.Duration) {
	p.now = func() time.Time { return time.Now().Add(d) }
}

func (p *peer) sender() Sender { return Sender{p.name, p.claim()} }

// away runs do while the agent is stopped.
func (p *peer) away(do func()) {
	p.stop()
	do()
	p.start(p.rules)
}

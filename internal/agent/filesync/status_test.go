package filesync

import (
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/remote"
)

func TestSyncedOnlyIfCompared(t *testing.T) {
	p := plan{Tree: Tree{Rules: replica.Rules{Name: "site", Path: t.TempDir(), Origin: "a", Trash: time.Hour, Rescan: time.Hour}}, self: "a"}
	site := startTree(t.Context(), daemon.Host{State: t.TempDir(), Emit: func(daemon.Event) {}}, new(remote.Dialer), p, false)
	if site.broken != nil {
		t.Fatal(site.broken)
	}
	defer site.stop()

	state := func(theirs replica.Status) State {
		l := newLink(site, Server{Name: "b"})
		l.connected = true
		l.took = time.Millisecond
		l.theirs = theirs
		l.arrived = time.Now().Add(time.Hour)
		return l.status().State
	}

	for want, theirs := range map[State]replica.Status{Synced: {}, Unchecked: {Unchecked: "can't read a"}, Syncing: {Writing: true}, Changed: {Drift: 1}} {
		if got := state(theirs); got != want {
			t.Errorf("with %+v there: got %q, want %q", theirs, got, want)
		}
	}

	file := p.Path + "/page"
	for _, err := range []error{os.WriteFile(file, []byte("a"), 0o600), site.replica.Scan(), os.Remove(file), site.replica.Scan()} {
		if err != nil {
			t.Fatal(err)
		}
	}

	if got := state(replica.Status{}); got != Syncing {
		t.Errorf("with a paused deletion: got %q, want %q", got, Syncing)
	}
}

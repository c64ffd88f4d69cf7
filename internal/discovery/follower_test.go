package discovery

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// A following is a running Follower of the block "web", and its registry. All servers pass their checks.
type following struct {
	*Follower
	t        *testing.T
	listings chan Listing
	watches  atomic.Int32
	counts   atomic.Int32 // calls of InUse
	used     atomic.Value // the letters of the servers with connections, or "(unknown)"
	stop     func()
}

func (f *following) Watch(ctx context.Context, _ string) iter.Seq[Listing] {
	f.watches.Add(1)
	return func(yield func(Listing) bool) {
		for {
			select {
			case l := <-f.listings:
				yield(l)
			case <-ctx.Done():
				return
			}
		}
	}
}

func webBlock(file string, most int) []*discoverconf.Discover {
	networks := []netip.Prefix{netip.MustParsePrefix("192.0.2.96/27")} // the small letters
	return []*discoverconf.Discover{{Name: "web", Networks: networks, Max: most, Source: discoverconf.Source{Kind: "file", File: file}}}
}

func startFollowing(t *testing.T, folder string) *following { return startInUse(t, folder, "") }

// startInUse sets following.used before the start, because a Follower counts the connections of stored servers at once.
func startInUse(t *testing.T, folder, used string) *following {
	f := &following{t: t, listings: make(chan Listing)}
	f.used.Store(used)

	f.Follower = NewFollower(Options{
		Folder: folder, Log: slog.New(slog.DiscardHandler), Emit: func(status.Event) {}, Changed: func(context.Context) {},
		Open: func(*discoverconf.Source) Registry { return f }, Health: func(string) Health { return allUp },
		InUse: func(string) (InUse, error) {
			f.counts.Add(1)
			if letters, _ := f.used.Load().(string); letters != "(unknown)" {
				return inUse(letters), nil
			}
			return nil, errors.New("no data path")
		},
	})

	f.Set(webBlock("/a", 9))
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { f.Run(ctx) })

	f.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(f.stop)

	return f
}

// want checks the servers and the codes of the problems, a little later.
func (f *following) want(servers, codes string) {
	f.t.Helper()

	time.Sleep(10 * time.Second)
	var got string
	for _, s := range f.Found()["web"] {
		got += string(s.Addr.Addr().As4()[3])
	}

	var problems []string
	problem.OfRegistry(&f.Status()[0], time.Now(), func(code status.Code, _ time.Time, _ status.Values) { problems = append(problems, string(code)) })
	if got != servers || strings.Join(problems, " ") != codes {
		f.t.Fatalf("got %q with the problems %q; want %q and %q", got, problems, servers, codes)
	}
}

func TestFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		f := startFollowing(t, folder)
		f.want("", "registry_stale") // it is frozen
		for _, step := range []struct {
			Listing
			servers, codes string
		}{
			{listing(""), "", "registry_empty"},
			{listing("abcD"), "abc", "registry_refused"},
			{listing("a0b0c0"), "abc", "registry_drained"},
			{Listing{Servers: servers("abc"), Skipped: []string{"x"}}, "abc", "registry_refused"},
			{Failed(errors.New("down")), "abc", "registry_stale"},
			{Listing{Servers: make([]Server, MaxListed+1)}, "abc", "registry_stale"},
			{listing(""), "abc", "registry_held"},
		} {
			f.listings <- step.Listing
			f.want(step.servers, step.codes)
		}

		f.stop()
		f = startFollowing(t, folder)
		f.want("abc", "registry_stale registry_held")
		f.listings <- listing("a")
		f.want("abc", "registry_held")
		if done, listed := f.Release("192.0.2.97"); done != nil || !listed {
			t.Errorf("a listed server is released: %v, %t", done, listed)
		}
		f.Release("web")
		f.want("a", "")
	})
}

func TestSampledList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollowing(t, t.TempDir())
		f.listings <- Listing{Servers: servers("ab"), Sampled: true}
		f.want("ab", "")
		if !f.Status()[0].Sampled {
			t.Error("the status does not say that the list is sampled")
		}
		if n := f.counts.Load(); n > 0 {
			t.Errorf("no server leaves, and connections were counted %d times", n)
		}
	})
}

func TestReloadKeepsWatchAndServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollowing(t, t.TempDir())
		f.listings <- listing("abc")
		f.want("abc", "")
		f.Set(webBlock("/a", 2))
		f.want("ab", "registry_refused")
		f.Set(webBlock("/b", 9))
		f.want("abc", "registry_stale")
		if n := f.watches.Load(); n != 2 {
			t.Errorf("%d watches, want one for each source", n)
		}
	})
}

func TestUnsavedListIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		obstacle := filepath.Join(t.TempDir(), "lists")
		must.NoError(t, os.WriteFile(obstacle, nil, 0o600))
		f := startFollowing(t, filepath.Dir(obstacle))
		f.listings <- listing("ab")
		f.want("ab", "registry_stale")
		must.NoError(t, os.Remove(obstacle))
		f.want("ab", "")
	})
}

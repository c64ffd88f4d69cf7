package pins

import (
	"errors"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestOnOwnThread(t *testing.T) {
	links.Enter(t)
	own, err := namespace.Cookie()
	must.NoError(t, err)

	var seen uint64
	thread := unix.Gettid()

	failure := errors.New("as asked")
	err = onOwnThread(func() (err error) {
		if unix.Gettid() == thread {
			t.Error("ran on the caller's thread")
		}
		if seen, err = namespace.Cookie(); err != nil {
			return err
		}
		if _, err := netns.New(); err != nil { // must not reach the caller
			return err
		}

		return failure
	})
	if !errors.Is(err, failure) {
		t.Errorf("error %v, want %v", err, failure)
	}

	after, err := namespace.Cookie()
	must.NoError(t, err)
	if seen != own || after != own {
		t.Errorf("cookie on the thread %d, afterwards %d, want %d", seen, after, own)
	}
}

func TestLiveNamespaces(t *testing.T) {
	links.Enter(t)
	own, err := namespace.Cookie()
	must.NoError(t, err)

	mounted := mountedNamespace(t, func() error { return nil })
	live, err := liveNamespaces()
	must.NoError(t, err)
	if !live[own] {
		t.Error("the namespace of this thread is not found")
	}
	if !live[mounted] {
		t.Error("a namespace that only a mount holds is not found")
	}
	if live[0] || live[^uint64(0)] {
		t.Error("namespaces are found that are not there")
	}
}

// mountedNamespace makes a namespace that only a bind mount holds, as `ip netns add` does, runs f in it,
// and returns its cookie.
func mountedNamespace(t *testing.T, f func() error) (cookie uint64) {
	t.Helper()

	path := t.TempDir() + "/held"
	must.NoError(t, os.WriteFile(path, nil, 0o600))

	must.NoError(t, onOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		if cookie, err = namespace.Cookie(); err != nil {
			return err
		}
		if err := f(); err != nil {
			return err
		}

		return unix.Mount("/proc/thread-self/ns/net", path, "", unix.MS_BIND, "")
	}))
	t.Cleanup(func() { must.NoError(t, unix.Unmount(path, unix.MNT_DETACH)) }) // liveNamespaces in another process may have it open

	return cookie
}

func TestNamespaceMounts(t *testing.T) {
	mountinfo := `22 27 0:21 / /proc rw,relatime - proc proc rw
40 27 0:4 net:[4026532240] /run/netns/director rw shared:3 - nsfs nsfs rw
41 27 0:4 net:[4026532300] /run/netns/two\040words rw - nsfs nsfs rw
42 27 0:4 mnt:[4026532241] /run/mounts rw - nsfs nsfs rw
`

	want := []string{"/run/netns/director", "/run/netns/two words"}
	if diff := cmp.Diff(want, namespaceMounts(mountinfo)); diff != "" {
		t.Errorf("mount points (-want +got):\n%s", diff)
	}
}

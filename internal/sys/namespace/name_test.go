package namespace

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/need"
)

// TestName: a network namespace has the name that ip netns gives it, and none without; it is never the host's.
func TestName(t *testing.T) {
	need.Root(t)

	name := fmt.Sprintf("name-test-%d", os.Getpid())
	path := filepath.Join("/run/netns", name)
	err := OnOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("make a network namespace (needs root): %w", err)
		}
		if got := Name(); got != "" {
			t.Errorf("without a name it is %q", got)
		}
		if err := errors.Join(os.MkdirAll("/run/netns", 0o755), os.WriteFile(path, nil, 0o600)); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.Remove(path)) }()

		if err := unix.Mount("/proc/thread-self/ns/net", path, "", unix.MS_BIND, ""); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, unix.Unmount(path, unix.MNT_DETACH)) }()

		if got := Name(); got != "netns-"+name {
			t.Errorf("as %s it is %q", path, got)
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

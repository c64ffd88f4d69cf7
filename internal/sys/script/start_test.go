package script

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestBackgroundJob: a job that a script leaves behind can go on writing, even more than a pipe holds.
func TestBackgroundJob(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	path := write(t, `cd "$1"; (until [ -e go ]; do sleep 0.01; done; head -c 1000000 /dev/zero && touch done) & echo started`)
	exit, err := Run(t.Context(), Command{Args: []string{path, folder}, User: must.UserName()})
	if err != nil || exit.Status != 0 {
		t.Errorf("%v, %v", exit, err)
	}

	must.NoError(t, os.WriteFile(filepath.Join(folder, "go"), nil, 0o600))

	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(filepath.Join(folder, "done")); err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the job did not finish")
		}
	}
}

// TestLikeKeepalived runs scripts that work under keepalived.
func TestLikeKeepalived(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", "/run/systemd/notify")
	t.Setenv("WATCHDOG_USEC", "1")
	t.Setenv("SITE", "one")

	self := must.UserName()
	for _, c := range []struct{ name, text, user, want string }{
		{"without #!", `echo "$1"`, self, "a b"},
		{"another user opens stderr", "#!/bin/sh\necho hello >/dev/stderr", "nobody", "hello"},
		{"environment", "#!/bin/sh\necho $SITE $NOTIFY_SOCKET $WATCHDOG_USEC", self, "one"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.user != self {
				need.Root(t)
			}

			path := write(t, "")

			syscall.ForkLock.RLock()
			err := os.WriteFile(path, []byte(c.text), 0o755)
			syscall.ForkLock.RUnlock()

			must.NoError(t, err)
			exit, err := Run(t.Context(), Command{Args: []string{path, "a b"}, User: c.user})
			if err != nil || exit != (Exit{Output: c.want}) {
				t.Errorf("%v, %v; want %q", exit, err, c.want)
			}
		})
	}
}

package locks

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestSocketIsForOneGroup(t *testing.T) {
	need.Root(t) // to give the socket to another group

	s := settings{socket: filepath.Join(t.TempDir(), "s"), group: "4711"}
	l, err := listen(s)
	must.NoError(t, err)

	info, err := os.Stat(s.socket)
	l.Close()
	if err != nil || info.Mode().Perm() != 0o660 || info.Sys().(*syscall.Stat_t).Gid != 4711 {
		t.Errorf("got %+v, %v", info, err)
	}

	must.NoError(t, os.WriteFile(s.socket, []byte("data"), 0o600))
	if _, err := listen(s); err == nil {
		t.Error("a file was replaced by the socket")
	}
}

func TestSocketPathMustFit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "drover.conf")
	must.NoError(t, os.WriteFile(file, []byte("locks {\ngroup 0\nsocket /"+strings.Repeat("x", maxSocketPath)+"\n}\n"), 0o600))
	_, err := daemon.Settings[settings](Kind(), file, syntax.Options{})
	if err == nil || !strings.Contains(err.Error(), "107 bytes") {
		t.Errorf("got %v, want the limit", err)
	}
}

func TestNoticesDeletedSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := t.TempDir()
		gone := deleted(t.Context(), path)
		select {
		case <-gone:
			t.Fatal("a file that exists counts as deleted")
		case <-time.After(time.Minute):
		}

		must.NoError(t, os.Remove(path))
		select {
		case <-gone:
		case <-time.After(time.Minute):
			t.Fatal("the deletion went unnoticed")
		}
	})
}

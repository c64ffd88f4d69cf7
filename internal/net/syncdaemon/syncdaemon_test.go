package syncdaemon

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// folderVariable is the environment variable that makes the test binary act as a daemon.
const folderVariable = "SYNCDAEMON_TEST_FOLDER"

func TestMain(m *testing.M) {
	folder := os.Getenv(folderVariable)
	if folder == "" {
		os.Exit(m.Run())
	}

	ctx, stop := signal.NotifyContext(context.Background(), unix.SIGTERM)
	defer stop()

	err := Host{Folder: folder, Cookie: 7}.Serve(os.Args[1], func(d lvs.SyncDaemon, ready func()) error {
		if d.SyncID == 13 {
			return errors.New("unlucky")
		}
		ready()
		<-ctx.Done()
		return nil
	})
	if err != nil {
		os.Exit(1)
	}
}

// TestDaemons: one daemon can start per role, the master is listed first, a killed daemon is noticed, daemons can be
// stopped, and a failed start reports its reason.
func TestDaemons(t *testing.T) {
	h := Host{Folder: t.TempDir(), Cookie: 7}
	program := func(spec string) *exec.Cmd {
		c := exec.Command(os.Args[0], spec)
		c.Env = append(os.Environ(), folderVariable+"="+h.Folder)
		return c
	}
	t.Cleanup(func() {
		if err := h.StopAll(); err != nil {
			t.Error(err)
		}
	})

	daemon := func(role lvs.SyncRole, id uint8) lvs.SyncDaemon {
		return lvs.SyncDaemon{Role: role, Interface: "eth0", SyncID: id, MaxLen: 1472, Group: netip.MustParseAddr("224.0.0.81"), Port: 8848, TTL: 1}
	}
	runs := func(want ...lvs.SyncDaemon) {
		t.Helper()
		got, err := h.Daemons()
		if diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{})); diff != "" || err != nil {
			t.Fatalf("daemons (-want +got): %v\n%s", err, diff)
		}
	}

	master := daemon(lvs.SyncMaster, 1)
	backup := daemon(lvs.SyncBackup, 2)
	runs()
	if err := h.StopDaemon(lvs.SyncMaster); !errors.Is(err, lvs.ErrNoDaemon) {
		t.Errorf("stop what does not run: %v", err)
	}

	for _, d := range []lvs.SyncDaemon{backup, master} {
		must.NoError(t, h.Start(d, program))
	}

	runs(master, backup)
	if err := h.Start(daemon(lvs.SyncMaster, 3), program); !errors.Is(err, lvs.ErrDaemonRuns) {
		t.Errorf("a second master: %v", err)
	}
	if err := h.StopDaemon(lvs.SyncBackup); err != nil {
		t.Error(err)
	}

	runs(master)
	kill(t, h, lvs.SyncMaster)
	runs()
	if err := h.Start(daemon(lvs.SyncMaster, 13), program); err == nil || err.Error() != "unlucky" {
		t.Errorf("one that can't begin: %v", err)
	}

	runs()
}

// kill ends a daemon abruptly, as a crash would.
func kill(t *testing.T, h Host, role lvs.SyncRole) {
	t.Helper()

	r, err := h.read(role)
	if err != nil || r == nil || r.PID <= 1 {
		t.Fatalf("the %s's process: %+v, %v", role, r, err)
	}

	p, err := os.FindProcess(r.PID)
	must.NoError(t, err)
	must.NoError(t, p.Kill())
	if _, err := p.Wait(); err != nil {
		t.Fatal(err)
	}
}

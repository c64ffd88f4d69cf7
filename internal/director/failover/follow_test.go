package failover

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/vrrp"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func load(t *testing.T, text string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "k.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, _, err := config.Load(file, config.Options{})
	must.NoError(t, err)
	return c
}

func instanceWith(lines string) string {
	return "vrrp_instance VI_1 {\ninterface eth0\nvirtual_router_id 51\n" + lines + "\n}\n"
}

// tracking returns trackers that have a configuration. Their runner has no virtual routers, so it opens no socket.
func tracking(t *testing.T, text string) *trackers {
	t.Helper()
	runner := vrrp.NewRunner(vrrp.Options{})
	go runner.Run(t.Context())
	track := newTrackers(runner, slog.New(slog.DiscardHandler))
	track.set(load(t, text), nil, func(vrrp.Inputs) {})
	return track
}

// background runs f until the test ends.
func background(t *testing.T, f func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() { f(t.Context()) })
	t.Cleanup(running.Wait)
}

// await waits until VI_1 has this priority and these faults.
func (t *trackers) await(test *testing.T, priority int, faults ...string) {
	test.Helper()

	for end := time.Now().Add(30 * time.Second); ; time.Sleep(time.Millisecond) {
		t.mu.Lock()
		diff := cmp.Diff(vrrp.Tracked{Priority: priority, Faults: faults}, t.sent.Tracked["VI_1"])
		t.mu.Unlock()

		if diff == "" {
			return
		}

		if time.Now().After(end) {
			test.Errorf("(-want +got):\n%s", diff)
			return
		}
	}
}

// TestFollowProcess: a process is found by its name whatever its title, and without a weight its
// death is a fault, even while it is a zombie.
func TestFollowProcess(t *testing.T) {
	t.Parallel()

	name := fmt.Sprintf("a) b%d", os.Getpid())
	program := filepath.Join(t.TempDir(), name)
	must.NoError(t, os.Symlink("/bin/cat", program))

	cmd := &exec.Cmd{Path: program, Args: []string{"front: master process"}}
	input, err := cmd.StdinPipe()
	must.NoError(t, err)
	must.NoError(t, cmd.Start())
	defer func() { must.NoError(t, cmd.Wait()) }()

	text := fmt.Sprintf("vrrp_track_process p {\nprocess %q\n}\nvrrp_track_process none {\nprocess %[1]q\nquorum_max 0\nweight 7\n}\n", name)
	track := tracking(t, text+instanceWith("track_process {\np\nnone\n}"))
	background(t, track.run)
	track.await(t, 100)
	must.NoError(t, input.Close())
	track.await(t, 107, "process p: 0 of "+name+" run")
}

// TestFollowFile: a file keeps its value while it is being rewritten or can't be read.
func TestFollowFile(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "value")
	must.NoError(t, os.WriteFile(path, []byte("-5 for now\n"), 0o600))

	track := tracking(t, "track_file f {\nfile "+path+"\n}\n"+instanceWith("track_file {\nf\n}"))
	for _, text := range []string{"", "99999999999"} {
		must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		track.update(func() { track.readFiles("") })
		track.await(t, 95)
	}

	track.update(func() {
		must.NoError(t, os.Truncate(path, 0))
		track.readFiles(path)
	})

	track.await(t, 100)
	background(t, track.run)
	must.NoError(t, os.WriteFile(path, []byte("-254"), 0o600))
	track.await(t, 100, "file f: "+path+" says -254")
	must.NoError(t, os.Remove(path))
	track.await(t, 100)
}

// TestFollowScripts: the first failure counts in spite of fall, and a script that nothing tracks is not run.
func TestFollowScripts(t *testing.T) {
	t.Parallel()

	track := tracking(t, "global_defs {\nscript_user root\n}\nvrrp_script s {\nscript /bin/false\nfall 1000\nweight -9\n}\n"+
		"vrrp_script unused {\nscript /bin/false\n}\n"+instanceWith("track_script {\ns\n}"))
	if track.scripts["unused"] != nil {
		t.Error("a script that nothing tracks is scheduled")
	}

	background(t, track.run)
	track.await(t, 91)
}

// TestFollowLinks: the interface of a VIP loses its carrier, gets it back, and is deleted.
func TestFollowLinks(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		track := tracking(t, instanceWith("virtual_ipaddress {\n198.51.100.100/24 dev eth1\n}"))
		handle, err := netlink.NewHandle()
		must.NoError(t, err)
		defer handle.Close()

		far := links.Device(t, "far-eth1")
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer cancel()

			for _, step := range []struct {
				do     func(netlink.Link) error
				faults []string
			}{
				{handle.LinkSetDown, []string{"interface eth1: has no carrier"}},
				{handle.LinkSetUp, nil},
				{handle.LinkDel, []string{"interface eth1: does not exist"}},
			} {
				if err := step.do(far); err != nil {
					t.Error(err)
				}
				track.await(t, 100, step.faults...)
			}
		}()

		track.followLinks(ctx)
	}, links.Interface{Name: "eth0"}, links.Interface{Name: "eth1"})
}

// TestFailedList: a list that the kernel has interrupted changes nothing.
func TestFailedList(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		var host hostLinks
		must.NoError(t, host.read(rtnl.Link|rtnl.Address))
		if host.setLinks(nil, netlink.ErrDumpInterrupted) == nil || host.setAddresses(nil, netlink.ErrDumpInterrupted) == nil {
			t.Error("an error was lost")
		}
		if l := host.link("eth0", nil); !l.Up || l.IPv4.String() != "192.0.2.1" {
			t.Errorf("eth0 is %+v, want it up with 192.0.2.1", l)
		}
	}, links.Interface{Name: "eth0", Addresses: []string{"192.0.2.1/24"}})
}

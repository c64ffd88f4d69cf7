package realserver

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

var (
	vip4  = netip.MustParseAddr("192.0.2.100")
	vip6  = netip.MustParseAddr("2001:db8:2::100")
	other = netip.MustParseAddr("192.0.2.101")
)

// fakeHost is a machine in memory. It records every change in order.
type fakeHost struct {
	values  map[string]string
	onLo    []netip.Addr
	changes []string
	refuse  string // the change that fails
}

func newFakeHost() *fakeHost {
	return &fakeHost{values: map[string]string{
		"net/ipv4/conf/all/arp_ignore": "0", "net/ipv4/conf/all/arp_announce": "0",
	}}
}

func (f *fakeHost) sysctl(name string) (string, error) { return f.values[name], nil }

func (f *fakeHost) setSysctl(name, value string) error {
	f.values[name] = value
	return f.note(filepath.Base(name) + "=" + value)
}

func (f *fakeHost) vips() ([]netip.Addr, error) { return slices.Clone(f.onLo), nil }

func (f *fakeHost) addVIP(vip netip.Addr) error {
	f.onLo = append(f.onLo, vip)
	return f.note("add " + vip.String())
}

func (f *fakeHost) deleteVIP(vip netip.Addr) error {
	if err := f.note("delete " + vip.String()); err != nil {
		return err
	}
	f.onLo = slices.DeleteFunc(f.onLo, func(a netip.Addr) bool { return a == vip })
	return nil
}

func (f *fakeHost) note(change string) error {
	f.changes = append(f.changes, change)
	if change == f.refuse {
		return errors.New("refused")
	}
	return nil
}

// taken returns the changes since the last call.
func (f *fakeHost) taken() []string {
	changes := f.changes
	f.changes = nil
	return changes
}

func check(t *testing.T, what string, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestOrder(t *testing.T) {
	h := newFakeHost()
	cfg := Config{VIPs: []netip.Addr{vip4, vip6}, Record: filepath.Join(t.TempDir(), "record")}
	must.NoError(t, up(h, cfg))
	check(t, "up", []string{
		"arp_ignore=1", "arp_announce=2", "add 192.0.2.100", "add 2001:db8:2::100",
	}, h.taken())
	must.NoError(t, down(h, cfg))
	check(t, "down", []string{
		"delete 192.0.2.100", "delete 2001:db8:2::100", "arp_announce=0", "arp_ignore=0",
	}, h.taken())
	must.NoError(t, down(h, cfg))
	check(t, "down again", []string(nil), h.taken())
}

func TestUpAgainReplacesVIPsAndKeepsTheFirstValues(t *testing.T) {
	h := newFakeHost()
	cfg := Config{VIPs: []netip.Addr{vip4}, Record: filepath.Join(t.TempDir(), "record")}
	h.values["net/ipv4/conf/all/arp_ignore"] = "2"
	must.NoError(t, up(h, cfg))
	h.taken()
	cfg.VIPs = []netip.Addr{other}
	must.NoError(t, up(h, cfg))
	check(t, "second up", []string{
		"arp_ignore=2", "arp_announce=2", "delete 192.0.2.100", "add 192.0.2.101",
	}, h.taken())
	must.NoError(t, down(h, Config{Record: cfg.Record}))
	check(t, "down", []string{"delete 192.0.2.101", "arp_announce=0", "arp_ignore=2"}, h.taken())
}

func TestUpKeepsStricterARPSettings(t *testing.T) {
	const name = "net/ipv4/conf/all/arp_ignore"
	for before, want := range map[string]string{"0": "1", "1": "1", "2": "2", "3": "1", "8": "8"} {
		h := newFakeHost()
		cfg := Config{VIPs: []netip.Addr{vip4}, Record: filepath.Join(t.TempDir(), "record")}
		h.values[name] = before
		must.NoError(t, up(h, cfg))
		check(t, "arp_ignore after "+before, want, h.values[name])
	}
}

func TestUpEarlyLeavesARunningServerAlone(t *testing.T) {
	h := newFakeHost()
	cfg := Config{VIPs: []netip.Addr{vip4}, Record: filepath.Join(t.TempDir(), "record")}
	must.NoError(t, upEarly(h, cfg))
	check(t, "at boot", []string{"arp_ignore=1", "arp_announce=2", "add 192.0.2.100"}, h.taken())
	cfg.VIPs = []netip.Addr{other}
	must.NoError(t, upEarly(h, cfg))
	check(t, "later", []string(nil), h.taken())
}

func TestDownKeepsARPSuppressedWhileAVIPStays(t *testing.T) {
	h := newFakeHost()
	cfg := Config{VIPs: []netip.Addr{vip4}, Record: filepath.Join(t.TempDir(), "record")}
	must.NoError(t, up(h, cfg))
	h.taken()
	h.refuse = "delete 192.0.2.100"

	err := down(h, cfg)
	if err == nil {
		t.Fatal("down succeeded although the VIP could not be deleted")
	}

	check(t, "error", "ARP stays suppressed: refused", err.Error())
	check(t, "changes", []string{"delete 192.0.2.100"}, h.taken())
	if _, err := os.Stat(cfg.Record); err != nil {
		t.Errorf("the record is needed for another try: %v", err)
	}
}

// TestKernel checks the sysctls and addresses that Up and Down leave in a real network namespace.
func TestKernel(t *testing.T) {
	inNewNamespace(t)
	cfg := Config{VIPs: []netip.Addr{vip4, vip6}, Record: filepath.Join(t.TempDir(), "record")}
	before := dump(t)

	wantUp := `arp_ignore 1
arp_announce 2
lo 127.0.0.1/8
lo 192.0.2.100/32
lo 2001:db8:2::100/128 nodad noprefixroute deprecated
lo ::1/128
`

	for _, round := range []string{"up", "up again"} {
		if _, err := Up(cfg); err != nil {
			t.Fatal(err)
		}
		check(t, round, wantUp, dump(t))
	}

	for _, round := range []string{"down", "down again"} {
		must.NoError(t, Down(cfg))
		check(t, round, before, dump(t))
	}

	if _, err := os.Stat(cfg.Record); !os.IsNotExist(err) {
		t.Errorf("record after down: %v, want it gone", err)
	}
}

// inNewNamespace moves the test's thread into a network namespace of its own until the test ends.
func inNewNamespace(t *testing.T) {
	need.Root(t)

	runtime.LockOSThread()
	old, err := netns.Get()
	must.NoError(t, err)

	fresh, err := netns.New()
	if err != nil {
		t.Fatalf("make a network namespace (needs root): %v", err)
	}
	t.Cleanup(func() {
		fresh.Close()
		if err := netns.Set(old); err != nil {
			t.Error(err) // the thread stays locked and dies with the test
			return
		}

		old.Close()
		runtime.UnlockOSThread()
	})

	lo, err := netlink.LinkByName("lo")
	must.NoError(t, err)
	must.NoError(t, netlink.LinkSetUp(lo))
}

// dump returns the ARP sysctls and the addresses of lo, a line each.
func dump(t *testing.T) string {
	t.Helper()

	var text strings.Builder
	for _, name := range []string{"arp_ignore", "arp_announce"} {
		value, err := kernel{}.sysctl("net/ipv4/conf/all/" + name)
		must.NoError(t, err)
		fmt.Fprintf(&text, "%s %s\n", name, value)
	}

	lo, err := netlink.LinkByName("lo")
	must.NoError(t, err)

	var lines []string
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		addrs, err := netlink.AddrList(lo, family)
		must.NoError(t, err)
		lines = lines[:0]
		for _, a := range addrs {
			lines = append(lines, "lo "+a.IPNet.String()+flagWords(a.Flags))
		}

		slices.Sort(lines)
		for _, line := range lines {
			text.WriteString(line + "\n")
		}
	}

	return text.String()
}

// flagWords names the address flags of linux/if_addr.h that matter to a VIP.
func flagWords(flags int) string {
	var words string
	for _, f := range []struct {
		bit  int
		word string
	}{{0x02, " nodad"}, {0x200, " noprefixroute"}, {0x20, " deprecated"}} {
		if flags&f.bit != 0 {
			words += f.word
		}
	}

	return words
}

// TestStatusOfNone checks that the status of a server that is not set up has empty JSON lists, and writes no file.
func TestStatusOfNone(t *testing.T) {
	inNewNamespace(t)
	run := filepath.Join(t.TempDir(), "run")
	t.Setenv("DROVER_RUN", run)

	path, err := DefaultRecord()
	must.NoError(t, err)
	status, err := ReadStatus(path)
	must.NoError(t, err)

	text, err := json.Marshal(status)
	must.NoError(t, err)
	check(t, "status", `{"vips":[],"tunnel":"none","ports":[],"devices":[],"interfaces":[],"mss4":0,"mss6":0,`+
		`"clamped":0,"counters":[]}`, string(text))
	if _, err := os.Stat(run); !os.IsNotExist(err) {
		t.Errorf("run folder: %v, want none", err)
	}
}

// TestForget checks that Forget removes a namespace's record, and the folders that are then empty.
func TestForget(t *testing.T) {
	inNewNamespace(t)
	run := filepath.Join(t.TempDir(), "run")
	t.Setenv("DROVER_RUN", run)

	path, err := DefaultRecord()
	must.NoError(t, err)
	if _, err := Up(Config{VIPs: []netip.Addr{vip4}, Record: path}); err != nil {
		t.Fatal(err)
	}

	cookie, err := namespace.Cookie()
	must.NoError(t, err)

	for range 2 { // the second finds nothing
		must.NoError(t, Forget(cookie))
	}

	if _, err := os.Stat(run); !os.IsNotExist(err) {
		t.Errorf("run folder: %v, want none", err)
	}
}

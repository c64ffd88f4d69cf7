package failover

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// TestBalance: the data path gets all VIPs in one update. A mismatch that can't be corrected raises
// an alarm until it is, and a VIP that no virtual router has any more is reset.
func TestBalance(t *testing.T) {
	t.Parallel()

	one := netip.MustParseAddr("192.0.2.100")
	two := netip.MustParseAddr("192.0.2.101")
	var notes []string
	var mismatched []netip.Addr
	var failure error
	r := &Manager{vips: map[netip.Addr]bool{one: true, two: true}, path: DataPath{
		Balance: func(vips []VIP, changed bool) ([]netip.Addr, error) {
			notes = append(notes, fmt.Sprint(vips, " ", changed))
			return mismatched, failure
		},
	}}

	r.host.Log = slog.New(slog.DiscardHandler)
	r.changes = make(chan vrrp.Change, 8)
	owned := func(resources []announce.Ownership, changed bool) {
		if err := r.updateDataPath(resources, changed); !errors.Is(err, failure) {
			t.Errorf("got the error %v, want %v", err, failure)
		}

		for range len(r.changes) {
			c := <-r.changes
			notes = append(notes, fmt.Sprint(c.Name, " ", c.Alarm.What, " ", c.Alarm.Over))
		}
	}

	for name, vip := range map[string]netip.Addr{"VI_1": one, "VI_2": two} {
		r.instances = append(r.instances, vrrpconf.Instance{Name: name, VIPs: []vrrpconf.VIP{{Prefix: netip.PrefixFrom(vip, 32)}}})
	}

	resources := []announce.Ownership{
		{Resources: &announce.Resources{Name: "VI_1", Addresses: []announce.Address{{Prefix: netip.PrefixFrom(one, 32)}}, Lasts: time.Second}, Owned: true},
		{Resources: &announce.Resources{Name: "VI_2", Addresses: []announce.Address{{Prefix: netip.PrefixFrom(two, 32)}}, Lasts: time.Second}},
	}

	owned(resources, true)
	mismatched = []netip.Addr{one}
	failure = errors.New("it is another version's")
	owned(resources, false)
	owned(resources, false)

	got := r.vipState.withAlarms([]vrrp.Status{{Instance: vrrp.Instance{Name: "VI_1"}}, {Instance: vrrp.Instance{Name: "VI_2"}}})
	if len(got[0].Alarms) != 1 || len(got[1].Alarms) != 0 {
		t.Errorf("alarms of VI_1 and VI_2: %v, %v; want one and none", got[0].Alarms, got[1].Alarms)
	}

	failure = nil
	owned(resources, false)
	delete(r.vips, two)
	owned(resources[:1], true)
	owned(resources[:1], false)

	const both, wrong = "[{192.0.2.100 false 1s 0s} {192.0.2.101 true 0s 0s}] ", "VI_1 this host is MASTER, but its data path has a wrong state for 192.0.2.100 "
	want := []string{
		both + "true", both + "false", wrong + "false", both + "false", both + "false", wrong + "true",
		"[{192.0.2.100 false 1s 0s} {192.0.2.101 false 0s 0s}] true", "[{192.0.2.100 false 1s 0s}] false",
	}

	if diff := cmp.Diff(strings.Join(want, "\n"), strings.Join(notes, "\n")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

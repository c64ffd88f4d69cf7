package verdict

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

func TestAlarmNamesTheSetting(t *testing.T) {
	peer := netip.MustParseAddr("192.0.2.2")
	for _, row := range []struct {
		alarm    vrrp.Problem
		mismatch vrrp.Mismatch
		code     status.Code
		says     string
	}{
		{vrrp.SplitBrain, vrrp.Mismatch{Sender: peer, Setting: "virtual_router_id", Ours: "51", Theirs: "52"}, "two_masters", "virtual_router_id is 52 on 192.0.2.2, and 51 here"},
		{vrrp.SplitBrain, vrrp.Mismatch{Sender: peer, Setting: "auth_pass"}, "two_masters", "192.0.2.2 has another auth_pass"},
		{vrrp.OtherAddresses, vrrp.Mismatch{Sender: peer, Setting: "virtual_ipaddress", Foreign: true}, "router_id_taken", "another virtual_router_id"},
	} {
		s := newSite()
		s.VRRP[0].Alarms = []status.AlarmStatus{{Problem: row.alarm, Mismatch: row.mismatch}}
		v := Of(s.Snapshot)
		if len(v.Problems) != 1 || v.Problems[0].Code != row.code || !strings.Contains(v.Sentence, row.says) {
			t.Errorf("got %+v, want %s with %q", v, row.code, row.says)
		}
	}
}

package verdict

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestZone(t *testing.T) {
	listener := func(state string) []status.ZoneListener {
		return []status.ZoneListener{{Address: netip.MustParseAddrPort("192.0.2.53:53"), State: state}}
	}
	for _, row := range []struct {
		name string
		zone status.Zone
		want []status.Code
	}{
		{"a BACKUP", status.Zone{Listeners: listener(status.ListenerStandby)}, nil},
		{"the first checks", status.Zone{}, []status.Code{problem.DNSWaiting}},
		{"a taken port", status.Zone{Listeners: listener(status.ListenerFailed)}, []status.Code{problem.DNSNotListening}},
		{"a mistyped address", status.Zone{Listeners: listener(status.ListenerAbsent)}, []status.Code{problem.DNSAddressAbsent}},
		{"no site", status.Zone{
			Listeners: listener(status.ListenerOpen), Names: []status.ZoneName{{Name: "shop.example.com", AllDown: true}},
			Sites: []status.ZoneSite{{Name: "east", State: status.SiteDisabled}, {Name: "west", State: status.SiteDown}},
		}, []status.Code{problem.DNSNameDown, problem.DNSSiteDown, problem.DNSSiteDisabled}},
	} {
		var got []status.Code
		for _, p := range Of(&status.Snapshot{Zone: &row.zone}).Problems {
			got = append(got, p.Code)
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}

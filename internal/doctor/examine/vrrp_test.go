package examine

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/vrrp"
)

const trackedInstance = `vrrp_script web {
  script /bin/true
  weight -5
}
vrrp_instance VI_1 {
  interface eth0
  virtual_router_id 51
  priority 100
  virtual_ipaddress {
    192.0.2.100
  }
  track_script {
    web
  }
}
`

// adverts returns what the host hears of a sender at the given seconds. 192.0.2.1 is the host itself.
func adverts(t *testing.T, sender string, change func(*vrrp.Advert), seconds ...float64) (all []capturedAdvert) {
	a := vrrp.Advert{Version: 2, VRID: 51, Priority: 100, Interval: time.Second, Addresses: []netip.Addr{addr("192.0.2.100")}}
	if change != nil {
		change(&a)
	}

	header := []byte{0x45, 0xc0, 0, 40, 0, 0, 0, 0, 255, vrrp.Protocol, 0, 0}
	h, ok := parseAdvert(slices.Concat(header, addr(sender).AsSlice(), []byte{224, 0, 0, 18}, a.Marshal(addr(sender), addr("224.0.0.18"), false)))
	if !ok {
		t.Fatal("an advert was not parsed")
	}

	for _, s := range seconds {
		h.At = time.Unix(0, int64(s*1e9))
		h.index = 2
		h.outgoing = sender == "192.0.2.1"
		all = append(all, h)
	}

	return all
}

func TestAdverts(t *testing.T) {
	priority := func(p uint8) func(*vrrp.Advert) { return func(a *vrrp.Advert) { a.Priority = p } }
	otherVIP := func(a *vrrp.Advert) { a.Addresses[0] = addr("192.0.2.200") }
	ours := adverts(t, "192.0.2.1", nil, 0, 1, 2)

	peer := func(change func(*vrrp.Advert)) []capturedAdvert {
		return adverts(t, "192.0.2.2", change, 0.5, 1.5, 2.5)
	}
	elsewhere := peer(otherVIP)
	for i := range elsewhere {
		elsewhere[i].index = 3
	}

	d := load(t, trackedInstance)
	for _, row := range []struct {
		name  string
		holds bool
		heard []capturedAdvert
		want  string
	}{
		{"MASTER", true, ours, ""},
		{"BACKUP", false, peer(priority(150)), ""},
		{"a takeover", false, slices.Concat(adverts(t, "192.0.2.1", nil, 0, 1, 1.51), adverts(t, "192.0.2.2", priority(150), 1.5, 2.5)), ""},
		{"a neighbour cluster", true, slices.Concat(ours, peer(func(a *vrrp.Advert) {
			otherVIP(a)
			a.VRID = 52
		})), ""},
		{"our ID on another interface", true, slices.Concat(ours, elsewhere), ""},
		{"another ID", true, slices.Concat(ours, peer(func(a *vrrp.Advert) { a.VRID = 52 })), "vrrp_setting_differs virtual_router_id here"},
		{"our ID in another cluster", false, peer(otherVIP), "router_id_taken virtual_ipaddress here"},
		{"we don't yield", true, slices.Concat(ours, peer(priority(150))), "vrrp_adverts_lost here"},
		{"the peer does not yield", true, slices.Concat(ours, peer(priority(50))), "vrrp_adverts_lost 192.0.2.2"},
		{"a silent MASTER", true, nil, "vrrp_adverts_unsent here"},
		{"no MASTER", false, nil, "vrrp_no_adverts here"},
		{"a failing script", true, adverts(t, "192.0.2.1", priority(95), 0, 1, 2), "track_weight_too_small here"},
	} {
		h := hostWith("192.0.2.1/24")
		r := NewReport()
		r.Machine = "here"
		if row.holds {
			h = hostWith("192.0.2.1/24", "192.0.2.100/32")
		}

		newRouter(&d.Config.VRRP.Instances[0], h, row.heard).examine(r, d.Config.VRRP.Tracks()["VI_1"])
		if got := codes(r.Findings, "setting", "machine"); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func FuzzParseAdvert(f *testing.F) {
	f.Add([]byte("\x45\xc0\x00\x28\x00\x00\x00\x00\xff\x33\x00\x00\xc0\x00\x02\x02\xe0\x00\x00\x12\x70\xff"))
	f.Fuzz(func(t *testing.T, packet []byte) {
		if h, ok := parseAdvert(packet); ok && (h.advert == nil || !h.Source.IsValid()) {
			t.Errorf("accepted without an advert or a sender: %+v", h)
		}
	})
}

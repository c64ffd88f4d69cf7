package member

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/test/must"
)

func TestMoveIsChecked(t *testing.T) {
	director, server := oldPair(t, 1)
	lvs := director.session.Self()
	id := server.session.Self().ID
	to := netip.MustParseAddr("192.0.2.9")
	r := director.session.Roster()
	for want, err := range map[string]error{
		"the request came from 127.0.0.1": callDirector(t.Context(), server.session, "/v1/move", to, new([]byte)),
		"this is a copy":                  director.moveMachine(t.Context(), lvs, to),
		"lvs1 has the address":            readdress(&r, id, lvs.Address.Addr()),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	must.NoError(t, readdress(&r, lvs.ID, to))
	m := r.Machines[0]
	if m.Address != netip.AddrPortFrom(to, lvs.Address.Port()) || m.Voter || !m.Has(cluster.Director) {
		t.Errorf("after the move: %+v", m)
	}
}

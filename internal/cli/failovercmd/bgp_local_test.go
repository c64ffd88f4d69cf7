package failovercmd

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestAwaitDrained(t *testing.T) {
	t.Parallel()

	drain := &status.BGPDrain{}
	left := func(n int) *status.BGP { return &status.BGP{Drain: drain, Draining: n > 0, Left: &n} }
	for _, row := range []struct {
		name   string
		states []*status.BGP
		want   string
	}{
		{"without FULLNAT", []*status.BGP{{Drain: drain}}, "<nil>"},
		{"to the end", []*status.BGP{{Drain: drain, Draining: true}, left(2), left(2), left(1), left(0)}, "not counted yet\n2\n1\n<nil>"},
		{"resumed", []*status.BGP{left(2), {}}, "2\nthe director was resumed"},
		{"stopped", []*status.BGP{left(2)}, "2\nthe drain is not complete: gone"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var said strings.Builder
			_, err := awaitDrained(t.Context(), &said, row.states[0], func() (*status.BGP, error) {
				row.states = row.states[1:]
				if len(row.states) == 0 {
					return nil, errors.New("gone")
				}
				return row.states[0], nil
			})

			if got := strings.ReplaceAll(said.String(), "FULLNAT connections that still need it: ", "") + fmt.Sprint(err); got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		})
	}
}

func TestLocalRows(t *testing.T) {
	t.Parallel()

	local := func(host byte, announced bool, reason string) status.BGPLocal {
		return status.BGPLocal{Address: netip.AddrFrom4([4]byte{192, 0, 2, host}), Announced: announced, Reason: reason}
	}
	var got []string
	for _, row := range localRows([]status.BGPLocal{local(1, true, ""), local(2, true, ""), local(4, true, ""), local(5, true, "why"), local(6, false, "why")})[1:] {
		got = append(got, row[0].Text+"|"+row[1].Text+"|"+row[2].Text)
	}

	want := []string{"192.0.2.1 and 1 more|announced|", "192.0.2.4|announced|", "192.0.2.5|announced|why", "192.0.2.6|withdrawn|why"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

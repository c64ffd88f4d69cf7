package doctorcmd

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
)

func TestDoctorShowsPassedRequests(t *testing.T) {
	now := time.Now()
	ways := []status.RequestWay{{From: "a", Passed: now}, {From: "b"}, {From: "c", Passed: now, ByRouter: true, Router: netip.MustParseAddr("192.0.2.254")}}
	for name, row := range map[string]struct {
		status.ClientCheck
		want string
	}{
		"passed":     {status.ClientCheck{Rounds: 1, Ways: ways}, "http://a/ was served through 192.0.2.100:80: - to a - to c, by way of the router 192.0.2.254"},
		"no way":     {status.ClientCheck{Rounds: 1}, ""},
		"unfinished": {status.ClientCheck{Ways: ways}, ""},
		"failed":     {status.ClientCheck{Rounds: 1, Ways: ways, Failures: make([]status.RequestFailure, 1)}, ""},
		"unreached":  {status.ClientCheck{Rounds: 1, Ways: ways, Unreached: make([]netip.Addr, 1)}, ""},
	} {
		var out bytes.Buffer
		row.URL = "http://a/"
		row.Service = netip.MustParseAddrPort("192.0.2.100:80")
		(&doctorPage{p: &ui.Printer{Out: &out}}).requests([]status.ClientCheck{row.ClientCheck})
		if got := strings.Join(strings.Fields(out.String()), " "); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func TestDoctorShowsSuggestions(t *testing.T) {
	one := examine.Suggestion{VirtualServer: "web", File: "/etc/keepalived/keepalived.conf", Line: 7, Lines: []string{"client_check tls://a"}}

	var out bytes.Buffer
	page := &doctorPage{p: &ui.Printer{Out: &out}}
	page.suggestions(slices.Repeat([]examine.Suggestion{one}, mostOfAKind+2))

	const entry = "  - to web (keepalived.conf:7)\n      client_check tls://a\n"
	if got := out.String(); strings.Count(got, entry) != mostOfAKind || !strings.Contains(got, "and 2 more") || !strings.Contains(got, "untested") {
		t.Errorf("got\n%s", got)
	}
}

package status

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestWithRequests(t *testing.T) {
	const web, dns, dnsByTCP, allPorts = "tcp/192.0.2.1:80", "udp/192.0.2.1:53", "tcp/192.0.2.1:53", "tcp/[2001:db8::1]:0"
	now := time.Now()
	ago := func(seconds time.Duration) time.Time { return now.Add(-seconds * time.Second) }
	failing := []RequestFailure{{Since: ago(20)}}

	for name, row := range map[string]struct {
		to     string
		check  ClientCheck
		proven string
	}{
		"it has passed":          {"192.0.2.1:80", ClientCheck{Passed: ago(299)}, web},
		"too long ago":           {"192.0.2.1:80", ClientCheck{Passed: ago(300)}, ""},
		"never":                  {"192.0.2.1:80", ClientCheck{}, ""},
		"before all fail":        {"192.0.2.1:80", ClientCheck{Passed: ago(30), Failures: failing}, ""},
		"while one server fails": {"192.0.2.1:80", ClientCheck{Passed: ago(10), Failures: failing}, web},
		"UDP beside TCP":         {"192.0.2.1:53", ClientCheck{UDP: true, Passed: now}, dns},
		"a service of all ports": {"[2001:db8::1]:443", ClientCheck{Passed: now}, allPorts},
		"before giving way":      {"192.0.2.2:80", ClientCheck{Passed: now}, ""},
		"a removed service":      {"192.0.2.3:80", ClientCheck{Passed: now}, ""},
	} {
		seen := func() Bases {
			return Bases{web: BasisNothing, dns: BasisPackets, dnsByTCP: BasisPackets, allPorts: BasisPackets, "tcp/192.0.2.2:80": BasisStandby}
		}

		want := seen()
		if row.proven != "" {
			want[row.proven] = BasisRequest
		}

		shared := seen()
		row.check.Service = netip.MustParseAddrPort(row.to)
		if diff := cmp.Diff(want, shared.WithRequests([]ClientCheck{row.check}, now)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}

		if !cmp.Equal(seen(), shared) {
			t.Errorf("%s: the original has changed", name)
		}
	}
}

//go:build !bench

package checker

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

var testHelper = privsep.Helper[[]Check]{Name: "test-helper", SetUp: func(checks []Check, h privsep.Handlers) {
	allowed := Allowed{}
	for i := range checks {
		allowed.Add(checks[i])
	}
	HandleChecks(h, func() []Allowed { return []Allowed{nil, allowed} })
}}

func TestMain(m *testing.M) {
	privsep.Main(testHelper)
	os.Exit(m.Run())
}

func TestHelperRunsOnlyItsOwnChecks(t *testing.T) {
	links.Enter(t)
	server, err := net.Listen("tcp", "127.0.0.1:80")
	must.NoError(t, err)
	defer server.Close()
	local, anywhere := netip.MustParseAddr("127.0.0.1"), netip.Addr{}
	marked := func(kind Kind, a netip.Addr, port uint16, mark uint32) Check {
		return Check{Kind: kind, Timing: Timing{Timeout: time.Minute}, Endpoint: Endpoint{Addr: netip.AddrPortFrom(a, port), Mark: mark}, UDP: &UDP{}}
	}
	script := func(text, user string) Check {
		return Check{Kind: KindMisc, Misc: &Misc{Command: []string{"/bin/sh", "-c", text}, User: user, Dynamic: true}}
	}
	p, err := testHelper.Start([]Check{
		script("exit 7", ""), script("exit 1", "nobody"), marked(KindPing, local, 0, 0),
		marked(KindTCP, local, 80, 1), marked(KindTCP, anywhere, 81, 2), marked(KindUDP, anywhere, 0, 3),
	})
	must.NoError(t, err)
	defer p.Close()
	UseHelper(p)
	defer UseHelper(nil)
	const refused = "does not name it"
	for _, row := range []struct {
		name   string
		check  Check
		weight int
		reason string
	}{
		{"a script", script("exit 7", ""), 5, ""},
		{"one that fails", script("exit 1", "nobody"), 0, "exit status 1"},
		{"another user", script("exit 1", "root"), 0, refused},
		{"another script", script("exit 0", ""), 0, refused},
		{"a ping", marked(KindPing, local, 0, 0), 0, ""},
		{"another host", marked(KindPing, local.Next(), 0, 0), 0, refused},
		{"a mark", marked(KindTCP, local, 80, 1), 0, ""},
		{"another mark", marked(KindTCP, local, 80, 9), 0, refused},
		{"a server with a name", marked(KindTCP, local, 81, 2), 0, "connection refused"},
		{"another port", marked(KindTCP, local, 80, 2), 0, refused},
		{"a found server, by UDP", marked(KindUDP, local, 80, 3), 0, "connection refused"},
	} {
		if r := Once(t.Context(), row.check, &VIPs{}); r.OK != (row.reason == "") || r.Weight != row.weight || !strings.Contains(r.Reason, row.reason) {
			t.Errorf("%s: got %+v", row.name, r)
		}
	}
}

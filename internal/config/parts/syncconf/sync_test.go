package syncconf

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/config/configtest"
)

func TestConnectionSync(t *testing.T) {
	t.Parallel()

	peer := func(text string) netip.AddrPort { return netip.MustParseAddrPort(text) }
	for _, row := range []struct {
		name, block string
		want        *ConnectionSync
		reason      string // of the finding
	}{
		{"multicast", "interface eth1\ngroup 233.252.0.1\nkey_file /k", &ConnectionSync{Interface: "eth1", Group: netip.MustParseAddr("233.252.0.1"), Port: 8849, KeyFile: "/k"}, ""},
		{"a link of its own", "interface eth1\nno_key", &ConnectionSync{Interface: "eth1", Group: connectionSyncGroup, Port: 8849, NoKey: true}, ""},
		{"peers", "peer 192.0.2.2\npeer 192.0.2.3 9000\nport 9999\nkey_file /k", &ConnectionSync{
			Group: connectionSyncGroup, Port: 9999, KeyFile: "/k", Peers: []netip.AddrPort{peer("192.0.2.2:9999"), peer("192.0.2.3:9000")},
		}, ""},
		{"nothing", "", nil, "expected an interface, or peers: connection sync is off"},
		{"peers without a key", "peer 192.0.2.2\nno_key", nil, "expected a key_file: without it, anyone who reaches the port could add connections: connection sync is off"},
		{"multicast without a key", "interface eth1", nil, "expected a key_file, or no_key if only the directors use the interface's link: connection sync is off"},
		{"two families", "peer 192.0.2.2\npeer 2001:db8::2\nkey_file /k", &ConnectionSync{
			Group: connectionSyncGroup, Port: 8849, KeyFile: "/k", Peers: []netip.AddrPort{peer("192.0.2.2:8849")},
		}, "2001:db8::2: expected the same address family as the peers before it"},
		{"three values", "interface eth1\nno_key\npeer 192.0.2.2 1 2", &ConnectionSync{Interface: "eth1", Group: connectionSyncGroup, Port: 8849, NoKey: true}, "expected ADDRESS [PORT]"},
		{"no address", "interface eth1\nno_key\npeer director2", &ConnectionSync{Interface: "eth1", Group: connectionSyncGroup, Port: 8849, NoKey: true}, `"director2": expected the address of a director`},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			c, reasons := configtest.Load(t, "drover {\nconnection_sync {\n"+row.block+"\n}\n}\n", Part)
			_, reason, _ := strings.Cut(strings.Join(reasons, ""), ": ")
			if row.name == "peers" {
				configtest.Shows(t, c, "connection sync peer 192.0.2.2:9999 peer 192.0.2.3:9000 port 9999 key file /k")
			}
			if row.want != nil && strings.Join(c.KeyFiles(), " ") != row.want.KeyFile {
				t.Errorf("key files %q, want %q", c.KeyFiles(), row.want.KeyFile)
			}

			diff := cmp.Diff(row.want, Of(c), cmpopts.IgnoreFields(ConnectionSync{}, "At"), cmpopts.EquateComparable(netip.Addr{}, netip.AddrPort{}))
			if diff != "" || reason != row.reason {
				t.Errorf("findings %q, want %q; (-want +got):\n%s", reason, row.reason, diff)
			}
		})
	}
}

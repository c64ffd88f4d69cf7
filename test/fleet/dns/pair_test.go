//go:build fleet

package dns

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

// TestPairOnVIP has two directors answer at their VRRP VIPs, for a site that is their own DR service.
func TestPairOnVIP(t *testing.T) {
	const vip4, vip6, away = "192.0.2.100", "2001:db8:2::100", "203.0.113.100"
	file := write(t, filepath.Join(t.TempDir(), "keepalived.conf"), `
virtual_server `+vip4+` 80 {
    protocol TCP
    lb_algo rr
    lb_kind DR
    delay_loop 0.2
    real_server 192.0.2.11 80 {
        TCP_CHECK {
            delay_before_retry 0.1
        }
    }
}
drover {
    dns_zone `+zone+` {
        listen `+vip4+`
        listen `+vip6+`
        nameserver ns.example.com
        site here {
            address `+vip4+"\n"+httpCheck+`
        }
        site away {
            address `+away+`
            MISC_CHECK {
                misc_path /bin/true
            }
        }
        name shop {
            policy failover
            site here
            site away
        }
    }
}
`)

	l, err := lab.Up(t.Context(), lab.Config{Name: leftover.Prefix() + "dns", Program: os.Getenv("DROVER"), Directors: 2, Keepalived: file})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, l.Down()) })

	if got := l.Topology.VIP(lab.V6); got != netip.MustParseAddr(vip6) {
		t.Fatal("the lab's VIP is", got)
	}

	gives := func(want string) {
		t.Helper()

		for _, at := range []string{vip4, vip6} { // a connected socket takes only replies from the address that it has asked
			eventually(t, only(want), func() (got string) {
				must.NoError(t, l.Do(lab.Client, func() error {
					got = lookUp(at, "shop")()
					return nil
				}))
				return got
			})
		}
	}

	gives(vip4)
	directors := l.Topology.DirectorNodes()
	eventually(t, "stands by", func() string {
		out, err := l.Exec(t.Context(), directors[1], "drover", "dns")
		return fmt.Sprint(string(out), err)
	})

	must.NoError(t, l.StopServer(t.Context(), lab.Servers[0]))
	gives(away)
	must.NoError(t, l.StartServer(t.Context(), lab.Servers[0]))
	gives(vip4)
	must.NoError(t, l.CutPower(t.Context(), directors[0]))
	gives(vip4)
}

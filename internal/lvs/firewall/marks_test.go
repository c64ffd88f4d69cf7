package firewall

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestMarks(t *testing.T) {
	const mark1, other = "-p tcp -j MARK --set-mark 1\n", "its packets may get another mark because of "
	for _, c := range []struct {
		name, rules string
		want        []string
	}{
		{"through a jump", "-d 192.0.2.10/32 -j site\n-A site -p tcp -m tcp --dport 80 -j MARK --set-mark 1", []string{"1 192.0.2.10/32 80"}},
		{"only new connections", "-m conntrack --ctstate NEW -j MARK --set-mark 1", []string{"INPUT rule 1: it matches the connection's state"}},
		{"after a return", "-j site\n-A site -s 203.0.113.66/32 -j RETURN\n-A site " + mark1, []string{"site rule 2: rule 1 may end the chain before it"}},
		{"after a chain has returned", "-j site\n" + mark1 + "-A site -j RETURN", []string{"1 invalid Prefix"}},
		{"an unreadable rule may clear it", mark1 + "! -s 203.0.113.0/24 -j MARK --set-mark 0", []string{
			"INPUT rule 1: " + other + "rule 2", "INPUT rule 2: it has a negated condition",
		}},
		{"it replaces an unreadable mark", "-j CONNMARK --restore-mark\n" + mark1, []string{"1 invalid Prefix", "INPUT rule 1: it uses the connection's mark (CONNMARK)"}},
		{"it adds to an unreadable mark", "-m ttl --ttl-lt 5 -j MARK --set-mark 2\n-j MARK --or-mark 1", []string{
			"INPUT rule 1: it matches what Drover can't (-m ttl)", "INPUT rule 2: " + other + "rule 1",
		}},
		{"an absent interface", "-i wg0 " + mark1, []string{"interface wg0: " + absentInterface}},
	} {
		t.Run(c.name, func(t *testing.T) {
			ruleset, err := filter("ACCEPT", c.rules).parse()
			must.NoError(t, err)
			rules, report, err := ruleset.Marks(probedInterfaces)
			must.NoError(t, err)

			var got []string
			for _, r := range rules {
				got = append(got, strings.TrimSpace(fmt.Sprint(r.Value, r.Destination, r.Ports)))
			}

			check(t, c.want, append(got, describe(nil, report)...))
		})
	}
}

// TestMarksOfEqualPriority: no program shows which of two such chains runs last.
func TestMarksOfEqualPriority(t *testing.T) {
	d := filter("ACCEPT", "-j MARK --set-mark 1")
	d.iptables = append(d.iptables, iptablesDump{"other", lvs.IPv4, "*filter\n:INPUT ACCEPT\n-A INPUT -j MARK --set-mark 2\n"})
	ruleset, err := d.parse()
	must.NoError(t, err)

	rules, report, err := ruleset.Marks(nil)
	if err != nil || len(rules) > 0 || report.Skipped.Count != 2 {
		t.Errorf("got %v, %q, %v, want both rules left out", rules, lines(report.Skipped), err)
	}
}

// TestMarksOfKernel: each of twenty rules is imported or refused with a reason, and the imported
// ones mark packets as the kernel does.
func TestMarksOfKernel(t *testing.T) {
	legacyLeft := []string{"12: its protocol", "13: it has a negated", "14: it matches what", "16: rule 15 may end", "18: it matches the mark"}
	for _, c := range []struct {
		fixture string
		load    []string
		left    []string
	}{
		{"legacy.rules", []string{"iptables-legacy-restore"}, legacyLeft},
		{"legacy.rules", []string{"iptables-nft-restore"}, legacyLeft},
		{"site.nft", []string{"nft", "-f", "-"}, []string{"11: it compares", "12: it has a negated", "14: rule 13 may end", "20: the mark is not a number"}},
	} {
		t.Run(c.load[0], func(t *testing.T) {
			inNamespace(t, func(k *kernel) {
				k.run(testdata(t, c.fixture), c.load...)
				random := rand.New(rand.NewPCG(1, 0))
				probes := make([]lvs.MarkedPacket, 2000)
				for i := range probes {
					probes[i] = randomPacket(random)
				}

				marked, report := k.compareMarks(probes, c.fixture)
				left := lines(report.Skipped)
				if marked < 500 || len(left) != len(c.left) {
					t.Fatalf("%d packets were marked; left out: %q", marked, left)
				}

				for i, want := range c.left {
					if !strings.Contains(left[i], " rule "+want) {
						t.Errorf("got %q, want rule %s...", left[i], want)
					}
				}
			})
		})
	}
}

func randomPacket(random *rand.Rand) lvs.MarkedPacket {
	ports := []uint16{20, 21, 25, 53, 79, 80, 81, 443, 1024, 1500, 2047, 2048, 4500, 7000, 7002, 8000, 8050, 8099, 8443, 65535}
	return lvs.MarkedPacket{
		Protocol: []lvs.Protocol{lvs.TCP, lvs.UDP}[random.IntN(2)],
		From: netip.AddrPortFrom(netip.AddrFrom4([4]byte{203, 0, 113, byte(1 + random.IntN(250))}),
			[]uint16{1023, 1024, 2047, 2048, 40000}[random.IntN(5)]),
		To:        netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(10 + random.IntN(7))}), ports[random.IntN(len(ports))]),
		Interface: "in0",
	}
}

package firewall

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

var (
	seeds     = flag.Uint64("seeds", 30, "how many random rulesets TestSlowRandomRulesets loads with each program")
	firstSeed = flag.Uint64("first-seed", 1, "its first seed; 0: a random one")
	update    = flag.Bool("update", false, "record the rules of ufw and firewalld in testdata")
)

var liveHost = testHost("tcp 192.0.2.10:80", "tcp 192.0.2.10:443", "udp 192.0.2.10:53", "tcp 192.0.2.11:80", "tcp [2001:db8::10]:80", "udp [2001:db8::10]:53")

// TestSlowRandomRulesets sends the same probes through netfilter and through the imported rules.
func TestSlowRandomRulesets(t *testing.T) {
	tier.Slow(t)

	first := *firstSeed
	if first == 0 {
		first = rand.Uint64N(1 << 40)
	}

	for _, variant := range []string{"nft", "iptables-nft", "iptables-legacy"} {
		t.Run(variant, func(t *testing.T) {
			t.Parallel()

			var allowed, denied, unchanged, marked int
			for seed := first; seed < first+*seeds; seed++ {
				inNamespace(t, func(k *kernel) {
					g := generator{rand.New(rand.NewPCG(seed, 0)), seed%2 == 0, seed%5 == 0}
					about := fmt.Sprintf("-first-seed=%d -seeds=1\n%s", seed, k.loadRandom(g, variant))
					c := k.compareAccess(liveHost, about)
					if !g.opaque && c.unchanged != nil {
						t.Fatalf("left unchanged, though every rule can be read: %v\n%s", c.unchanged, about)
					}

					k.compareAccess(testHost("tcp 192.0.2.12:0", "udp 192.0.2.12:53"), about)
					var probes []lvs.MarkedPacket
					for _, s := range liveHost.Services {
						probes = append(probes, probesFor(s)...)
					}

					n, _ := k.compareMarks(probes, about)
					allowed += c.allowed
					denied += c.denied
					unchanged += len(c.unchanged)
					marked += n
				})
			}

			t.Logf("%d probes allowed, %d denied, %d marked; %d services left unchanged",
				allowed, denied, marked, unchanged)
			least := 10 * int(*seeds)
			if *seeds >= 30 && (allowed < least || denied < least || marked < least/3) {
				t.Error("little was tested")
			}
		})
	}
}

// loadRandom loads a random ruleset, and returns its text.
func (k *kernel) loadRandom(g generator, variant string) string {
	if variant == "nft" {
		text := g.nft()
		k.run(text, "nft", "-f", "-")
		return text
	}

	four, six := g.iptables(false), g.iptables(true)
	k.run(four, variant+"-restore")
	k.run(six, "ip6"+variant[len("ip"):]+"-restore")

	return four + six
}

const (
	ufwRules = `ufw deny from 203.0.113.66; ufw reject from 2001:db8:1::66; ufw allow 80/tcp; ufw limit 22/tcp
		ufw allow from 203.0.113.64/26 to any port 443 proto tcp; ufw allow in on dmz0 to any port 53; ufw --force enable`
	firewalldRules = `cd /etc/firewalld; mkdir -p zones ipsets
		echo '<ipset type="hash:net"><entry>203.0.113.66</entry><entry>198.51.100.0/24</entry></ipset>' >ipsets/bad.xml
		echo '<zone target="DROP"><source ipset="bad"/></zone>' >zones/drop.xml
		echo '<zone><interface name="dmz0"/><service name="dns"/></zone>' >zones/dmz.xml
		echo '<zone><service name="http"/><forward-port port="8080" protocol="tcp" to-port="80" to-addr="198.51.100.80"/>
			<rule family="ipv4"><source address="203.0.113.64/26"/><service name="https"/><log><limit value="1/m"/></log><accept/></rule>
			<rule family="ipv6"><source address="2001:db8:1::66"/><reject/></rule>
			<rule><service name="ssh"/><accept><limit value="3/m"/></accept></rule></zone>' >zones/public.xml`
)

// TestSlowRealFirewalls compares the import with netfilter, for the rules that the real ufw and firewalld write.
func TestSlowRealFirewalls(t *testing.T) {
	tier.Slow(t)
	need.Root(t)
	need.Programs(t, "apt-get", "python3", "dbus-daemon")

	const script = "../../../scripts/firewalls.sh"
	(&kernel{t: t}).run("", script, "--unpack")
	host := testHost("tcp 192.0.2.10:22", "tcp 192.0.2.10:8080")
	host.Services = append(host.Services, liveHost.Services...)

	limited := "TCP 192.0.2.10:22"
	forwarded := "TCP 192.0.2.10:8080"
	for _, c := range []struct {
		name, program, commands string
		unchanged               []string
	}{
		{"ufw", "ufw", ufwRules, []string{limited}},
		{"ufw that allows by default", "ufw", "ufw default allow; ufw logging full; ufw deny in on in1; ufw deny 443; " + ufwRules, []string{limited}},
		{"ufw and Docker", "ufw", "iptables-restore <testdata/docker.rules; " + ufwRules, []string{limited, forwarded}},
		{"ufw on iptables-legacy", "ufw", "for p in ip{,6}tables{,-restore}; do ln -sf xtables-legacy-multi /usr/sbin/$p; done; " + ufwRules, []string{limited}},
		{"firewalld", "firewalld", firewalldRules, []string{limited, forwarded}},
		{"firewalld on iptables", "firewalld", "sed -i s/^FirewallBackend=.*/FirewallBackend=iptables/ /etc/firewalld/firewalld.conf\n" + firewalldRules, []string{limited, forwarded}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			inNamespace(t, func(k *kernel) {
				k.run("", script, c.program, c.commands)
				k.strict = true

				got := k.compareAccess(host, c.commands)
				diff := cmp.Diff(c.unchanged, got.unchanged)
				if diff != "" || got.allowed < 20 || got.denied < 20 {
					t.Errorf("%d probes allowed, %d denied; services left unchanged (-want +got):\n%s",
						got.allowed, got.denied, diff)
				}
				if *update && c.name == c.program {
					record(t, c.name)
				}
			})
		})
	}
}

// record saves the namespace's rules for TestRecorded.
func record(t *testing.T, name string) {
	d, err := readDump(t.Context())
	must.NoError(t, err)

	files := map[string]string{".json": d.nft, ".nft": d.outline}
	if name == "ufw" {
		files = map[string]string{".rules": d.iptables[0].text, "6.rules": d.iptables[2].text}
	}

	for suffix, text := range files {
		must.NoError(t, os.WriteFile("testdata/"+name+suffix, []byte(text), 0o644))
	}
}

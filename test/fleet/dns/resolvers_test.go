//go:build fleet

package dns

import (
	"fmt"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"
)

const (
	bind    = "198.51.100.53"
	unbound = "203.0.113.53" // in the network of the site west
	hints   = ". 3600 NS root.\nroot. 3600 A " + root + "\n"
)

var resolvers = map[string]string{"bind9": bind, "unbound": unbound}

// startResolvers runs a root server that delegates the zone, and both resolvers at their strictest.
func startResolvers(t *testing.T) {
	t.Helper()

	addAddresses(t, root, bind, unbound)
	startNamed(t, root, "recursion no;", ".", "primary",
		fmt.Sprintf(". 3600 SOA root. root. 1 1 1 1 1\n%s%[2]s. 3600 NS ns.%[2]s.\nns.%[2]s. 3600 A %s\n",
			hints, zone, server))
	startNamed(t, bind, "allow-recursion { any; }; qname-minimization strict; query-source address "+bind+";", ".", "hint", hints)

	folder := t.TempDir()
	start(t, "unbound", "-d", "-c", write(t, filepath.Join(folder, "unbound.conf"), fmt.Sprintf(`server:
	interface: %[1]s
	outgoing-interface: %[1]s
	access-control: 0.0.0.0/0 allow
	do-ip6: no
	username: ""
	chroot: ""
	pidfile: ""
	use-syslog: no
	directory: %[2]q
	root-hints: %[3]q
	qname-minimisation-strict: yes
	use-caps-for-id: yes
	module-config: "subnetcache iterator"
	client-subnet-zone: "near.%[4]s"
	max-client-subnet-ipv4: 32
`, unbound, folder, write(t, filepath.Join(folder, "hints"), hints), zone)))

	for _, at := range resolvers {
		eventually(t, only(east), lookUp(at, "shop"))
	}
}

// follow makes the site east fail, and returns how long each resolver went on giving it.
func follow(t *testing.T, fault *atomic.Bool) map[string]time.Duration {
	t.Helper()

	for _, at := range resolvers { // from now on they have it for the whole TTL
		eventually(t, only(east), lookUp(at, "shop"))
	}

	fault.Store(true)
	defer fault.Store(false)

	begin := time.Now()
	took := map[string]time.Duration{}
	eventually(t, "both", func() string {
		for name, at := range resolvers {
			if took[name] == 0 && lookUp(at, "shop")() == only(west) {
				took[name] = time.Since(begin)
			}
		}

		if len(took) < len(resolvers) {
			return fmt.Sprint(took)
		}

		return "both"
	})

	t.Log("followed after", took)
	return took
}

func followsWithin(t *testing.T, fault *atomic.Bool, limit time.Duration) {
	t.Helper()

	limit += time.Second // unbound counts in whole seconds, and keeps a record through the last one
	for range 5 {
		if took := follow(t, fault); max(took["bind9"], took["unbound"]) <= limit {
			return
		}
	}

	t.Errorf("the resolvers never followed within %v", limit)
}

func TestBehindResolvers(t *testing.T) {
	eastSite := startSite(t, east, east6)
	westSite := startSite(t, west)
	startDirector(t, zoneFile("ttl 2\ndelay_loop 0.2\nconnect_timeout 2\nretry 0", ""))
	eventually(t, only(east), lookUp(server, "shop"))
	startResolvers(t)

	for name, at := range resolvers {
		t.Run(name, func(t *testing.T) {
			// The name has no IPv6 address, and eu lies on the way to it. NXDOMAIN for either would deny it.
			expect(t, ask(at, question("www.eu", dns.TypeAAAA)), "NOERROR []")
			expect(t, ask(at, question("eu", dns.TypeA)), "NOERROR []")
			expect(t, lookUp(at, "www.eu")(), only(west))
			expect(t, ask(at, question("shop", dns.TypeAAAA)), only(east6))
			expect(t, lookUp(at, "nothing")(), "NXDOMAIN []")
			expect(t, lookUp(at, "near")(), only(map[string]string{bind: east, unbound: west}[at]))

			eventually(t, "asked 1 more", func() string { // an empty answer is cached, unless its TTL ends meanwhile
				m := question("shop", dns.TypeMX)
				ask(at, m)
				before := counter(t, "empty")
				ask(at, m)
				ask(at, m)
				ask(server, m)

				return fmt.Sprint("asked ", counter(t, "empty")-before, " more")
			})
		})
	}
	t.Run("unbound keeps client subnets apart", func(t *testing.T) {
		for _, client := range [][2]string{{"203.0.113.1", west}, {"203.0.113.129", east}, {"203.0.113.127", west}, {"192.0.2.7", east}} {
			m := question("near", dns.TypeA).SetEdns0(1232, false)
			m.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 32, Address: net.ParseIP(client[0])}}
			expect(t, client[0]+" "+ask(unbound, m), client[0]+" "+only(client[1]))
		}
	})
	t.Run("they follow a silent site", func(t *testing.T) {
		followsWithin(t, &eastSite.silent, 200*time.Millisecond+2*time.Second+2*time.Second)
	})
	t.Run("all sites down", func(t *testing.T) {
		eastSite.failing.Store(true)
		westSite.failing.Store(true)
		for _, at := range resolvers {
			eventually(t, only(east+" "+west), lookUp(at, "shop"))
		}
		expect(t, problems(t)(), "[dns_name_down", "dns_site_down")
	})
}

func TestDefaultTimes(t *testing.T) {
	eastSite := startSite(t, east, east6)
	startSite(t, west)
	startDirector(t, zoneFile("", ""))
	eventually(t, only(east), lookUp(server, "shop"))
	startResolvers(t)

	const delay, timeout, pause, ttl = 5, 5, 3, 30
	followsWithin(t, &eastSite.silent, (delay+timeout+pause+timeout+ttl)*time.Second)
}

//go:build fleet

package dns

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/test/must"
)

func dig(t *testing.T, at, line string) string {
	t.Helper()
	return strings.Join(strings.Fields(must.Run(t, "dig", append([]string{"-r", "@" + at, "+norecurse"}, strings.Fields(line)...)...)), " ")
}

func TestServer(t *testing.T) {
	const second = "192.0.2.54"
	eastSite := startSite(t, east, east6)
	startSite(t, west)
	addAddresses(t, server6)

	disable := filepath.Join(t.TempDir(), "east")
	var many []string
	for i := range 24 { // 24 AAAA records need more than 512 bytes
		many = append(many, fmt.Sprint("2001:db8:9::", i+1))
	}

	large := ""
	for i := range 3 {
		large += fmt.Sprintf("site s%d {\naddress %s\nTCP_CHECK {\nconnect_port 80\n}\n}\n",
			i, strings.Join(many[8*i:8*i+8], " "))
	}

	large += "name large {\nsite s0\nsite s1\nsite s2\n}\n"
	file := func(inZone, inEast string) string {
		return zoneFile("listen "+server6+"\ndelay_loop 0.2\nconnect_timeout 80\n"+inZone, "disable_file "+disable+"\n"+inEast)
	}
	eastSite.silent.Store(true)

	director, path := startDirector(t, file(large, ""))
	reload := func(t *testing.T, inZone, inEast string) {
		write(t, path, file(inZone, inEast))
		drover(t, "reload")
	}

	t.Run("nothing before the first checks", func(t *testing.T) {
		eventually(t, "west up", func() string { return strings.Join(strings.Fields(drover(t, "dns")), " ") })
		expect(t, lookUp(server, "shop")(), "connection refused")
		expect(t, problems(t)(), "dns_waiting")
		eastSite.silent.Store(false)
		eventually(t, only(east), lookUp(server, "shop"))
	})

	t.Run("dig", func(t *testing.T) {
		for _, at := range []string{server, server6} {
			for _, transport := range []string{"+notcp", "+tcp"} {
				expect(t, dig(t, at, transport+" sHoP."+zone), "flags: qr aa;", "udp: 1232", "sHoP."+zone+". 30 IN A "+east)
			}
		}

		for line, want := range map[string]string{
			"+recurse example.org":                    "status: REFUSED",
			"+opcode=notify " + zone + " SOA":         "opcode: NOTIFY, status: REFUSED",
			zone + " AXFR":                            "Transfer failed",
			"+edns=1 +noednsnegotiation " + zone:      "status: BADVERS",
			"shop." + zone + " TXT":                   "AUTHORITY SECTION: " + zone + ". 30 IN SOA",
			"+noedns +ignore large." + zone + " AAAA": "flags: qr aa tc;",
			"+noedns large." + zone + " AAAA":         "ANSWER: 24",
			"+subnet=203.0.113.0/26 near." + zone:     "CLIENT-SUBNET: 203.0.113.0/26/25",
		} {
			expect(t, dig(t, server, line), want)
		}
	})

	t.Run("a reload has no gap", func(t *testing.T) {
		var asking sync.WaitGroup
		done := make(chan struct{})
		defer asking.Wait()
		defer close(done)

		asking.Go(func() {
			for {
				select {
				case <-done:
					return
				case <-time.After(10 * time.Millisecond):
				}

				r, _, err := (&dns.Client{Timeout: time.Minute}).Exchange(question("shop", dns.TypeA), server+":53")
				if err != nil || len(r.Answer) != 1 || dns.Field(r.Answer[0], 1) != east {
					t.Errorf("during the reload: %v, %v", r, err)
					return
				}
			}
		})

		eastSite.silent.Store(true)
		reload(t, "name new {\npolicy failover\nsite east\nsite west\n}", "virtualhost shop.example.com")
		eventually(t, "The reloaded zone takes effect when", func() string { return drover(t, "dns") })
		expect(t, lookUp(server, "new")(), "NXDOMAIN")
		eastSite.silent.Store(false)
		eventually(t, only(east), lookUp(server, "new"))
		eventually(t, "[]", problems(t))
	})

	t.Run("disable_file", func(t *testing.T) {
		write(t, disable, "1\n")
		eventually(t, only(west), lookUp(server, "shop"))
		eventually(t, "[dns_site_disabled]", problems(t))
		expect(t, metrics(t), `drover_dns_site_up{site="east"} 0`, `drover_dns_site_in_answers{name="shop.`+zone+`",site="west"} 1`)
		t.Log("\n" + drover(t, "dns", "--wide=false"))
		must.NoError(t, os.Remove(disable))
		eventually(t, only(east), lookUp(server, "shop"))
		eventually(t, "Site east is up", director.log)
	})

	t.Run("an address that is taken, and then absent", func(t *testing.T) {
		addAddresses(t, second)
		other, err := net.Listen("tcp", second+":53")
		must.NoError(t, err)
		defer other.Close()

		reload(t, "listen "+second, "")
		eventually(t, "[dns_not_listening]", problems(t))
		expect(t, lookUp(server, "shop")(), only(east))
		other.Close()
		eventually(t, only(east), lookUp(second, "shop"))
		must.Run(t, "ip", "address", "del", second+"/32", "dev", "lo")
		eventually(t, "[dns_address_absent]", problems(t))
	})

	t.Run("malformed queries", func(t *testing.T) {
		conn, err := dns.Dial("udp", server+":53")
		must.NoError(t, err)
		defer conn.Close()

		must.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
		good := question("shop", dns.TypeA)
		wire, _ := good.Pack()
		response, _ := new(dns.Msg).SetReply(question("shop", dns.TypeA)).Pack()
		logged := len(director.log())

		for n := range wire {
			_, _ = conn.Write(wire[:n])
			_, _ = conn.Write(response)
		}

		must.NoError(t, conn.WriteMsg(good))
		if first, err := conn.ReadMsg(); err != nil || len(first.Answer) != 1 || counter(t, "malformed") != 2*len(wire) {
			t.Errorf("the first response is %v, %v; %d were malformed", first, err, counter(t, "malformed"))
		}
		if lines := director.log()[logged:]; strings.Count(lines, "\n") > 2 { // the verdict may tell of the last subtest
			t.Errorf("logged: %s", lines)
		}
	})

	t.Run("idle connections lock nobody out", func(t *testing.T) {
		var first net.Conn
		for i := range 300 {
			conn, err := net.Dial("tcp", server+":53")
			must.NoError(t, err)
			defer conn.Close()
			if i == 0 {
				first = conn
			}
		}

		expect(t, dig(t, server, "+tcp shop."+zone), "A "+east)
		if open := strings.Count(must.Run(t, "ss", "-Htn", "state", "established", "sport", "=", ":53"), "\n"); open > 32 {
			t.Errorf("%d connections are open", open)
		}

		must.NoError(t, first.SetDeadline(time.Now().Add(time.Minute)))
		if _, err := first.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the oldest connection: %v", err)
		}
	})

	t.Run("rate limit", func(t *testing.T) {
		reload(t, "rate_limit 1", "")
		conn, err := dns.Dial("udp", server+":53")
		must.NoError(t, err)
		defer conn.Close()

		eventually(t, "true true", func() string {
			for range 20 {
				must.NoError(t, conn.WriteMsg(question("shop", dns.TypeA)))
			}
			return fmt.Sprint(counter(t, "slipped") > 0, counter(t, "dropped") > 0)
		})

		expect(t, dig(t, server, "+tcp shop."+zone), "A "+east)
	})

	t.Run("the zone is removed", func(t *testing.T) {
		write(t, path, "global_defs {\nrouter_id lvs1\n}\n")
		drover(t, "reload")
		eventually(t, "connection refused", lookUp(server, "shop"))
		eventually(t, "no dns_zone", func() string { return drover(t, "dns") })
	})
}

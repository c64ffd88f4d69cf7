package system

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowClientCheck has a BACKUP, and then the real servers, send requests through the router.
func TestSlowClientCheck(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	c := newFleet(t)
	text := c.run("director1", "cat "+c.file)
	c.write(c.file, strings.Replace(text, "protocol TCP", "protocol TCP\n client_check http://shop/bytes/100000 {\n delay_loop 1\n connect_timeout 1\n }", 1))
	c.run("director2", "drover reload")
	c.run("director1", "drover reload")
	const worked = `",\s+"by_router": true,\s+"router": "192.0.2.254",\s+"worked": true`
	c.prints("director1", "drover status --json", `"from": "lvs2`+worked)

	c.run("router", "ip neighbour replace 192.0.2.100 dev eth1 lladdr 02:00:00:00:09:09")
	c.bothSay(`fail through the router 192\.0\.2\.254, but pass without it`)
	c.run("router", "ip neighbour delete 192.0.2.100 dev eth1")

	c.startAgent("rs1", "agent.key", "")
	c.startAgent("rs2", "agent.key", "")
	c.must(c.StopServer(t.Context(), "director2"))
	c.prints("director1", "drover status --json", `"from": "rs1`+worked)
	c.prints("director1", "drover doctor --request http://shop/bytes/none", `returns\s+status\s+4\d\d`)

	c.run("rs2", "ip address delete 192.0.2.100/32 dev lo")
	c.prints("director1", "drover status --wide", `Requests\s+from\s+rs1\s[^:]+:[^:]+:80\s+\(server\s+rs2\)\s+fail`)
	c.prints("director1", "drover doctor", `it lacks the VIP 192\.0\.2\.100, so it drops their packets`)
}

// TestSlowClientCheckOfUDP follows the doctor's advice, and then breaks one server of a UDP service.
func TestSlowClientCheckOfUDP(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newFleet(t)
	c.prints("director1", "drover doctor", `to \[192\.0\.2\.100\]:tcp:80 \(\S+\)\n +client_check http://192\.0\.2\.100/ \{\n +status_code 200-499\n`)

	c.write(c.file, c.run("director1", "cat "+c.file)+`
virtual_server 192.0.2.100 53 {
 lb_algo rr
 lb_kind DR
 protocol UDP
 client_check udp://echo:53 {
  require_reply 72 73
  delay_loop 1
 }
 real_server 192.0.2.11 53 {
 }
 real_server 192.0.2.12 53 {
 }
}
`)
	c.run("director2", "drover reload")
	c.run("director1", "drover reload")
	c.prints("director1", "drover doctor", `udp://echo:53 was served through UDP 192\.0\.2\.100:53:\s+- to lvs2`)
	c.prints("director1", "drover status", `:udp:53 .*\n  A real request has succeeded\.\n`)
	c.prints("director2", "drover status --json", `"udp/192\.0\.2\.100:53": "standby"`)

	// Each real server has the VIP too, and gets some of its own requests back.
	c.startAgent("rs1", "agent.key", "")
	c.startAgent("rs2", "agent.key", "")
	c.must(c.StopServer(t.Context(), "director2"))
	c.prints("director1", "drover doctor", `udp://echo:53 was served through UDP 192\.0\.2\.100:53:\s+- to rs1`)

	// A program that listens on all addresses replies like this.
	c.run("rs2", "nft add table ip t; add chain ip t c { type filter hook postrouting priority 0; }; add rule ip t c udp sport 53 ip saddr set 192.0.2.12")
	c.prints("director1", "drover status --wide", `returns\s+a\s+reply\s+from\s+192\.0\.2\.12\s+through\s+UDP\s+192\.0\.2\.100:53\s+\(server\s+rs2\)`)

	// Without a request that succeeds, the check's own packets prove nothing. A client's are seen.
	c.run("rs1", "nft add table ip t; add chain ip t c { type filter hook postrouting priority 0; }; add rule ip t c udp sport 53 ip saddr set 192.0.2.11")
	c.write(c.file, strings.Replace(c.run("director1", "cat "+c.file), "udp://echo", "udp://other", 1)) // forgets that it passed
	c.run("director1", "drover reload")
	c.prints("director1", "drover status", `(?s)udp://other:53 .*:udp:53 [^\n]*\n  No client was seen\.\n`)

	c.run("client", "bash -c echo>/dev/udp/192.0.2.100/53")
	c.prints("director1", "drover status", `:udp:53 .*\n  Only packets were seen\.\n`)
}

//go:build kernel61

package kernel

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// madeUpDaemons is how many cases of made-up commands for sync daemons are compared, beside those that the test of all
// commands has among others.
const madeUpDaemons = 10

// compareDaemons starts sync daemons in both, right ones and wrong ones, and compares what is answered and listed: the
// length of messages for each MTU, the limits of the options, who may run beside whom.
func (p *pair) compareDaemons(t *testing.T) {
	begin := time.Now()
	for name, mtu := range map[string]int{"narrow": 1280, "jumbo": 9000} {
		p.plug(t, name, mtu)
	}

	cases := [][]string{mixedFamilies("master"), mixedFamilies("backup")}
	for _, role := range []string{"master", "backup"} {
		for _, options := range []string{
			"lo", "narrow", "jumbo", "jumbo --mcast-group ff02::51", "front --sync-maxlen 1", "front --sync-maxlen 1024",
			"front --sync-maxlen 65507 --mcast-group ff02::51", "front --mcast-port 65535 --mcast-ttl 255 --syncid 255",
		} {
			start := fmt.Sprintf("--start-daemon %s --mcast-interface %s", role, options)
			cases = append(cases, []string{start, "-L --daemon", start, "--start-daemon " + role + " --mcast-interface nosuch"})
		}
	}

	c := newCommander(seedOf(t))
	for range madeUpDaemons {
		var all []string
		for range 10 {
			line := c.daemon()
			if c.chance(15) {
				line = mangled(c.Rand, line)
			}
			all = append(all, line)
		}

		cases = append(cases, append(all, "-L --daemon"))
	}

	for _, all := range cases {
		must.NoError(t, p.flush())

		for _, line := range all {
			if err := p.do(step{program: "ipvsadm", args: strings.Fields(line)}); err != nil {
				t.Errorf("%s\n%v", strings.Join(all, "\n"), err)
				break
			}
		}
	}

	must.NoError(t, p.flush())
	p.done(t, "sync daemons", begin, len(cases))
}

// mixedFamilies: a daemon and a server of its service's other family exclude each other.
func mixedFamilies(role string) []string {
	start := "--start-daemon " + role + " --mcast-interface front"
	stop := "--stop-daemon " + role
	server := "-t 192.0.2.1:80 -r [2001:db8:2::1]:80"

	return []string{
		start, "-a " + server + " -i", "-A -t 192.0.2.1:80", "-a " + server + " -i", "-e " + server + " -i", "-d " + server,
		"-a " + server + " -i -w -1", "-Ln", stop, "-a " + server + " -i", start, start + "nosuch", "-L --daemon",
		"-d " + server, start, "-L --daemon", "-C", "-L --daemon",
	}
}

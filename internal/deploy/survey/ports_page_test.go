package survey

import (
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/director/bfd"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/test/must"
)

// TestPortsPage fails if the manual's table of ports lacks a port that deploy checks, or one of the UDP ports, which
// deploy does not check.
func TestPortsPage(t *testing.T) {
	t.Parallel()

	const page = "docs/reference/ports-and-files.md"
	text, err := os.ReadFile("../../../" + page)
	must.NoError(t, err)

	hasRow := map[string]bool{}
	firstCell := regexp.MustCompile(`(?m)^\| ([\d, ]+) \|`)
	for _, m := range firstCell.FindAllStringSubmatch(string(text), -1) {
		for port := range strings.SplitSeq(m[1], ", ") {
			hasRow[port] = true
		}
	}

	ports := append(checkedPorts(t), bfd.Port, bfd.MultihopPort, connsync.DefaultPort, connsync.PeerPort)
	for _, port := range ports {
		if !hasRow[strconv.Itoa(port)] {
			t.Errorf("%s has no row for port %d", page, port)
		}
	}
}

// checkedPorts returns the TCP ports on which another program stops deploy, on a machine with all roles and features.
func checkedPorts(t *testing.T) (ports []int) {
	t.Helper()

	machine := site.Machine{Roles: []site.Role{site.Director, site.Web, site.Database}}
	everything := site.Site{App: site.WordPress, HTTPS: "acme", Mail: &site.Mail{}}

	for port := 1; port <= math.MaxUint16; port++ {
		facts := Facts{Listeners: []Listener{{Port: uint16(port), Program: "other"}}}
		c := checker{Machine: machine, Facts: facts, site: everything}

		c.ports()
		if len(c.found) > 0 {
			ports = append(ports, port)
		}
	}

	if len(ports) == 0 {
		t.Fatal("deploy checks no port")
	}

	return ports
}

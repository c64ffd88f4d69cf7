//go:build lamp

package lamp

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

// program is the drover under test.
var program = os.Getenv("DROVER")

var swap = flag.Bool("swap-releases", false, "run the Apache tests on Debian 13, and the nginx tests on 12")

// releaseFor returns the Debian of a site. Each web server runs on one release, so both are tested
// with no further root.
func releaseFor(web lab.Server) debian.Release {
	if (web == lab.Nginx) != *swap {
		return debian.Trixie
	}
	return debian.Bookworm
}

func TestMain(m *testing.M) {
	if program == "" || os.Geteuid() != 0 {
		fmt.Fprintln(os.Stderr, "test/lamp needs root, and the path of the program in DROVER: run make test-lamp")
		os.Exit(1)
	}

	program = must.Get(filepath.Abs(program)) // the lab starts it in other folders
	os.Exit(leftover.Tests(m))
}

// newSite follows the guide.
func newSite(t *testing.T, name string, web lab.Server, machines lab.LAMP) lamp.Site {
	t.Helper()
	return buildSite(t, lamp.Config{LAMP: machines, Name: leftover.Prefix() + name, Web: web, Program: program})
}

func buildSite(t *testing.T, c lamp.Config) lamp.Site {
	t.Helper()

	c.Debian = releaseFor(c.Web)
	s, err := lamp.Up(t.Context(), c, func(string) {})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, s.Down()) })

	run(t, s, "rs1", fmt.Sprintf("grep '^%d[.]' /etc/debian_version", c.Debian))
	return s
}

// logsOnFailure is to be deferred.
func logsOnFailure(t *testing.T, s lamp.Site) {
	if !t.Failed() {
		return
	}

	for _, node := range s.Machines()[1:] {
		out, _ := s.Type(t.Context(), node, "journalctl -n 30 -u 'drover*'; tail -n 5 /var/log/*/error.log || true")
		t.Logf("%s:\n%s", node, out)
	}
}

func run(t *testing.T, s lamp.Site, node, commands string) string {
	t.Helper()
	out, err := s.Type(t.Context(), node, commands)
	must.NoError(t, err)
	return out
}

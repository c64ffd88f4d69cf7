//go:build fleet

package registries

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

const hosts = `rs1 A 198.51.100.11
rs2 A 198.51.100.12
rs3 A 198.51.100.13
web CNAME pool
pool A 198.51.100.11
pool A 198.51.100.12
pool AAAA 2001:db8::11
_none._tcp SRV 0 0 0 .
`

// awaitFound waits until a block of the director has this many servers, and an error and skipped
// records that contain text.
func (s *site) awaitFound(block, servers int, text string) {
	s.t.Helper()

	s.await("", func() string {
		d := s.found(block)
		trouble := d.Error + strings.Join(d.Skipped, " ")
		if d.Name == "" || len(d.Servers) != servers || !strings.Contains(trouble, text) || text == "" && trouble != "" {
			return fmt.Sprintf("%d servers, %q", len(d.Servers), trouble)
		}
		return ""
	})
}

func TestDNS(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	serial := 0

	crowd := ""
	for i := range 60 { // too many for UDP
		crowd += fmt.Sprintf("_many._tcp SRV 0 0 %d a-long-name-for-server-%d\na-long-name-for-server-%[2]d A 198.51.100.11\n", 1000+i, i)
	}

	zone := func(records string) {
		serial++
		s.write("zone", fmt.Sprintf("$TTL 1\n@ SOA ns hostmaster %d 1 1 1 1\n@ NS ns\nns A 127.0.0.1\n", serial)+hosts+crowd+records)
	}

	zone("_http._tcp SRV 10 0 80 rs1\n_http._tcp SRV 10 5 8080 rs2\n_http._tcp SRV 20 2 80 rs3\n_http._tcp SRV 10 1 80 gone\n")

	// The interval is longer than any wait, so only the TTL brings a change. Nothing listens on the
	// first server's port.
	source := func(name, more string) string {
		return fmt.Sprintf("max 100\ndns %s {\nserver 127.0.0.1 54\nserver 127.0.0.1\ninterval 1h\n%s\n}\n", name, more)
	}
	const seldom = "real_server {\nTCP_CHECK {\ndelay_loop 600\n}\n}"
	srv := source("_http._tcp.example.com", "") + checked
	s.up(srv, source("web.example.com", "type A AAAA")+strings.Replace(checked, "{", "80 {", 1), source("_many._tcp.example.com", "")+seldom,
		source("_none._tcp.example.com", "")+seldom, source("web.example.org", "")+seldom, srv)

	named := s.start("named", "-g", "-n", "1", "-4", "-c", s.write("named.conf", fmt.Sprintf(`
options { directory %q; pid-file none; session-keyfile none; listen-on { 127.0.0.1; }; recursion no; dnssec-validation no; notify no; };
controls { };
zone "example.com" { type primary; file "zone"; };`, s.folder)))

	t.Log("SRV: weight 0 serves, a higher priority waits, a missing target is skipped")
	s.awaitBoth("11:80=1 12:8080=5 13:80=0")
	s.awaitFound(0, 3, "gone.example.com. does not exist")
	t.Log("A and AAAA through an alias; a truncated reply; the target .; another zone")
	s.await("11:80=1 12:80=1", func() string { return s.table(81) })
	s.awaitFound(1, 3, "")
	s.awaitFound(2, 60, "")
	s.awaitFound(3, 0, "")
	s.awaitFound(4, 0, "answers REFUSED")

	t.Log("a change comes within the TTL, and the backup serves while the others are down")
	zone("_http._tcp SRV 10 3 80 rs1\n_http._tcp SRV 10 0 8080 rs2\n_http._tcp SRV 20 2 80 rs3\n")
	must.NoError(t, named.Process.Signal(syscall.SIGHUP))
	s.awaitBoth("11:80=3 12:8080=1 13:80=0")

	for _, rs := range lab.Servers[:2] {
		must.NoError(t, s.StopServer(t.Context(), rs))
	}

	s.awaitBoth("13:80=2")
	must.NoError(t, s.StartServer(t.Context(), lab.Servers[0]))
	s.awaitBoth("11:80=3 13:80=0")

	t.Log("a name that is gone, and a frozen server, change nothing")
	zone("")
	must.NoError(t, named.Process.Signal(syscall.SIGHUP))
	s.awaitFound(0, 3, "_http._tcp.example.com. does not exist")
	must.NoError(t, named.Process.Signal(syscall.SIGSTOP))
	s.awaitFound(0, 3, "no name server gives an answer")
	s.awaitBoth("11:80=3 13:80=0")
}

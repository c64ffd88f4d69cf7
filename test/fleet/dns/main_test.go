//go:build fleet

// Package dns tests the director's name server behind bind9 and unbound. All of it runs in one
// network namespace without links, with a root server of its own.
package dns

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

const (
	zone    = "sites.example.com"
	server  = "192.0.2.53"
	server6 = "2001:db8::53"
	root    = "192.0.2.1"
	east    = "198.51.100.100"
	east6   = "2001:db8:1::100"
	west    = "203.0.113.100"
)

func TestMain(m *testing.M) { os.Exit(links.Apart(m, server)) }

func drover(t *testing.T, args ...string) string {
	t.Helper()
	return must.Run(t, os.Getenv("DROVER"), args...)
}

func addAddresses(t *testing.T, addresses ...string) {
	t.Helper()

	for _, a := range addresses {
		args := []string{"address", "replace", a, "dev", "lo"}
		if strings.Contains(a, ":") {
			args = append(args, "nodad")
		}
		must.Run(t, "ip", args...)
	}
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	must.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// eventually polls until got returns a text that contains want, and returns how long that took.
func eventually(t *testing.T, want string, got func() string) time.Duration {
	t.Helper()

	for begin := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		text := got()
		if strings.Contains(text, want) {
			return time.Since(begin)
		}
		if time.Since(begin) > 90*time.Second {
			t.Fatalf("got %q, want %q", text, want)
		}
	}
}

func expect(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}

// A daemon is a program that runs until the test ends.
type daemon struct {
	pid     int
	logFile string
}

func (d daemon) log() string {
	text, _ := os.ReadFile(d.logFile)
	return string(text)
}

func start(t *testing.T, program string, args ...string) daemon {
	t.Helper()

	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must.NoError(t, err)
	defer log.Close()

	cmd := exec.Command(program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append(os.Environ(), "STATE_DIRECTORY="+t.TempDir())
	must.NoError(t, cmd.Start())

	d := daemon{cmd.Process.Pid, log.Name()}
	t.Cleanup(func() {
		kill := time.AfterFunc(30*time.Second, func() {
			t.Errorf("%s ignores SIGTERM", program)
			_ = cmd.Process.Kill()
		})

		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		kill.Stop()
		if t.Failed() {
			text := d.log()
			t.Logf("%s:\n%s", program, text[max(0, len(text)-3000):])
		}
	})

	return d
}

// startDirector runs a director, and returns it with the path of its file once its API answers.
func startDirector(t *testing.T, text string) (daemon, string) {
	t.Helper()

	file := write(t, filepath.Join(t.TempDir(), "keepalived.conf"), text)
	d := start(t, os.Getenv("DROVER"), "director", "-l", "-f", file)

	eventually(t, "Zone ", func() string {
		out, _ := exec.Command(os.Getenv("DROVER"), "dns").CombinedOutput()
		return string(out)
	})

	return d, file
}

// problems returns the codes in the director's verdict, as "[a b]".
func problems(t *testing.T) func() string {
	return func() string {
		var s status.Snapshot
		must.NoError(t, json.Unmarshal([]byte(drover(t, "status", "--json")), &s))

		var codes []status.Code
		for _, p := range s.Verdict.Problems {
			codes = append(codes, p.Code)
		}

		return fmt.Sprint(codes)
	}
}

// startNamed runs bind9 at an address, with one zone.
func startNamed(t *testing.T, address, options, name, kind, records string) daemon {
	t.Helper()

	folder := t.TempDir()
	write(t, filepath.Join(folder, "zone"), records)

	d := start(t, "named", "-g", "-4", "-c", write(t, filepath.Join(folder, "named.conf"), fmt.Sprintf(`
options { directory %q; pid-file none; session-keyfile none; listen-on { %s; }; dnssec-validation no; notify no; %s };
controls { };
zone %q { type %s; file "zone"; };`, folder, address, options, name, kind)))

	eventually(t, " running\n", d.log)
	return d
}

// A site is a web server that stands for a site's VIPs.
type site struct{ failing, silent atomic.Bool }

func startSite(t *testing.T, addresses ...string) *site {
	t.Helper()

	addAddresses(t, addresses...)
	s := &site{}
	web := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for s.silent.Load() && r.Context().Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		if s.failing.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})}

	for _, a := range addresses {
		l, err := net.Listen("tcp", net.JoinHostPort(a, "80"))
		must.NoError(t, err)
		go web.Serve(l) //nolint:errcheck // it ends by Close
	}
	t.Cleanup(func() { web.Close() })

	return s
}

func question(name string, kind uint16) *dns.Msg {
	return new(dns.Msg).SetQuestion(name+"."+zone+".", kind)
}

// ask returns a response's code and sorted answers, as "NOERROR [192.0.2.1]", or the error.
func ask(at string, m *dns.Msg) string {
	r, err := dns.Exchange(m, net.JoinHostPort(at, "53"))
	if err != nil {
		return err.Error()
	}

	var data []string
	for _, record := range r.Answer {
		data = append(data, dns.Field(record, 1))
	}

	slices.Sort(data)
	return fmt.Sprint(dns.RcodeToString[r.Rcode], " ", data)
}

func lookUp(at, name string) func() string {
	return func() string { return ask(at, question(name, dns.TypeA)) }
}

func only(address string) string { return "NOERROR [" + address + "]" }

const httpCheck = "HTTP_GET {\nconnect_port 80\nurl {\npath /\n}\n}\n"

// zoneFile returns a keepalived.conf with two sites. Its arguments are further lines for the zone
// and for the site east.
func zoneFile(inZone, inEast string) string {
	return `drover {
metrics 127.0.0.1:9650
dns_zone ` + zone + ` {
listen ` + server + `
nameserver ns.` + zone + " " + server + `
` + inZone + `
site east {
address ` + east + " " + east6 + "\n" + inEast + "\n" + httpCheck + `}
site west {
address ` + west + `
network 203.0.113.0/25
` + httpCheck + `}
name shop {
policy failover
site east
site west
}
name near {
policy network failover
site east
site west
}
name www.eu {
site west
}
}
}
`
}

// counter returns the value of drover_dns_queries_total for an outcome by UDP.
func counter(t *testing.T, outcome string) (n int) {
	t.Helper()
	_, rest, _ := strings.Cut(metrics(t), `drover_dns_queries_total{outcome="`+outcome+`",transport="udp"} `)
	_, err := fmt.Sscan(rest, &n)
	must.NoError(t, err)
	return n
}

func metrics(t *testing.T) string {
	t.Helper()
	return must.Run(t, "curl", "-sS", "--retry", "20", "--retry-connrefused", "http://127.0.0.1:9650/metrics")
}

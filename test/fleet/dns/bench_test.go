//go:build fleet && bench

package dns

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/test/must"
)

const (
	rounds    = 5
	roundTime = 2 * time.Second
)

// cpuSeconds returns the user and system time of all threads of a process and its workers.
func cpuSeconds(t *testing.T, pid int) float64 {
	t.Helper()

	files, err := filepath.Glob("/proc/[0-9]*/stat")
	must.NoError(t, err)

	seconds := 0.0
	for _, file := range files {
		text, _ := os.ReadFile(file) // the process may have ended
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		if id := strconv.Itoa(pid); len(fields) > 12 && (file == "/proc/"+id+"/stat" || fields[1] == id) {
			user, _ := strconv.ParseFloat(fields[11], 64)
			system, _ := strconv.ParseFloat(fields[12], 64)
			seconds += (user + system) / 100
		}
	}

	return seconds
}

// measure keeps a number of queries in flight for a round, and returns the right answers per CPU second of the server.
func measure(t *testing.T, at string, d daemon, inFlight int) float64 {
	t.Helper()

	conn, err := net.Dial("udp", at+":53")
	must.NoError(t, err)
	defer conn.Close()

	m := question("shop", dns.TypeA).SetEdns0(1232, false)
	m.RecursionDesired = false
	query, _ := m.Pack()
	response := make([]byte, 1232)
	address := net.ParseIP(east).To4()
	before := cpuSeconds(t, d.pid)
	answers := 0
	end := time.Now().Add(roundTime)
	must.NoError(t, conn.SetDeadline(end.Add(time.Minute)))

	for sent := 0; ; answers++ {
		for ; sent < answers+inFlight && time.Now().Before(end); sent++ {
			_, err := conn.Write(query)
			must.NoError(t, err)
		}

		if answers == sent {
			return float64(answers) / (cpuSeconds(t, d.pid) - before)
		}
		if n, err := conn.Read(response); err != nil || !bytes.Contains(response[:n], address) {
			t.Fatalf("got %x, %v", response[:n], err)
		}
	}
}

func spread(format string, values []float64) string {
	slices.Sort(values)
	return fmt.Sprintf(format+" ["+format+"-"+format+"]", values[len(values)/2], values[0], values[len(values)-1])
}

// TestBench compares the director, with its checks and its rate limiter, with bind9 serving the
// same record from a file.
func TestBench(t *testing.T) {
	startSite(t, east, east6)
	startSite(t, west)
	addAddresses(t, root)

	director, _ := startDirector(t, zoneFile("rate_limit 1000000", ""))
	named := startNamed(t, root, "recursion no; minimal-responses yes;", zone, "primary",
		"$TTL 30\n@ SOA ns hostmaster 1 1 1 1 1\n@ NS ns\nns A "+root+"\nshop A "+east+"\n")
	eventually(t, only(east), lookUp(server, "shop"))
	eventually(t, only(east), lookUp(root, "shop"))

	const row = "%-10v %-24s %-24s %s\n"
	fmt.Printf("Answers per CPU second, by UDP: median [lowest-highest] of %d rounds\n"+row, rounds, "in flight", "Drover", "bind9", "ratio")

	for _, inFlight := range []int{1, 32} {
		var ours, theirs, ratios []float64
		for range rounds {
			a := measure(t, server, director, inFlight)
			b := measure(t, root, named, inFlight)
			ours = append(ours, a)
			theirs = append(theirs, b)
			ratios = append(ratios, a/b)
		}

		fmt.Printf(row, inFlight, spread("%.0f", ours), spread("%.0f", theirs), spread("%.2f", ratios))
	}
}

//go:build kernel61

package kernel

import (
	"errors"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// manyConnections is the capacity of Drover's table where connections of many cases come together.
const manyConnections = 1 << 16

var soakSteps = flag.Int("traffic-steps", 100_000, "with -soak: compare this many generated steps of traffic with ip_vs")

// batch is how many cases are run before their counters are compared, for which ip_vs needs time.
const batch = 8

// TestTraffic sends the same packets through both, while servers come, go and change, and compares each frame that
// is sent on, and the connections, states and counters that are left.
func TestTraffic(t *testing.T) {
	p := newPair(t, manyConnections)
	p.linesOnly = true // TestCommands compares exit statuses
	preferSoftIRQs(t)
	t.Run("kept cases", p.replayCases)
	t.Run("recorded schedulers", p.repeatRuns("60-sched.txt", recordingsTime))
	t.Run("recorded marks", p.repeatRuns("fwmark.txt", marksTime))
	t.Run("SCTP states", p.compareSCTPStates)
	t.Run("made up", p.makeUpTraffic)
	t.Run("sizes", p.makeUpSizes)
}

var sizedCases = flag.Int("sized-cases", 0, "compare at least this many generated cases of sizes, loss and reordering with ip_vs")

// makeUpSizes compares what becomes of packets around each MTU, and of those that come in disorder.
func (p *pair) makeUpSizes(t *testing.T) {
	seed := seedOf(t)
	begin := time.Now()

	cases := 0
	failures := 0
	for ; cases < max(*sizedCases, amount(24, 100)) && failures < maxFailures; cases++ {
		c := testCase{caseName("sizes", seed+uint64(cases)), sizes(seed + uint64(cases))}
		if err := p.trafficAlone(c.lines); err != nil && p.comesAgain(t, c, p.lasted, err, p.trafficAlone) {
			p.report(t, c, err, p.trafficAlone)
			failures++
		}
	}

	must.NoError(t, p.unset())
	p.done(t, "sizes", begin, cases)
}

func (p *pair) makeUpTraffic(t *testing.T) {
	seed := seedOf(t)
	begin := time.Now()

	cases := 0
	failures := 0
	least := amount(2*leastSteps, *soakSteps)
	for budget := budgetOf(t, trafficTime); failures < maxFailures && (!budget.over() || p.steps < least); {
		must.NoError(t, p.flush())
		bases := map[int]testCase{}
		lasted := map[int]time.Duration{}
		for len(bases) < batch && failures < maxFailures {
			c := testCase{caseName("traffic", seed+uint64(cases)), traffic(seed + uint64(cases))}
			cases++

			base := p.freshPorts()
			err := p.converse(base, c.lines)
			lasted[base] = p.lasted
			must.NoError(t, p.unset()) // the next case's connections would feel it
			if err != nil {
				if p.comesAgain(t, c, lasted[base], err, p.trafficAlone) {
					p.report(t, c, err, p.trafficAlone)
					failures++
				}

				must.NoError(t, p.unset())
				clear(bases) // what they had counted has gone with the further runs
				continue
			}

			bases[base] = c
		}

		for base, c := range bases {
			err := p.compareCounters(base)
			if err == nil {
				continue
			}
			if p.comesAgain(t, c, lasted[base], err, p.trafficAlone) {
				p.report(t, c, err, p.trafficAlone)
				failures++
			}

			must.NoError(t, p.unset())
			break // what the others had counted has gone with the further runs
		}
	}

	p.done(t, "traffic", begin, cases)
}

// trafficAlone does all that is done to a case, to this one alone.
func (p *pair) trafficAlone(all []string) error {
	if err := p.flush(); err != nil {
		return err
	}

	base := p.freshPorts()
	if err := p.converse(base, all); err != nil {
		return err
	}
	if isSized(all) { // ip_vs counts a datagram once, and Drover each fragment
		return p.compareServices(base, servicesForm)
	}

	return p.compareCounters(base)
}

// converse runs the steps of a case with ports from base on, and compares its servers and connections.
func (p *pair) converse(base int, all []string) error {
	begin := time.Now()
	used := usedFlows{}
	err := p.each(base, all, func(s step) error {
		if form := strings.Join(s.args, " "); strings.HasPrefix(form, servicesForm) {
			p.steps++
			return p.compareServices(base, form)
		}

		err := p.do(s)
		p.lasted = time.Since(begin)
		if err != nil || !used.reopens(s.packet) {
			return err
		}

		// ip_vs leaves the old connection to a timer. Until that fires, its schedulers and thresholds still count it.
		time.Sleep(2 * jiffy)
		if err := p.compareServices(base, servicesForm); err != nil || !strings.Contains(strings.Join(all, ""), " -x ") {
			return err
		}

		return p.checkThresholds(base)
	})
	if err != nil && !errors.Is(err, errCountedTwice) {
		return err
	}

	return p.compareConnections(base)
}

// errCountedTwice ends a case early, because the directors may choose different servers from then
// on. See docs/features.md.
var errCountedTwice = errors.New("a reused port may have taken a server of ip_vs to its upper threshold")

// checkThresholds returns errCountedTwice if one more connection would have overloaded a server,
// and it would still be so.
func (p *pair) checkThresholds(base int) error {
	kernel, _, err := p.ask(func(d *director) (result, error) { return d.line("-Ln --thresholds") })
	for line := range strings.Lines(strings.Join(ofCase(kernel.Stdout, base), "\n")) {
		var server string
		var upper, lower, active, inactive int
		if n, _ := fmt.Sscanf(strings.TrimSpace(line), "-> %s %d %d %d %d", &server, &upper, &lower, &active, &inactive); n < 5 {
			continue // a service
		}

		total := active + inactive
		if total == upper-1 && (lower > 0 && total >= lower || lower == 0 && 4*total >= 3*upper) {
			return errCountedTwice
		}
	}

	return err
}

// jiffy is the tick of the timers in Debian's kernel.
const jiffy = 4 * time.Millisecond

// usedFlows has the last packet of each flow.
type usedFlows map[string]*packet

// reopens records a step's packet, if it has one. It reports whether that is a SYN or INIT that may
// replace a connection.
func (u usedFlows) reopens(p *packet) bool {
	if p == nil {
		return false
	}

	// Each INIT is sent twice, and the second finds a connection that has just begun.
	last, known := u[p.flow()]
	u[p.flow()] = p
	repeated := known && !last.answer && last.flags == "INIT"

	return known &&
		!repeated &&
		!p.answer &&
		(p.flags == "INIT" || p.protocol == "tcp" && strings.Contains(p.flags, "S"))
}

// compareConnections compares the lines of -Lnc of a case, by its ports. Another case's client may
// have used one of them.
func (p *pair) compareConnections(base int) error {
	const virtualColumn = 4
	return p.sameConnections(func(line string) bool {
		columns := strings.Fields(line)
		return len(columns) > virtualColumn && namesPort(base)(columns[virtualColumn]+" ")
	}, secondsOff, 0)
}

// longestListing is the most seconds by which a slow listing excuses a timer. More could hide a wrong timeout.
const longestListing = 10

// sameConnections compares the lines of -Lnc that have keep. There are to be so many at least, and their timers so many
// seconds apart at most. ip_vs's listing is read by pages, and may miss a line if a connection that stands before it
// expires meanwhile; and what expire_nodest_conn ends, Drover's timer ends in a pass over its table, which takes
// seconds. So a difference must stay.
func (p *pair) sameConnections(keep func(line string) bool, apart, least int) error {
	for begin := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		asked := time.Now()
		kernel, drover, err := p.ask(func(d *director) (result, error) { return d.line("-Lnc") })
		if err != nil {
			return err
		}

		// The timers run on while they are listed, and a full table takes a busy host seconds.
		listing := int(time.Since(asked).Seconds())
		listing = min(listing, longestListing)

		all := connections(kernel.Stdout, keep)
		lines := differences(all, connections(drover.Stdout, keep), apart+listing)
		if len(lines) == 0 && len(all) >= least {
			return nil
		}
		if time.Since(begin) > countersTime {
			return differ("%d connections of ip_vs, want %d at least, listed in %d s (-ip_vs +drover):\n%s",
				len(all), least, listing, strings.Join(lines, "\n"))
		}
	}
}

// namesPort returns a function that reports whether a line names a port of a case.
func namesPort(base int) func(line string) bool {
	mark := fmt.Sprintf("FWM  %d ", base)
	service := fmt.Sprintf(":%d ", base)
	server := fmt.Sprintf(":%d ", base+2)
	return func(line string) bool {
		return strings.HasPrefix(line, mark) || strings.Contains(line, service) || strings.Contains(line, server)
	}
}

// countersTime is how long ip_vs may take to show what it has counted: it adds up every two seconds.
const countersTime = 15 * time.Second

// The listings by which the services of a case are compared.
const (
	servicesForm = "-Ln --nosort"
	countersForm = servicesForm + " --stats --exact"
)

// compareCounters compares the services of a case, with their active and inactive connections and their
// counters.
func (p *pair) compareCounters(base int) error {
	return firstError(p.compareServices(base, servicesForm), p.compareServices(base, countersForm))
}

// compareServices compares a listing of the services of a case: those of others have connections that expire
// meanwhile. So may its own, and counters come late, so it is given some time to become the same.
func (p *pair) compareServices(base int, form string) error {
	for begin := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		kernel, drover, err := p.ask(func(d *director) (result, error) { return d.line(form) })
		if err != nil {
			return err
		}

		port, err := p.directPort(kernel.Stdout, form, base)
		if err != nil {
			return err
		}

		want := withoutDirect(ofCase(kernel.Stdout, base), form, port)
		got := withoutDirect(ofCase(drover.Stdout, base), form, port)
		if slices.Equal(want, got) {
			return nil
		}
		if time.Since(begin) > countersTime {
			return differ("%s (-ip_vs +drover):\n%s", form, cmp.Diff(want, got))
		}
	}
}

// directPort returns the port by which withoutDirect knows a case's direct servers. All servers of
// a mark have port 0, so there it takes another listing to see their methods.
func (p *pair) directPort(listing, form string, base int) (int, error) {
	if form != countersForm || !strings.Contains(listing, fmt.Sprintf("FWM  %d ", base)) {
		return base, nil
	}

	kernel, _, err := p.ask(func(d *director) (result, error) { return d.line(servicesForm) })
	if slices.ContainsFunc(ofCase(kernel.Stdout, base), regexp.MustCompile(`:0 +(Route|Tunnel) `).MatchString) {
		return 0, err
	}

	return base, err
}

// ofCase returns the services of a case in a listing, each with its servers.
func ofCase(listing string, base int) []string {
	return slices.DeleteFunc(blocks(listing), func(b string) bool {
		first, _, _ := strings.Cut(b, "\n")
		return !isService(b) || !namesPort(base)(first+" ")
	})
}

// withoutDirect leaves out what servers that answer clients directly are said to have answered, and so their
// services. A director does not see that. But where a SYN ends a closed connection and finds no server, ip_vs
// takes its host's own ICMP error for an answer on the connection it is about to free, and counts it. Drover
// does not (decided). Their port is the service's, as -g and -i have it.
func withoutDirect(services []string, form string, port int) []string {
	if form != countersForm {
		return services
	}

	direct := regexp.MustCompile(fmt.Sprintf(`(?m)^  -> \S+:%d `, port))
	for i, service := range services {
		if strings.Contains(service, "\n  -> ") && !direct.MatchString(service) {
			continue
		}

		var text strings.Builder
		for line := range strings.Lines(service) {
			fields := strings.Fields(line)
			if isService(line) || direct.MatchString(line) {
				fields[4] = "-" // OutPkts
				fields[6] = "-" // OutBytes
			}
			text.WriteString(strings.Join(fields, " ") + "\n")
		}

		services[i] = text.String()
	}

	return services
}

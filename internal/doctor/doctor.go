// Package doctor finds the mistakes that keep a director's clients from being served, and names their causes. It works
// on Drover's data path and on the kernel's ip_vs, and changes neither.
package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Check returns the problems that it finds in the facts. It does no I/O.
type Check func(*Facts) []status.Problem

// checks are the checks that every examination runs.
var checks = []Check{
	checkServers, checkLocalClients, checkTunnelMTU, checkVIPs, checkMarks, checkBypassed, checkPersistence, checkFailover,
}

// Options are the settings of an examination.
type Options struct {
	NoProbes bool    // send no packet
	Checks   []Check // to run after the built-in ones
}

// A Report is the result of an examination.
type Report struct {
	Problems []status.Problem // the worst first
	Unknown  []string         // what could not be examined, and why; one line each
	Facts    *Facts
}

const (
	// mostProbed is how many servers, and how many VIPs, Examine probes.
	mostProbed = 1024
	// secondLook is when Examine looks at half-open connections again, to see whether their clients repeat the SYN.
	secondLook = 2200 * time.Millisecond
)

// Examine looks at a director once, in the calling thread's network namespace. It probes every real server, so it needs
// no traffic, and takes up to four seconds. It returns an error if it can't read the services or the host's addresses.
func Examine(ctx context.Context, source Source, o Options) (*Report, error) {
	f, err := readFacts(ctx, source, readHost)
	if err != nil {
		return nil, err
	}
	r := &Report{Facts: f}
	note := func(what string, err error) {
		if err != nil {
			r.Unknown = append(r.Unknown, fmt.Sprintf("%s: %v", what, err))
		}
	}
	f.Firewall, err = firewall.Read(ctx)
	note("netfilter's rules", err)
	if f.IPVS && f.Firewall != nil && f.Marks == nil {
		f.Marks, _, _ = f.Firewall.Marks(slices.Collect(maps.Keys(f.Host.links))) // without them, marked services are unknown
	}
	f.derive()
	f.bypassed = Bypassed(f)
	began := time.Now()
	for _, s := range f.servers {
		s.countReplies(f.At)
	}
	seen, err := f.look(source, began, nil)
	note("the connections", err)
	if !o.NoProbes {
		vips := slices.SortedFunc(maps.Keys(f.vips), netip.Addr.Compare)
		note("probes", f.probe(ctx, openNetwork, f.servers[:min(len(f.servers), mostProbed)], vips[:min(len(vips), mostProbed)]))
	}
	if len(seen) > 0 {
		_ = sleep.For(ctx, secondLook-time.Since(began)) // we return ctx.Err() below
	}
	if f.At = time.Now(); err == nil {
		_, err = f.look(source, f.At, seen)
		note("the connections", err)
	}
	f.readIncidents()
	r.Problems, r.Unknown = f.judge(o.Checks...), append(r.Unknown, f.unproven()...)
	return r, ctx.Err()
}

func readFacts(ctx context.Context, source Source, readHost func() (Host, error)) (*Facts, error) {
	director, err := source.Read(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the services: %w", err)
	}
	f := &Facts{Director: *director, At: time.Now(), owners: map[netip.Addr][]probe.MAC{}, macs: map[netip.Addr]probe.MAC{}}
	f.Host, err = readHost()
	return f, err
}

// derive lists the VIPs and the servers, and looks up their routes unless the host has them already.
func (f *Facts) derive() {
	f.classifyVIPs()
	f.listServers()
	for _, s := range f.servers { // a firewall mark's VIP is no sender either
		f.vips[s.vip.Addr()] = f.vips[s.vip.Addr()]
	}
	if len(f.Host.routes) == 0 {
		f.Host.readRoutes(f.addresses())
	}
}

func openNetwork() (network, error) { return probe.Open() }

func (f *Facts) probe(ctx context.Context, open func() (network, error), servers []*server, vips []netip.Addr) error {
	if f.probing = true; len(servers)+len(vips) == 0 {
		return nil
	}
	n, err := open()
	if err != nil {
		f.probing = false
		return err
	}
	defer n.Close()
	f.probeVIPs(ctx, n, vips)
	f.probeServers(ctx, n, servers)
	return nil
}

// readIncidents updates f.incidents if a service has a tunnel. They only refine other findings, so it ignores errors.
func (f *Facts) readIncidents() {
	if f.Incidents != nil && slices.ContainsFunc(f.servers, func(s *server) bool { return s.forwarding == lvs.Tunnel }) {
		f.incidents, _ = f.Incidents()
	}
}

// judge runs the checks, and returns each problem once.
func (f *Facts) judge(more ...Check) (problems []status.Problem) {
	seen := map[string]bool{}
	for _, check := range slices.Concat(checks, more) {
		for _, p := range check(f) {
			if !seen[p.What] {
				seen[p.What], problems = true, append(problems, p)
			}
		}
	}
	slices.SortStableFunc(problems, problem.Compare)
	return problems
}

// describe returns a problem. Its advice is for the director, unless values name another machine.
func (f *Facts) describe(code status.Code, values status.Values) status.Problem {
	values["director"] = cmp.Or(f.Host.Name, "this director")
	values["machine"] = cmp.Or(values["machine"], values["director"])
	return problem.Describe(code, time.Time{}, values)
}

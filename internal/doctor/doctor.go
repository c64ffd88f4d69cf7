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
	checkServers, checkLocalClients, checkTunnelMTU, checkVIPs, checkMarks, checkForwarding, checkBackupOnly, checkBypassed, checkPersistence, checkFailover,
	checkFullNAT, checkSynProxy, checkBGP, checkAnnouncedMethods, checkPortReuse, checkDrops,
}

// symptomChecks find that clients fail, whatever the cause. A problem that is found earlier may explain theirs.
var symptomChecks = []Check{checkWay, checkRouters, checkOutcomes, checkArrivals}

// explainedBy returns a function that reports whether one of the problems keeps the same clients out as a symptom.
func explainedBy(problems []status.Problem) func(symptom status.Problem) bool {
	return func(symptom status.Problem) bool {
		return slices.ContainsFunc(problems, func(p status.Problem) bool {
			agree := func(name string) bool {
				return p.Values[name] == "" || symptom.Values[name] == "" || p.Values[name] == symptom.Values[name]
			}
			return keepsClientsOut(&p) &&
				p.Values["service"]+p.Values["vip"] != "" &&
				agree("service") &&
				agree("vip") &&
				agree("address")
		})
	}
}

// keepsClientsOut reports whether a problem can make clients fail: it is of a critical kind, or one of a few warnings.
func keepsClientsOut(p *status.Problem) bool {
	k, _ := problem.Lookup(p.Code)
	return k.Level == status.Critical && p.Level != status.Notice ||
		slices.Contains([]status.Code{
			problem.HandshakesStuck, problem.ServerVIPNetmask, problem.NATClientOnServerNetwork, problem.TunnelICMPFiltered, problem.RouterDiverts,
		}, p.Code)
}

// Options are the settings of an examination.
type Options struct {
	NoProbes bool    // send no packet
	Checks   []Check // to run after the built-in ones
}

// A Report is the result of an examination.
type Report struct {
	Problems []status.Problem // the worst first
	Unknown  []Gap
	Facts    *Facts
}

// A Gap says what could not be examined, and why.
type Gap struct {
	English, Chinese string     // one line each
	Server           netip.Addr // the real server that it concerns, if any
	Unfinished       bool       // a limit of the doctor is the reason, so a fault may hide there
}

const (
	// mostProbed is how many servers, and how many VIPs, Examine probes.
	mostProbed = 16384
	// rulesTimeout limits the reading of netfilter's rules, so that a huge firewall leaves time for the probes.
	rulesTimeout = 4 * time.Second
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
	note := func(english, chinese string, err error) {
		if err != nil {
			r.Unknown = append(r.Unknown, Gap{
				English: english + ": " + err.Error(),
				Chinese: chinese + "：" + err.Error(),
			})
		}
	}

	soon, cancel := context.WithTimeout(ctx, rulesTimeout)
	defer cancel()

	f.Firewall, err = firewall.Read(soon)
	if err != nil && soon.Err() != nil {
		r.Unknown = append(r.Unknown, Gap{
			English:    "netfilter's rules took too long to read",
			Chinese:    "读取 netfilter 规则超时",
			Unfinished: true,
		})
	} else {
		note("netfilter's rules", "netfilter 规则", err)
	}

	if f.IPVS && f.Firewall != nil && f.Marks == nil {
		f.Marks, _, _ = f.Firewall.Marks(slices.Collect(maps.Keys(f.Host.links))) // without them, marked services are unknown
	}

	f.derive()
	began := time.Now()

	for _, s := range f.servers {
		s.countReplies(f.At)
	}

	seen, err := f.look(source, began, nil)
	note("the connections", "连接表", err)
	f.routers = f.deliveries(nil)

	if !o.NoProbes {
		vips := slices.SortedFunc(maps.Keys(f.vips), netip.Addr.Compare)
		note("probes", "探测", f.probe(ctx, openNetwork, f.servers[:min(len(f.servers), mostProbed)], vips[:min(len(vips), mostProbed)], f.quietVIPs()))
		r.Unknown = append(r.Unknown, beyondLimit(len(f.servers), len(vips))...)

		open, err := f.examineDeployed(probe.Accepts)
		if err != nil {
			r.Unknown = append(r.Unknown, Gap{
				English:    err.Error(),
				Chinese:    err.Error(),
				Unfinished: f.deployed.Closed,
			})
		}

		o.Checks = append(slices.Clone(o.Checks), func(*Facts) []status.Problem { return open })
	}

	f.bypassed = Bypassed(f) // after the probes, because it is slow with a large firewall
	if len(seen) > 0 {
		_ = sleep.For(ctx, secondLook-time.Since(began)) // we return ctx.Err() below
	}

	f.At = time.Now()
	if err == nil {
		_, err = f.look(source, f.At, seen)
		note("the connections", "连接表", err)
	}

	f.readIncidents()
	note("the sampled connections", "抽样的连接", f.readSamples())
	r.Problems = f.judge(o.Checks...)
	r.Unknown = append(r.Unknown, f.unproven()...)

	return r, ctx.Err()
}

// beyondLimit returns a gap if there are more servers or VIPs than Examine probes.
func beyondLimit(servers, vips int) []Gap {
	if max(servers, vips) <= mostProbed {
		return nil
	}

	return []Gap{{
		English: fmt.Sprintf("it probes at most %d real servers and as many VIPs, and the services have %d and %d",
			mostProbed, servers, vips),
		Chinese:    fmt.Sprintf("真实服务器和 VIP 各最多探测 %d 个，而这些服务分别有 %d 个和 %d 个", mostProbed, servers, vips),
		Unfinished: true,
	}}
}

func readFacts(ctx context.Context, source Source, readHost func() (Host, error)) (*Facts, error) {
	director, err := source.Read(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the services: %w", err)
	}

	f := &Facts{
		Director: *director,
		At:       time.Now(),
		owners:   map[netip.Addr][]probe.MAC{},
		macs:     map[netip.Addr]probe.MAC{},
	}

	f.deployed = readDeployment(deployRecord)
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
		f.Host.readLoop(f.bgp())
		f.findExposed(f.Host.answersARP)
	}
}

func openNetwork(arpOnly bool) (network, error) { return probe.Open(arpOnly) }

func (f *Facts) probe(ctx context.Context, open func(arpOnly bool) (network, error), servers []*server, vips, routed []netip.Addr) error {
	f.probing = true
	if len(servers)+len(vips)+len(routed) == 0 {
		return nil
	}

	n, err := open(len(servers)+len(routed) == 0 && !slices.ContainsFunc(vips, netip.Addr.Is6))
	if err != nil {
		f.probing = false
		return err
	}
	defer n.Close()

	f.probeVIPs(ctx, n, vips)
	f.probeServers(ctx, n, servers)
	f.probeRouters(ctx, n, routed)

	return nil
}

// readIncidents updates f.incidents. The counters show them too, so it ignores errors.
func (f *Facts) readIncidents() {
	if f.Incidents != nil {
		f.incidents, _ = f.Incidents()
	}
}

// uses reports whether any server has this forwarding method.
func (f *Facts) uses(method lvs.Forwarding) bool {
	return slices.ContainsFunc(f.servers, func(s *server) bool { return s.forwarding == method })
}

// judge runs the checks, and returns each problem once.
func (f *Facts) judge(more ...Check) (problems []status.Problem) {
	seen := map[string]bool{}
	add := func(found []status.Problem) {
		for _, p := range found {
			if !seen[p.What] {
				seen[p.What] = true
				problems = append(problems, p)
			}
		}
	}

	for _, check := range slices.Concat(checks, more) {
		add(check(f))
	}

	for _, check := range symptomChecks {
		add(slices.DeleteFunc(check(f), explainedBy(problems)))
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

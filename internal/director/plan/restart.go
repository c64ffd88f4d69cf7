package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// A Harm is how much the start of a director would cost. A greater value is worse.
type Harm int

// The values of Harm.
const (
	Harmless Harm = iota
	Flawed        // something fails, but no VIP or service is lost that works now
	Loses         // this director would lose a VIP or a service, or could no longer take a VIP over
)

// A Restart says what would happen if a director started now, in place of the one that may be running.
type Restart struct {
	Findings []syntax.Finding // they never change the exit status of a plain check
	Harm     Harm

	now  *status.Snapshot // empty unless a director runs
	runs bool
}

// Foretell compares the forecast for c with the running director's snapshot, which is nil if none runs.
func Foretell(c *config.Config, f *status.Forecast, now *status.Snapshot) *Restart {
	r := &Restart{now: cmp.Or(now, &status.Snapshot{}), runs: now != nil}
	untried := map[string]bool{}
	for i := range f.Routers {
		r.router(&c.VRRP.Instances[i], &f.Routers[i])

		for _, n := range f.Routers[i].Untried {
			if !untried[n.Keyword+n.Text] {
				r.Add(Harmless, n.At, n.Keyword, "%s", n.Text)
			}
			untried[n.Keyword+n.Text] = true
		}
	}

	pools := map[string]*status.VirtualStatus{}
	for i := range r.now.VirtualServers {
		pools[r.now.VirtualServers[i].Name] = &r.now.VirtualServers[i]
	}

	for i := range f.Pools {
		r.pool(&c.VirtualServers[i], &f.Pools[i], pools[c.VirtualServers[i].Name])
	}

	return r
}

// Add adds a finding: a note if it is harmless, and otherwise a warning.
func (r *Restart) Add(h Harm, at syntax.Position, keyword, format string, args ...any) {
	severity := syntax.Warning
	if h == Harmless {
		severity = syntax.Note
	}

	r.Harm = max(r.Harm, h)

	reason := charset.Readable(fmt.Sprintf(format, args...))
	r.Findings = append(r.Findings, syntax.Finding{
		At:       at,
		Severity: severity,
		Keyword:  keyword,
		Reason:   reason,
		Advice:   true,
	})
}

// predecessor returns the running virtual router that has an instance's name, or else one of its
// VIPs. It is zero if none has.
func (r *Restart) predecessor(in *vrrpconf.Instance) (found status.RouterStatus) {
	for _, s := range r.now.VRRP {
		if s.Name == in.Name {
			return s
		}

		hasVIP := func(v vrrpconf.VIP) bool { return slices.Contains(s.Addresses, v.Prefix.Addr()) }
		if slices.ContainsFunc(in.VIPs, hasVIP) {
			found = s
		}
	}

	return found
}

func (r *Restart) router(in *vrrpconf.Instance, f *status.RouterForecast) {
	now := r.predecessor(in)
	harm := Loses
	result := ""
	switch now.State {
	case "":
		if r.runs {
			harm = Flawed // the instance is new, so it loses nothing
		}
	case status.StateFault:
		harm = Flawed
		result = ", as it is now"
	case status.StateMaster:
		result = " and lose its VIPs"
	case status.StateBackup:
		result = " and could not take over"
	}

	for _, fault := range f.Faults {
		r.Add(harm, fault.At, fault.Keyword, "%s would be in FAULT%s: %s", in.Name, result, fault.Text)
	}

	if len(f.Faults) > 0 || len(f.Untried) > 0 {
		return
	}

	peer := now.LastAdvert
	fallsBelowPeer := peer != nil && f.Priority < int(peer.Priority) && int(peer.Priority) <= now.Priority

	switch {
	case now.State == status.StateMaster && fallsBelowPeer:
		r.Add(Loses, in.At, "vrrp_instance", "%s would have priority %d, not %d as now, and lose its VIPs to %s, which has %d",
			in.Name, f.Priority, now.Priority, peer.From, peer.Priority)
	case now.State == status.StateFault:
		r.Add(Harmless, in.At, "vrrp_instance", "%s would leave FAULT, with priority %d", in.Name, f.Priority)
	case now.State != "" && f.Priority != now.Priority:
		r.Add(Flawed, in.At, "vrrp_instance", "%s would have priority %d, not %d as now, so its VIPs may move",
			in.Name, f.Priority, now.Priority)
	case f.Priority != in.Priority:
		r.Add(Harmless, in.At, "vrrp_instance", "%s would have priority %d, with the weights of its trackers",
			in.Name, f.Priority)
	}
}

// pool judges a virtual server. now is nil unless the running director has it.
func (r *Restart) pool(v *config.VirtualServer, f *status.PoolForecast, now *status.VirtualStatus) {
	serves := map[string]bool{}
	for i := 0; now != nil && i < len(now.Servers); i++ {
		s := &now.Servers[i] // one that fails its checks is held by the guard, and the next director will do the same
		serves[s.Name] = s.Weight > 0 &&
			!slices.ContainsFunc(s.Checks, func(c status.CheckStatus) bool { return c.HasRun && !c.Up })
	}

	leaves, stays := false, false
	for i, s := range f.Servers {
		switch rs := &v.RealServers[i]; {
		case s.Out == "":
			stays = stays || serves[rs.Name] // an operator may have disabled the others
		case serves[rs.Name]:
			leaves = true
			r.Add(Flawed, rs.At, "real_server", "%s would leave %s: %s", rs.Name, v.Name, s.Out)
		default:
			r.Add(Flawed, rs.At, "real_server", "%s would stay out of %s: %s", rs.Name, v.Name, s.Out)
		}
	}

	if leaves && now.Quorum && (!f.Quorum || !stays) && len(v.Discover) == 0 {
		r.Add(Loses, v.At, "virtual_server", "%s would lose its quorum", v.Name)
	}
}

// Found holds the servers that a discover block has in the running director against its limits in the file.
func (r *Restart) Found(block string, at syntax.Position, refuses func(netip.AddrPort) string) {
	i := slices.IndexFunc(r.now.Discoveries, func(d status.Discovery) bool { return d.Name == block })
	if i < 0 {
		return
	}

	leaves, stays := false, false
	for _, s := range r.now.Discoveries[i].Servers {
		switch why := refuses(s.Endpoint()); {
		case s.Refused != "" || !s.Leaving.IsZero():
		case why == "":
			stays = true
		default:
			leaves = true
			r.Add(Flawed, at, "discover", "%s would leave %s: %s", s.Where(), block, why)
		}
	}

	if leaves && !stays {
		r.Add(Loses, at, "discover", "%s would lose all its servers: if you mean that, reload first", block)
	}
}

// Untried adds a note if some servers have a check without a result.
func (r *Restart) Untried(c *config.Config, f *status.Forecast) {
	var first syntax.Position
	n := 0
	for i := range f.Pools {
		for j, s := range f.Pools[i].Servers {
			if s.Untried {
				first = cmp.Or(first, c.VirtualServers[i].RealServers[j].At)
				n++
			}
		}
	}

	if n > 0 {
		r.Add(Harmless, first, "real_server", "a check of this server, and of %d more, has no result here: it counts as passed", n-1)
	}
}

// Dropped adds the VIPs and services that the running director has, and c lacks. The file was edited after the last
// reload, or this version reads it differently.
func (r *Restart) Dropped(c *config.Config) {
	at := syntax.Position{File: c.File, Line: 1}
	owners := c.VRRP.Owners()
	services := map[string]bool{}

	for i := range r.now.VRRP {
		now := &r.now.VRRP[i]
		j := slices.IndexFunc(now.Addresses, func(a netip.Addr) bool { return owners[a] == "" })
		if j >= 0 && now.State != status.StateFault {
			r.Add(Loses, at, "", "the running director has the VIP %s, and this file lacks it: if you mean that, reload first",
				now.Addresses[j])
		}
	}

	for i := range c.VirtualServers {
		for _, key := range c.VirtualServers[i].Services {
			services[key.Text()] = true
		}
	}

	for i := range r.now.VirtualServers {
		now := &r.now.VirtualServers[i]
		j := slices.IndexFunc(now.Service, func(s string) bool { return !services[s] })
		if j >= 0 && now.Quorum {
			r.Add(Loses, at, "", "the running director has the service %s, and this file lacks it: if you mean that, reload first",
				now.Service[j])
		}
	}
}

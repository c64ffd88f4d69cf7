package examine

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// OthersTimeout bounds what other machines do for an examination. It is less than Timeout, so that a busy director
// still returns what it has.
const OthersTimeout = 7 * time.Second

// A Side is what an agent has found on its real server, at one of its addresses.
type Side struct {
	Machine  string
	Address  netip.Addr
	Findings []status.Fault
	Error    string // why it was not examined
}

// proofs maps each finding of a real server to the cause that it proves.
var proofs = map[status.Code]problem.Cause{
	problem.VIPMissing:     problem.CauseNoVIP,
	problem.VIPPrefix:      "vip_netmask",
	problem.VIPNoListener:  problem.CauseNoListener,
	problem.VIPFiltered:    problem.CauseServerFirewall,
	problem.TunnelMissing:  "no_tunnel",
	problem.TunnelDetached: "no_tunnel",
	problem.TunnelRPFilter: problem.CauseServerRoute,
	problem.NoRouteBack:    problem.CauseServerRoute,
}

// AddSides replaces each finding whose cause is unproven with the agents' findings that prove one
// of its causes. It drops all else that agents report, so an agent can't raise a finding by itself,
// or speak for another machine.
func (r *Report) AddSides(sides []Side) {
	var proven []status.Problem
	r.Findings = slices.DeleteFunc(r.Findings, func(open status.Problem) bool {
		explained := false
		for _, s := range sides {
			address := open.Values["address"]
			if len(open.Causes) == 0 || address != "" && address != s.Address.String() {
				continue
			}
			if s.Error != "" && address != "" {
				r.Skip("the side of "+s.Machine+": "+s.Error, s.Machine+" 一侧的情况："+s.Error)
			}

			for _, f := range s.Findings {
				if slices.Contains(open.Causes, string(proofs[f.Code])) &&
					(sameVIP(open.Values, f.Values) || s.isOwn(f.Values["service"])) {
					values := status.Values{}
					maps.Copy(values, f.Values)
					values["machine"] = s.Machine
					values["machine"+problem.InChinese] = s.Machine
					values["address"] = s.Address.String()
					proven = append(proven, problem.Describe(f.Code, open.Since, values))
					explained = address != ""
				}
			}
		}

		return explained
	})

	r.Findings = append(r.Findings, proven...)
}

// isOwn reports whether a service is on the server's own address, as with NAT.
func (s *Side) isOwn(service string) bool {
	at, _ := netip.ParseAddrPort(service)
	return at.Addr() == s.Address
}

// sameVIP reports whether two findings may concern the same service: they name no different VIPs or ports.
func sameVIP(a, b status.Values) bool {
	for _, name := range []string{"vip", "service"} {
		if a[name] != "" && b[name] != "" && a[name] != b[name] {
			return false
		}
	}
	return true
}

// VisitByHand returns the compiled request for a URL that an operator has typed. It has client_check's defaults.
func VisitByHand(url string) (*checker.Visit, error) {
	v := checker.NewVisit(url)
	return &v, v.Compile()
}

// AddRequests adds the results of a client's requests. If one was demanded, and has neither passed nor failed, the
// examination is incomplete.
func (r *Report) AddRequests(checks []status.ClientCheck, demanded bool, name func(netip.Addr) string) {
	for i := range checks {
		c := &checks[i]
		r.Requests = append(r.Requests, *c)

		for _, p := range problem.OfRequests(c, name) {
			if p.Code != problem.RequestNotSent {
				p.Values["director"] = r.Machine
				r.Findings = append(r.Findings, problem.Describe(p.Code, p.Since, p.Values))
			}
		}

		english := "the request for " + c.URL + " through " + c.Name()
		chinese := "经 " + c.Name() + " 访问 " + c.URL + " 的请求"
		switch {
		case len(c.Failures) > 0:
			continue
		case c.Unsent != "":
			english = english + " was not sent, because " + c.Unsent
			chinese = chinese + "未能发出：" + c.Unsent
		case c.Passed.IsZero() || c.Rounds == 0:
			english = fmt.Sprintf("%s has not ended within the doctor's %g s", english, OthersTimeout.Seconds())
			chinese = fmt.Sprintf("%s没有在 doctor 的时限（%g 秒）内结束", chinese, OthersTimeout.Seconds())
		case len(c.Unreached) > 0:
			english = english + " got no response from " + name(c.Unreached[0])
			chinese = chinese + "没有收到 " + name(c.Unreached[0]) + " 的响应"
		default:
			continue
		}

		if demanded {
			r.Add(problem.Incomplete, status.Values{"reason": english, "reason" + problem.InChinese: chinese})
		} else {
			r.Skip(english, chinese)
		}
	}
}

package examine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Timeout is the longest time that Director takes. A part that has not finished by then becomes a finding.
const Timeout = 8500 * time.Millisecond

// Options say what the caller knows of the director.
type Options struct {
	File, ID string           // keepalived.conf and its --config-id; by default what the running daemon uses
	Snapshot *status.Snapshot // of the running Drover director, or nil
	Config   *config.Config   // the configuration that this director has loaded, or nil
	Moving   bool             // fill Report.Moving for a Drover director on ip_vs too
}

// Director adds the roles and findings of the director in the process's network namespace to the
// report. It adds nothing if there is no director, and changes nothing. It returns an error only if
// Options.File can't be read, or the host's interfaces can't be listed.
func Director(ctx context.Context, r *Report, o Options) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()

	h, err := readHost()
	if err != nil {
		return err
	}

	s := findSource(ctx, r, &o)
	if err := s.readFile(r, &o); err != nil {
		return err
	}

	s.leaveOutKubernetes(r, h)
	if len(r.Roles) == 0 {
		return nil
	}

	examineAdverts := func() {}
	switch {
	case o.Snapshot != nil:
		s.useSnapshot(r, o.Snapshot)
	case r.Has(Keepalived) && s.Config != nil:
		examineAdverts = watchRouters(ctx, r, &s.Config.VRRP)
		s.Pools = poolsOf(r, s.Config, s.Services, runChecks(ctx, s.Config))
		examinePools(r, s.Pools)
	}

	s.count(r)
	r.Directs = s.directs(h)

	facts := s.examineClients(ctx, r)
	r.Clients = facts.Clients()
	if o.Snapshot != nil && o.Snapshot.Verdict.Clients == status.ClientsSeen {
		r.Clients = status.ClientsSeen
	}

	examineAdverts()
	if o.Snapshot == nil {
		examineTable(r, s.Services, s.Pools)
	}
	if r.Has(DataPath) {
		examineHooks(r)
	}

	examineURLs(r, s.Config, s.Pools)
	if s.Config != nil {
		examineFile(r, h, &s.Director, facts)
	}
	if s.Config != nil && o.Snapshot != nil {
		suggestChecks(r, s.Config)
	}

	mayMove := o.Snapshot == nil || o.Moving
	hasRoleToMove := r.Has(IPVS) || r.Has(Keepalived)
	if s.IPVS && mayMove && hasRoleToMove {
		examineMove(r, h, &s.Director, facts)
	}

	r.Finish()
	return nil
}

// useSnapshot takes over what a running Drover director knows: its verdict, routers and checks.
func (s *source) useSnapshot(r *Report, snapshot *status.Snapshot) {
	s.Routers = snapshot.VRRP
	s.Pools = slices.Clone(snapshot.VirtualServers)
	s.Acquitted = snapshot.Acquitted

	for i := range s.Pools {
		v := &s.Pools[i]
		for _, text := range v.Service[min(len(v.Services), len(v.Service)):] { // JSON has only the texts
			if key, err := lvs.ParseServiceKey(text); err == nil {
				v.Services = append(v.Services, key)
			}
		}
	}

	s.SetMachines(snapshot)

	for _, p := range snapshot.Verdict.Problems {
		if p.Cause != "" { // an effect of another problem
			continue
		}

		// Each "drover deploy apply" ends by asking the doctor, so the very run that repairs a job would fail.
		if problem.OfScheduledWork(p.Code) {
			continue
		}

		if p.Code == problem.TwoMasters && p.Values["setting"] != "" && p.Director == "" {
			since := p.Since
			p = r.describe(problem.SettingDiffers, p.Values)
			p.Since = since
		}

		r.Findings = append(r.Findings, p)
	}

	if n := snapshot.Verdict.More; n > 0 {
		r.Skip(fmt.Sprintf("%d more problems that did not fit into the director's verdict", n), fmt.Sprintf("调度器的结论中还有 %d 个问题未列出", n))
	}
}

func (s *source) count(r *Report) {
	servers := map[string]bool{}
	for _, service := range s.Services {
		for _, d := range service.Destinations {
			servers[d.Addr.Addr().String()] = true
		}
	}

	for i := range s.Pools {
		for k := range s.Pools[i].Servers {
			servers[s.Pools[i].Servers[k].Address.Addr().String()] = true
		}
	}

	r.Services = len(s.Services)
	r.Servers = len(servers)

	if s.Config != nil {
		r.Instances = len(s.Config.VRRP.Instances)
	}
}

// incomplete adds the finding that a part of the examination has failed.
func (r *Report) incomplete(err error) {
	values := status.Values{"reason": err.Error()}
	if errors.Is(err, context.DeadlineExceeded) {
		values["reason"] = "it ran out of time, so this machine may be overloaded"
		values["reason"+problem.InChinese] = "诊断超时，本机可能负载过高"
	}
	r.Add(problem.Incomplete, values)
}

// addGaps lists what was not examined, with at most ten of the servers. A gap that is due to a limit of the doctor
// becomes a finding, so that the exit status is not 0.
func (r *Report) addGaps(gaps []doctor.Gap) {
	const mostServers = 10
	servers := 0
	for _, g := range gaps {
		if g.Server.IsValid() {
			servers++
		}

		if g.Unfinished {
			r.Add(problem.Incomplete, status.Values{"reason": g.English, "reason" + problem.InChinese: g.Chinese})
		} else if !g.Server.IsValid() || servers <= mostServers {
			r.Skip(g.English, g.Chinese)
		}
	}

	if more := servers - mostServers; more > 0 {
		r.Skip(fmt.Sprintf("and %d more real servers", more), fmt.Sprintf("还有 %d 台真实服务器", more))
	}
}

// examineClients runs the checks of package doctor. It returns their facts, which are empty if they could not run.
func (s *source) examineClients(ctx context.Context, r *Report) *doctor.Facts {
	found, err := doctor.Examine(ctx, s, doctor.Options{NoProbes: len(s.Services) == 0})
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		r.incomplete(err)
	}
	if found == nil {
		return &doctor.Facts{}
	}

	if s.IPVS {
		found.Problems = underIPVS(r, found)
		examineFTP(r, found.Facts, ipvs.FTPPorts)
	}

	r.Findings = append(r.Findings, found.Problems...)
	r.addGaps(found.Unknown)
	examineRetries(r, s.Pools, found.Unknown)

	return found.Facts
}

package machines

import (
	"context"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/machines/clientcheck"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// lookEvery is how often a director that sends no requests looks whether it should.
const lookEvery = 2 * time.Second

// A clientCheck is client_check for one service.
type clientCheck struct {
	*clientcheck.Check
	checkPlan
}

// A checkPlan has the settings of a clientCheck. A reload that changes them drops its results.
type checkPlan struct {
	settings   config.ClientCheck
	service    lvs.ServiceKey
	restricted bool
	allow      []netip.Prefix
	shared     bool
}

func (c *checkPlan) target() netip.AddrPort { return c.settings.Target(c.service) }

func (c *checkPlan) overUDP() bool { return c.service.Protocol == lvs.UDP }

func (c *checkPlan) newCheck() *clientcheck.Check {
	return clientcheck.New(request.Request{Visit: c.settings.Visit, To: c.target(), UDP: c.overUDP()}, c.settings.Delay)
}

func planOf(v *config.VirtualServer, settings *config.ClientCheck, service lvs.ServiceKey) checkPlan {
	return checkPlan{*settings, service, v.Restricted, v.Allow, v.Announced}
}

// clientChecksOf returns the checks of a configuration, and reuses the checks in old whose settings are the same.
func clientChecksOf(c *config.Config, old []*clientCheck) (list []*clientCheck) {
	for i := 0; c != nil && i < len(c.VirtualServers); i++ {
		v := &c.VirtualServers[i]
		if v.ClientCheck == nil {
			continue
		}

		for _, service := range v.ClientCheck.Services {
			list = append(list, clientCheckOf(planOf(v, v.ClientCheck, service), old))
		}
	}

	return list
}

func clientCheckOf(plan checkPlan, old []*clientCheck) *clientCheck {
	at := slices.IndexFunc(old, func(o *clientCheck) bool { return o.service == plan.service })
	if at >= 0 && reflect.DeepEqual(old[at].checkPlan, plan) {
		return old[at]
	}

	check := &clientCheck{plan.newCheck(), plan}
	if at >= 0 {
		check.Learn(new(old[at].Status()))
	}

	return check
}

// runClientCheck runs rounds while this director forwards the service, until ctx ends.
func (p *Part) runClientCheck(ctx context.Context, c *clientCheck, all *sites) {
	for pause := time.Until(sleep.Next(time.Now(), lookEvery)); sleep.For(ctx, pause) == nil; {
		began := time.Now()
		site, err := all.of(ctx, &c.checkPlan)
		if err != nil {
			c.Suspend()
			p.learnFromOthers(c)
		} else {
			c.Round(ctx, site)
		}

		next := sleep.Next(began, c.settings.Delay)
		if err != nil || len(site.Senders) == 0 || len(site.Servers) == 0 {
			next = sleep.Next(began, min(lookEvery, c.settings.Delay))
		}

		pause = max(time.Until(next), time.Until(sleep.Next(time.Now(), time.Second)))
	}
}

// learnFromOthers passes the results of the other directors to a check that stands by.
func (p *Part) learnFromOthers(c *clientCheck) {
	for _, d := range p.otherDirectors() {
		for i := 0; d.snapshot != nil && i < len(d.snapshot.ClientChecks); i++ {
			if other := &d.snapshot.ClientChecks[i]; other.Service == c.target() && other.UDP == c.overUDP() {
				c.Learn(other)
			}
		}
	}
}

// clientCheckStatus returns the results of the checks that have any.
func (p *Part) clientCheckStatus() (list []status.ClientCheck) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, c := range p.checks {
		if s := c.Status(); s.Rounds > 0 || len(s.Failures) > 0 {
			list = append(list, s)
		}
	}

	return list
}

// admitRequest lets another director ask for requests to this director's own services only.
func (p *Part) admitRequest(q *request.Request) error {
	protocol := lvs.TCP
	if q.UDP {
		protocol = lvs.UDP
	}

	allPorts := netip.AddrPortFrom(q.To.Addr(), 0)
	getsIt := func(key lvs.ServiceKey) bool {
		return key.Protocol == protocol && (key.Addr == q.To || key.Addr == allPorts)
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	for i := range p.config.VirtualServers {
		if slices.ContainsFunc(p.config.VirtualServers[i].Services, getsIt) {
			return nil
		}
	}

	return fmt.Errorf("its keepalived.conf has no virtual server %s", q.To)
}

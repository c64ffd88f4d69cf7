package recipe

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// A Change is a site, with what has to happen to its running machines before Build's plan.
type Change struct {
	Site     site.Site
	Facts    survey.Machines
	Leaving  []Leaving
	Upgrades []plan.Task // each installs a newer Drover on a machine that serves
}

// A Leaving is a machine whose line is gone, or the former self of one that was reinstalled.
type Leaving struct {
	site.Machine
	Answers bool // deploy has logged in to it; otherwise it counts as dead
}

// LeavingName returns the name of a leaving machine in a plan. Its successor may have its own name.
func LeavingName(m site.Machine) string { return m.Name + " (leaving)" }

// Plan returns the whole plan: machines leave, the others get the newer Drover, and then new ones join.
func (c Change) Plan() (plan.Plan, error) {
	build, err := Build(c.Site, c.Facts)
	if err != nil {
		return nil, err
	}

	// The site between the two: only the machines that serve already.
	between := c.Site
	between.Machines = slices.DeleteFunc(slices.Clone(c.Site.Machines), func(m site.Machine) bool {
		return !c.Facts[m.Name].Drover.Member || c.Facts[m.Name].Applied == nil
	})

	// A site is closed only after the upgrade and the packages.
	between.Closed = between.Closed &&
		slices.ContainsFunc(between.Machines, func(m site.Machine) bool { return c.Facts[m.Name].Applied.Closed })
	r := newRecipe(between, c.Facts)

	// The directors get what is new only when the machines are ready for it.
	r.HTTPS = r.former.HTTPS
	r.Domain = r.former.Domain
	r.Webhooks = r.former.Webhooks

	if r.VIP6 != r.former.VIP6 {
		r.VIP6 = netip.Addr{}
	}

	if err := r.checkLeaving(c); err != nil {
		return nil, err
	}

	phases := r.repair()
	for _, l := range c.Leaving {
		if l.Answers {
			phases = append(phases, r.retire(l.Machine)...)
		} else {
			phases = append(phases, r.removeDead(l.Machine)...)
		}
	}

	return compact(phases, r.upgrade(c.Upgrades), build, r.revokeKeys(c)), nil
}

// checkLeaving returns an error unless the machines that stay can carry the site.
func (r *recipe) checkLeaving(c Change) error {
	for _, l := range c.Leaving {
		if len(r.Machines) == 0 {
			return fmt.Errorf("the first run had %s, and has not ended: put its line back, or begin anew on reinstalled machines", l.Name)
		}
		if l.Answers != c.Leaving[0].Answers {
			return errors.New("dead and running machines can't leave together: apply without the lines of the dead ones first")
		}

		for _, role := range []site.Role{site.Director, site.Web, site.Database} {
			roleRemains := len(r.With(role)) > 0 || role == site.Web && len(r.Servers) > 0
			switch {
			case !l.Has(role) || roleRemains:
			case l.Answers:
				return fmt.Errorf("%s is the last machine with the role %s: add its successor and apply, before you delete its line", l.Name, role)
			default:
				return fmt.Errorf("%s was the last machine with the role %s: see docs/guide/bad-day.md#all-machines-are-lost", l.Name, role)
			}
		}
	}

	return nil
}

// revokeKeys shuts the leaving machines out of file sync. A successor with the same name replaces the key by itself.
func (r *recipe) revokeKeys(c Change) plan.Plan {
	phase := plan.Phase{Title: "Revoke the keys for file sync"}
	for _, l := range c.Leaving {
		if slices.ContainsFunc(c.Site.Machines, func(m site.Machine) bool { return m.Name == l.Name }) {
			continue
		}

		pattern := " drover-files:" + l.Name + "$"
		phase.Tasks = append(phase.Tasks, each(r.FileServers, plan.Task{
			Title:  "forget the key of " + l.Name,
			Done:   "! grep -q " + quote(pattern) + " /root/.ssh/authorized_keys",
			Script: "sed -i --follow-symlinks " + quote("/"+pattern+"/d") + " /root/.ssh/authorized_keys\n",
		})...)
	}

	return plan.Plan{phase}
}

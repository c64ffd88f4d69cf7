package deploy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/proof"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// open logs in to a site that is as its file says, and locks it.
func open(ctx context.Context, d *host.Dialer, s site.Site, o Options) (*Run, error) {
	r := &Run{Site: s}
	if err := r.survey(ctx, d, o); err != nil {
		return r, err
	}

	unfinished := unfinishedSwitch(r.Site, r.contacts)
	for _, c := range r.contacts {
		switch {
		case c.facts.Pending != nil:
			return r, errors.New("the last apply has not ended: run drover deploy apply first")
		case unfinished != nil && !o.switches:
			return r, errors.New("the last " + switchAdvice(unfinished))
		case unfinished == nil && c.facts.Releasing && !o.releases && !isBehind(c, r.contacts): // of Drover 0.4.0
			return r, errors.New("the last release has not ended: repeat it, or go back with drover deploy apply")
		case c.facts.Applied == nil || !sameSite(*c.facts.Applied, r.Site):
			return r, r.notApplied(c.Name)
		}
	}

	return r, nil
}

// notApplied returns the error for a file that differs from a machine's record.
func (r *Run) notApplied(machine string) error {
	c := compare(r.Site, r.contacts)
	r.Changes = c.changes

	if c.older {
		r.Findings = append(r.Findings, stop("", "older", "%s", c.olderAdvice()))
		return ErrStopped
	}

	return fmt.Errorf("the site's file has changes that %s lacks:\nrun drover deploy apply first, or take them back with: drover deploy fetch", machine)
}

// sameSite ignores how each administrator logs in.
func sameSite(a, b site.Site) bool {
	record := func(s site.Site) string {
		s.Serial = 0
		s.Machines = slices.Clone(s.Machines)
		for i := range s.Machines {
			s.Machines[i].SSH = ""
		}
		return s.Record()
	}

	return record(a) == record(b)
}

// choose returns the machines that go by these names or addresses, or all for no name.
func choose(s site.Site, names []string) (chosen []site.Machine, err error) {
	for _, name := range names {
		if !slices.ContainsFunc(s.Machines, func(m site.Machine) bool { return goesBy(m, name) }) {
			return nil, fmt.Errorf("the site has no machine %q: see drover deploy status", name)
		}
	}

	return slices.DeleteFunc(slices.Clone(s.Machines), func(m site.Machine) bool {
		return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return goesBy(m, name) })
	}), nil
}

// PrepareReboot plans to update and reboot the named machines, or all.
func PrepareReboot(ctx context.Context, d *host.Dialer, s site.Site, names []string, o Options) (*Run, error) {
	r, err := open(ctx, d, s, o)
	if err != nil {
		return r, err
	}

	machines, err := choose(r.Site, names)
	if err != nil {
		return r, err
	}

	id, _ := os.ReadFile("/etc/machine-id")
	hostname, _ := os.Hostname()
	for _, m := range machines {
		if f := r.Facts[m.Name]; f.ID+"\n" == string(id) && strings.HasPrefix(hostname+".", f.Hostname+".") {
			return r, fmt.Errorf("this command runs on %s, so it can't reboot that machine:\nname the others, or run it elsewhere", m.Name)
		}

		if m.Has(site.Director) && len(s.With(site.Director)) == 1 {
			r.Findings = append(r.Findings, survey.Finding{
				Machine: m.Name,
				Check:   "reboot",
				Text:    "it is the only director, so the site is down while it reboots.",
			})
		}
	}

	r.work = recipe.Reboot(r.Site, r.Facts, machines, func(ctx context.Context, m plan.Remote) error {
		i := slices.IndexFunc(r.contacts, func(c *contact) bool { return c.Name == m.Name })
		return r.lockOne(ctx, r.contacts[i], o.Waiting)
	})

	r.last = proof.Pages(r.Site, r.Facts)
	r.Summary = "The machines are updated and rebooted"

	return r, r.inspect(ctx, o)
}

// PrepareRotate plans to replace the site's passwords and keys.
func PrepareRotate(ctx context.Context, d *host.Dialer, s site.Site, what recipe.Rotation, o Options) (*Run, error) {
	if what.Salts && s.App != site.WordPress {
		return &Run{Site: s}, errors.New("only the app wordpress has salts that deploy can replace")
	}

	r, err := open(ctx, d, s, o)
	if err != nil {
		return r, err
	}

	r.work = recipe.Rotate(r.Site, r.Facts, what)
	r.last = append(proof.Pages(r.Site, r.Facts), proof.Health(r.Site, r.Facts)...)
	r.Summary = "The passwords and keys are new"

	r.Closing = []string{
		"Unchanged the files that the site's file names, HTTPS keys, console accounts,",
		"          the database's root, and the apps' own users",
	}

	if s.App == site.WordPress && !what.Salts {
		r.Closing = append(r.Closing, "Unchanged WordPress's salts, with which a login can be forged: see --salts")
	}
	if what.KeepAppPasswords || s.App == site.Existing {
		r.Closing = append(r.Closing, "Unchanged the apps' passwords for the database")
	}

	return r, r.inspect(ctx, o)
}

// PrepareTestAlerts plans a test message from each director.
func PrepareTestAlerts(ctx context.Context, d *host.Dialer, s site.Site, o Options) (*Run, error) {
	if len(s.AlertMail)+len(s.Webhooks) == 0 {
		return &Run{Site: s}, errors.New("the site has no alerts: add a line alert_mail or alert_webhook, and apply")
	}

	r, err := open(ctx, d, s, o)
	if err != nil {
		return r, err
	}

	r.last = recipe.TestAlerts(r.Site)
	r.Summary = "Each director has sent a test alert"
	return r, r.inspect(ctx, o)
}

// PrepareRemove plans to take the site off its machines. It leaves out the machines that don't answer, and Apply then
// fails at its end.
func PrepareRemove(ctx context.Context, d *host.Dialer, s site.Site, o Options) (*Run, error) {
	r := &Run{Site: s}
	v, err := Visit(ctx, d, s)
	if err != nil {
		return r, err
	}

	r.Site = v.Site
	r.Facts = factsOf(v.contacts)
	r.before = latest(v.contacts)
	placeBackups(&r.Site, r.before)

	var machines []site.Machine
	var missed []string
	for i, c := range v.contacts {
		switch own := recordOf(c.facts); {
		case c.err != nil:
			missed = append(missed, c.Name)
		case own == nil:
		case own.VIP != s.VIP:
			return r, fmt.Errorf("%s belongs to the site with the VIP %s: nothing was changed", c.Name, own.VIP)
		default:
			m := r.Site.Machines[i]
			if was, ok := own.At(m.Address); ok {
				m.Roles = was.Roles
			}
			r.contacts = append(r.contacts, c)
			machines = append(machines, m)
		}
	}

	for _, m := range r.before.Machines {
		if _, listed := s.At(m.Address); !listed {
			return r, fmt.Errorf("the site also runs on %s: put its line back, or apply first", m.Address)
		}
	}

	if len(missed) > 0 {
		r.missed = fmt.Errorf("can't log in to %s, which may still serve the site", strings.Join(missed, ", "))
		r.Findings = append(r.Findings, survey.Finding{Check: "remove", Text: "Deploy " + r.missed.Error() + "."})
	}

	if !o.ReadOnly {
		if err := r.lock(ctx, o.Waiting); err != nil {
			return r, err
		}
	}

	// In last, because a removal has nothing to go back to.
	r.last, r.Closing = recipe.Remove(r.Site, r.Facts, machines)
	r.Summary = "The site is removed"
	r.Closing = append([]string{"This stays:"}, r.Closing...)
	if len(machines) == 0 {
		r.Summary = "No machine has this site"
		r.Closing = nil
	}

	return r, r.inspect(ctx, o)
}

package deploy

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

func stop(machine, check, format string, args ...any) survey.Finding {
	return survey.Finding{Machine: machine, Check: check, Text: fmt.Sprintf(format, args...), Stops: true}
}

// recordOf returns the newest record on a machine, or nil.
func recordOf(f survey.Facts) *site.Site {
	if f.Pending != nil {
		return f.Pending
	}
	return f.Applied
}

// checkHistory returns the differences from the site before that deploy can't make.
func checkHistory(s, before site.Site, facts survey.Machines) (found []survey.Finding) {
	running := false
	for _, m := range s.Machines {
		f := facts[m.Name]
		running = running || f.Drover.Member

		was, listed := before.At(m.Address)
		switch own := recordOf(f); {
		case !f.Drover.Member:
		case own == nil:
			found = append(found, stop(m.Name, "history", "it is in a cluster that deploy has not set up. Keep managing that by hand, or: drover cluster leave"))
		case own.VIP != s.VIP:
			found = append(found, stop(m.Name, "history", "it belongs to the site with the VIP %s, and deploy does not change a site's VIP.", own.VIP))
		case !listed && !slices.ContainsFunc(own.Machines, func(o site.Machine) bool { return o.Address == m.Address }):
			found = append(found, stop(m.Name, "history", "it is a member with another address. If it has moved, put the new address into its old line, with its name. If it is a copy, reinstall it."))
		case !listed:
			found = append(found, stop(m.Name, "history", "it was removed from the site while it was off, and its data is old. Reinstall it."))
		case was.Name != m.Name || !sameRoles(was, m):
			found = append(found, stop(m.Name, "history", "it runs as %s with the roles %s. To change these, delete its line and apply; "+
				"then reinstall it, and add the new line.", was.Name, was.RolesText()))
		}
	}

	if !running || len(found) > 0 {
		return found
	}

	for _, v := range []struct {
		keyword  string
		was, now any
	}{
		{"writer_vip", before.WriterVIP, s.WriterVIP},
		{"reader_vip", before.ReaderVIP, s.ReaderVIP},
		{"router_id", before.RouterID, s.RouterID},
		{"app", before.App, s.App},
		{"web_server", before.WebServer, s.WebServer},
	} {
		if v.was != v.now {
			found = append(found, stop("", "history", "The site runs with %s %v, and deploy does not change that to %v.",
				v.keyword, v.was, v.now))
		}
	}

	return found
}

// sameRoles compares the roles that a machine has in the cluster.
func sameRoles(a, b site.Machine) bool {
	return !slices.ContainsFunc([]site.Role{site.Director, site.Web, site.Database}, func(r site.Role) bool {
		return a.Has(r) != b.Has(r)
	})
}

// placeBackups gives a machine the role Backup if the site has no place for its backups, as after that machine's line
// was deleted. The role stays where it was, if it can.
func placeBackups(s *site.Site, before site.Site) {
	if s.App == site.None || s.Backups != "" || len(s.With(site.Backup)) > 0 {
		return
	}

	store := defaultStore(*s)
	for _, m := range before.With(site.Backup) {
		if _, stays := s.At(m.Address); stays {
			store = m
		}
	}

	i := slices.IndexFunc(s.Machines, func(m site.Machine) bool { return m.Address == store.Address })
	s.Machines[i].Roles = append(slices.Clone(s.Machines[i].Roles), site.Backup)
}

// findLeaving returns the machines whose lines are gone. A machine that does not answer, or that is
// no longer the site's, has no host. So has the former self of a machine that was reinstalled.
func findLeaving(ctx context.Context, d *host.Dialer, s, before site.Site, facts survey.Machines) (leaving []*contact) {
	for _, m := range before.Machines {
		now, stays := s.At(m.Address)
		if !stays || !facts[now.Name].Drover.Member && ranBefore(m, facts) {
			leaving = append(leaving, &contact{Machine: m})
		}
	}

	_ = plan.Each(leaving, func(_ int, c *contact) error {
		if _, stays := s.At(c.Address); stays {
			return nil
		}

		h, err := d.Dial(ctx, c.Destination())
		if err != nil {
			return nil
		}

		if f, err := survey.Take(ctx, h, plan.State); err == nil && f.Holds(c.Address) && recordOf(f) != nil && recordOf(f).VIP == s.VIP {
			c.host = h
			c.facts = f
		}

		return nil
	})

	return leaving
}

// ranBefore reports whether a complete run has had the machine.
func ranBefore(m site.Machine, facts survey.Machines) bool {
	for _, f := range facts {
		if f.Applied != nil {
			if _, ok := f.Applied.At(m.Address); ok {
				return true
			}
		}
	}

	return false
}

// record stores the site on its machines, and notes whether the run has begun ("pending") or ended ("applied").
func (r *Run) record(ctx context.Context, as string) error {
	s := r.Site
	s.Serial = r.before.Serial + 1
	script := "mkdir -p " + plan.State + "\ncd " + plan.State + "\n"

	if as == "pending" { // the next run has to go on with the removals
		s.Machines = slices.Clone(s.Machines)
		for _, c := range r.leaving {
			if _, stays := s.At(c.Address); !stays {
				s.Machines = append(s.Machines, c.Machine)
			}
		}
	} else {
		s.Serial++
	}

	if as == "applied" { // before the record, so that a machine with the new record has its file
		script += r.fileScript(s.Serial)
	}

	script += fmt.Sprintf("printf '%%s\\n' %s >record.new\nsync record.new\nmv record.new %s.json\n",
		shell.Quote(s.Record()), as)
	if as == "applied" {
		script += "rm -rf undo pending.json\n" // with the record, so that no failure undoes what that has
	}

	return r.everywhere(ctx, "store the site's record", script)
}

// recorded reports whether every machine has recorded the site as the result of a complete run.
func (r *Run) recorded() bool {
	s := r.Site
	s.Serial = r.before.Serial
	return !slices.ContainsFunc(r.contacts, func(c *contact) bool {
		return c.facts.Pending != nil || c.facts.Applied == nil || c.facts.Applied.Record() != s.Record()
	})
}

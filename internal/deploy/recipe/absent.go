package recipe

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// isPresent reports whether deploy has logged in to the machine. Only a release or a rollback goes on without one.
func (r *recipe) isPresent(m site.Machine) bool {
	_, surveyed := r.facts[m.Name]
	return surveyed
}

// checkAbsence returns an error if the release needs the absent machine.
func (x *Releaser) checkAbsence() error {
	switch {
	case x.absent.Name == "" || !x.absent.Has(site.Web) && !x.absent.Has(site.Director):
		return nil
	case len(only(x.r.Directors, x.r.isPresent)) == 0:
		return fmt.Errorf("%s is the only director, so the site is down without it: bring it back first", x.absent.Name)
	case x.absent.Has(site.Web) && x.app.releases.Current == 0:
		return fmt.Errorf("the first release needs all servers: bring %s back first", x.absent.Name)
	}

	return nil
}

// fence returns the plan that keeps the absent web server from visitors and jobs, until it serves the release to.
func (x *Releaser) fence(to int) plan.Plan {
	r := x.r
	absent := x.absent
	if !absent.Has(site.Web) {
		return nil
	}

	from := x.app.releases.Current
	token := rand.Text()
	x.app.releases.Current = to
	note := r.note(token)
	x.app.releases.Current = from

	directors := only(r.Directors, r.isPresent)
	confirm := each(directors, plan.Task{
		Title: "find " + absent.Name + " out of the pools",
		Check: true,
		Guard: shell.Quote("grep", "-qF", "include "+fencePrefix(absent), directorFile) + " || { echo " + quote(
			"This director's file has no way to keep "+absent.Name+" out when it returns.\n"+
				"Bring "+absent.Name+" back, and apply with this Drover first.") + "; exit 1; }\n",
		GuardFunc: r.isOutOfPools(absent),
	})

	// All machines get the note, so that deploy finds it as long as one director has the check.
	tasks := each(only(r.Machines, r.isPresent),
		replace("leave a note for "+absent.Name, healthFolder+"/absent/"+absent.Name, note+"\n", ""))
	tasks = append(tasks, each(directors,
		replace("keep "+absent.Name+" out until it has caught up", fencePrefix(absent)+"conf",
			"url {\n    path /caught-up/"+token+"\n}\n", "systemctl try-reload-or-restart drover\n"))...)

	return plan.Plan{
		{Title: "Look for " + absent.Name, Tasks: confirm},
		{Title: "Go on without " + absent.Name, Undoable: true, Tasks: tasks},
		{Title: "Move the files' origin", Tasks: on(r.origin, r.moveOrigins("take over from "+absent.Name, absent, " --force"))},
	}
}

// replace returns a task for a file that no apply checks. The script then runs after the change, and after its undo.
func replace(title, file, content, then string) plan.Task {
	return plan.Task{
		Title:  title,
		Done:   "false",
		Script: vars{"file": file, "content": content}.script("replace.sh") + then,
		Undo:   vars{"file": file}.script("replace-undo.sh") + then,
	}
}

// isOutOfPools returns the code that fails unless a director knows that the absent server is down, and no longer forwards.
func (r *recipe) isOutOfPools(absent site.Machine) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		s, err := plan.Fetch[status.Snapshot](ctx, m, "drover status")
		if err != nil {
			return err
		}

		if isInPools(&s, absent) {
			return fmt.Errorf("%s still gets visitors, so it may only be ssh that fails.\nMake ssh work, or turn %[1]s off", absent.Name)
		}
		if !absent.Has(site.Director) {
			return nil
		}

		for _, d := range only(r.Directors, r.isPresent) {
			if state, err := vrrpState(ctx, m.On(d.Name)); err != nil || state == status.StateMaster {
				return err
			}
		}

		return fmt.Errorf("no other director holds the VIPs, so %s may still have them.\nMake ssh work, or turn %[1]s off", absent.Name)
	}
}

func isInPools(s *status.Snapshot, server site.Machine) bool {
	return slices.ContainsFunc(s.VirtualServers, func(pool status.VirtualStatus) bool {
		return slices.ContainsFunc(pool.Servers, func(rs status.ServerStatus) bool {
			return rs.Address.Addr() == server.Address && rs.Address.Port() != databasePort && rs.Alive
		})
	})
}

// syncWithout returns the code that waits until the other servers have every change of these trees, or of all that the
// machine sends. It does not wait for the absent server, which may be the zero Machine.
func syncWithout(absent site.Machine, trees ...string) plan.Func {
	command := shell.Quote(append([]string{"drover", "files", "sync"}, trees...)...)
	if absent.Name == "" {
		return func(ctx context.Context, m plan.Remote) error {
			_, err := m.Output(ctx, command+" >&2")
			return err
		}
	}

	return func(ctx context.Context, m plan.Remote) error {
		text, err := m.Output(ctx, "outcomes=$("+command+` --json) || [ -n "$outcomes" ]`+"\n"+`printf %s "$outcomes"`)
		if err != nil {
			return err
		}

		var outcomes []filesync.Outcome
		err = json.Unmarshal([]byte(text), &outcomes)
		for _, o := range outcomes {
			if o.Error != "" && o.Server != absent.Name {
				err = errors.Join(err, fmt.Errorf("sync %s with %s: %s", o.Tree, o.Server, o.Error))
			}
		}

		return err
	}
}

package recipe

import (
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// onHoldFile exists on the machines of a restored site, until the owner lets it go live.
const onHoldFile = plan.State + "/on-hold"

// quiet returns the site without what reaches beyond its machines by itself. The first site may still run, and must not
// send each invoice twice.
func quiet(s site.Site) site.Site {
	s.Jobs = nil
	s.Extras = slices.Clone(s.Extras)
	for i := range s.Extras {
		s.Extras[i].Jobs = nil
	}

	s.Mail = nil
	s.AlertMail = nil
	s.Webhooks = nil
	s.BackupCopy = ""

	return s
}

// hold marks the machines, also one that joins the site later.
func (r *recipe) hold() plan.Plan {
	if !r.facts.OnHold() {
		return nil
	}

	return plan.Plan{{Title: "Put jobs and mail on hold", Tasks: each(r.Machines, plan.Task{
		Title:  "start no job, mail, alert or copy until --go-live",
		Done:   "[ -e " + onHoldFile + " ]",
		Script: "touch " + onHoldFile + "\n",
	})}}
}

// GoLive returns the phase that ends the hold. It comes last, so a run that fails leaves the site on hold.
func GoLive(s site.Site) plan.Phase {
	return plan.Phase{Title: "Go live", Undoable: true, Tasks: each(s.Machines, plan.Task{
		Title:  "end the hold",
		Done:   "[ ! -e " + onHoldFile + " ]",
		Script: "rm " + onHoldFile + "\n",
		Undo:   "touch " + onHoldFile + "\n",
	})}
}

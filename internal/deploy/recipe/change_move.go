package recipe

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

func (r *recipe) hasMoved(m site.Machine) bool { return r.facts[m.Name].MovedFrom.IsValid() }

// moveMembers tells the cluster the new addresses, beginning with the directors.
func (r *recipe) moveMembers() plan.Plan {
	phase := plan.Phase{Title: "Move to the new addresses", Rolling: true}
	others := slices.DeleteFunc(slices.Clone(r.Machines), func(m site.Machine) bool { return m.Has(site.Director) })
	var flags string
	for _, m := range slices.Concat(r.Directors, others) {
		if !r.hasMoved(m) {
			continue
		}

		old := r.facts[m.Name].MovedFrom
		refusal := fmt.Sprintf("A member still answers at %v. If this machine is a copy of it, reinstall it. Otherwise take that address away.", old)
		phase.Tasks = append(phase.Tasks, on(m, plan.Task{
			Title: fmt.Sprint("move from ", old),
			Done:  "false",
			Retry: settleTime,
			Guard: fmt.Sprintf("if timeout 3 bash -c ': </dev/tcp/%v/7420' 2>/dev/null; then\n    echo %s\n    exit 1\nfi\n",
				old, quote(refusal)),
			Script: fmt.Sprintf("systemctl start drover-agent\ndrover cluster move --address %v%s\n", m.Address, flags),
		})...)

		if m.Has(site.Director) {
			flags = fmt.Sprint(" --director ", m.Address)
		}
	}

	return plan.Plan{phase}
}

// moveDatabases lets the database servers log in to each other again, and opens a primary that has
// restarted at its new address.
func (r *recipe) moveDatabases() plan.Plan {
	if !slices.ContainsFunc(r.Databases, r.hasMoved) {
		return nil
	}

	old := slices.DeleteFunc(slices.Clone(r.Databases), func(m site.Machine) bool { return !r.isOld(m) })
	accounts := plan.Task{
		Title:  "let the new addresses log in",
		Done:   "false",
		Retry:  settleTime,
		Script: "drover " + r.Engine() + " init --accounts\n",
	}

	open := r.takeOverDatabase("see that the primary takes writes")

	return plan.Plan{{Title: "Move the database servers", Rolling: true, Tasks: append(each(old, accounts), on(r.primary, open)...)}}
}

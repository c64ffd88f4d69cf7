package recipe

import (
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const (
	isMember = "[ -e /var/lib/drover-cluster/identity.json ]"
	joined   = isMember + " && systemctl --quiet is-enabled drover-agent"

	// resumeJoin finishes a cluster init or join that was killed after the machine had got its identity.
	resumeJoin = "if " + isMember + `; then
    grep -qs '^cluster' /etc/drover/drover.conf || echo 'cluster { }' >>/etc/drover/drover.conf
    systemctl enable --now drover-agent
    exit
fi
`
)

// AutoFailover reports whether the site has enough machines for a majority without one of them.
func (r *recipe) AutoFailover() bool { return len(r.Machines) >= 3 }

func (r *recipe) cluster() plan.Plan {
	founder := prefer(r.Directors, func(m site.Machine) bool { return r.facts[m.Name].Drover.Member })
	found := plan.Task{
		Title: "found the cluster",
		Done:  joined,
		Script: fmt.Sprintf("%sdrover cluster init %s --role %s >/dev/null\n",
			resumeJoin, identityFlags(founder), r.clusterRoles(founder)),
	}

	// One at a time, because etcd takes in one voter at a time.
	phase := plan.Phase{Title: "Join the machines", Rolling: true, Tasks: on(founder, found)}
	for _, m := range without(r.Machines, founder) {
		phase.Tasks = append(phase.Tasks, on(m, plan.Task{
			Title:  "join the cluster",
			Done:   joined,
			Inputs: []plan.Input{joinToken(founder, r.clusterRoles(m))},
			Script: fmt.Sprintf("%secho \"$token\" | drover cluster join %s %v -\n",
				resumeJoin, identityFlags(m), founder.Address),
		})...)
	}

	return plan.Plan{phase}
}

// joinToken returns the input $token, with which one machine joins in these roles.
func joinToken(founder site.Machine, roles string) plan.Input {
	command := "drover cluster token --role " + roles

	return plan.Input{
		Name:    "token",
		Machine: founder.Name,
		Script:  command + " | tail -n 1",
		Value: func(ctx context.Context, m plan.Remote) (string, error) {
			invitation, err := plan.Fetch[struct{ Token string }](ctx, m, command)
			return invitation.Token, err
		},
	}
}

func identityFlags(m site.Machine) string {
	return fmt.Sprintf("--name=%s --address %v", quote(m.Name), m.Address)
}

// clusterRoles returns the value of --role for a machine.
func (r *recipe) clusterRoles(m site.Machine) string {
	var roles []string
	if m.Has(site.Director) {
		roles = append(roles, "director")
	}

	switch {
	case m.Has(site.Database):
		roles = append(roles, "database")
	case m.Has(site.Web):
		roles = append(roles, "server")
	case len(roles) == 0:
		return "witness"
	}

	return strings.Join(roles, ",")
}

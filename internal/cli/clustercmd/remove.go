package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
)

func newRemoveCommand(env *ui.Env) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "remove NAME|ID",
		Short: "Remove a machine that is dead, or not to be trusted",
		Long: `Remove a machine for good: its certificate is revoked, its connections are
closed, and another machine takes its vote. Run it on a director. A machine that
works should run drover cluster leave, which hands its work over first.

The command names the members that have not confirmed the removal. Repeat it
with the ID to ask them again. Then run drover cluster rotate.`,
		Args: usage.ExactArgs("NAME or ID", 1),
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, args []string) error {
			r, err := removeMember(cmd.Context(), s, args[0], force)
			if err != nil {
				return err
			}
			r.unconfirmed = member.Unconfirmed(cmd.Context(), s, r.id)
			return r.draw(ui.NewPrinter(env))
		}),
	}

	cmd.Flags().BoolVar(&force, "force", false, "remove it although it runs, or etcd fails or needs its vote")
	return cmd
}

// A memberRemoval is what cluster remove has done.
type memberRemoval struct {
	id, label   string
	secrets     []string // that the machine knows
	skipped     error    // etcd's failure
	unconfirmed []string // the names of members
}

func removeMember(ctx context.Context, s *cluster.Session, name string, force bool) (r memberRemoval, err error) {
	if !s.Self().Has(cluster.Director) {
		return r, cluster.ErrNotDirector
	}

	c, err := census.Read(ctx, s)
	m, found := s.Roster().Find(name)
	_, present := c.Seen.Present[m.ID]

	r = memberRemoval{id: m.ID, label: fmt.Sprintf("%s (%s)", m.Name, m.ID), secrets: secrets.Exposed(s, m)}
	switch {
	case !found && slices.Contains(s.Roster().Revoked, name):
		return memberRemoval{id: name, label: name}, nil
	case !found:
		return r, fmt.Errorf("no machine has the name or ID %q: see drover cluster status", name)
	case m.ID == s.Self().ID:
		return r, errors.New("that is this machine: run drover cluster leave")
	case force:
		r.skipped, err = member.ForceRemove(ctx, s, m)
		return r, err
	case present:
		return r, fmt.Errorf("%s is running: run drover cluster leave there, or add --force", m.Name)
	case err == nil:
		err = member.Remove(ctx, s, m)
	}

	if err != nil {
		err = fmt.Errorf("%w\nsee drover cluster status; --force revokes it without etcd", err)
	}

	return r, err
}

func (r memberRemoval) draw(p *ui.Printer) error {
	text := []string{r.label + " is removed, and its certificate is revoked."}
	if len(r.secrets) > 0 {
		text[0] += " It still knows " + strings.Join(r.secrets, ", ") + "."
	}
	if r.skipped != nil {
		text = append(text, fmt.Sprintf("warning: the removal went ahead without etcd: %v.", r.skipped),
			"See drover cluster status. If etcd does not come back, run drover cluster recover, or drover cluster restore --force with an earlier backup.")
	}
	if len(r.unconfirmed) > 0 {
		text = append(text, "warning: no confirmation from "+strings.Join(r.unconfirmed, ", ")+
			". A member trusts the removed machine until its agent reaches a director.",
			"To ask again, run: drover cluster remove "+r.id)
	}

	for _, paragraph := range append(text, "To replace all shared secrets, run: drover cluster rotate") {
		if err := p.Paragraph(ui.Plain, paragraph, ""); err != nil {
			return err
		}
	}

	return nil
}

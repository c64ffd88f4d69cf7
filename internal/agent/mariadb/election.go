package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// An Election decides whether a failover goes ahead, and which candidate wins. Failover calls Elect before it changes
// anything, and again whenever it has learned more. An error ends the failover.
type Election interface {
	Elect(ctx context.Context, candidates []decide.Candidate) (winner string, err error)
}

// Operator is an Election that follows the operator's command-line options.
type Operator struct {
	To         string // the server to promote; empty: the best candidate
	AcceptLoss bool
}

// Elect returns the candidate that the operator named (o.To), or the best one if none was named. It
// returns a *LossError if promoting that server could lose acknowledged commits, unless
// o.AcceptLoss is set.
func (o Operator) Elect(_ context.Context, candidates []decide.Candidate) (string, error) {
	i := slices.IndexFunc(candidates, func(c decide.Candidate) bool { return o.To == "" || c.Name == o.To })
	if i < 0 {
		return "", fmt.Errorf("%q is not a server that can take over: the best one is %s", o.To, candidates[0].Name)
	}

	winner := candidates[i]
	if len(winner.Risks) > 0 && !o.AcceptLoss {
		return "", &LossError{winner}
	}

	return winner.Name, nil
}

// operatorOf returns the operator's options in e. Another kind of election has none.
func operatorOf(e Election) Operator {
	o, _ := e.(Operator)
	return o
}

// A LossError refuses a promotion that could lose acknowledged commits.
type LossError struct{ decide.Candidate }

func (e *LossError) Error() string {
	return fmt.Sprintf("promoting %s could lose acknowledged commits:\n  %s\nBring back what is missing, or run:\n  drover mariadb failover --to %[1]s --accept-loss",
		e.Name, strings.Join(e.Risks, "\n  "))
}

// elect runs the election on the current facts. It returns the winner, and the risks that e has accepted.
func (c *Cluster) elect(ctx context.Context, e Election) (*server, []string, error) {
	candidates := c.preferUsed(decide.Candidates(c.servers.states()))
	if len(candidates) == 0 {
		return nil, nil, errors.New("no replica can take over: see drover mariadb status")
	}

	e, err := c.checkChoice(e, candidates[0])
	if err != nil {
		return nil, nil, err
	}

	name, err := e.Elect(ctx, candidates)
	if err != nil {
		return nil, nil, err
	}

	i := slices.IndexFunc(candidates, func(c decide.Candidate) bool { return c.Name == name })
	if i < 0 {
		return nil, nil, fmt.Errorf("the winner %q is no candidate", name)
	}

	next, err := c.servers.named(name)
	return next, candidates[i].Risks, err
}

// trialElection finds out whether the failover will be refused, before the receivers are fenced. The fence can't always
// be undone: see unfence.
func (c *Cluster) trialElection(ctx context.Context, e Election, receivers servers) error {
	next, risks, err := c.elect(ctx, e)
	if err != nil {
		return err
	}

	if len(risks) == 0 {
		record := decide.FinalRecord(c.servers.states())
		if _, err := c.voteToReplace(ctx, e, next, record, nil); err != nil {
			return err
		}
	}

	fenceIsReversible := !slices.ContainsFunc(receivers, (*server).Broken)
	winnerCanApply := !next.Errant() && slices.Contains(receivers, next)
	if fenceIsReversible || !winnerCanApply {
		return nil
	}

	// The winner's relay log may still hold a reason to refuse, so the winner applies the log before the fence.
	if err := next.control(ctx, "apply its relay log", "START SLAVE SQL_THREAD"); err != nil {
		return err
	}
	if err := c.awaitApplied(ctx, next, next.Received(), session.Forever); err != nil {
		return fmt.Errorf("%w; %s", err, c.applyCure())
	}

	_, _, err = c.elect(ctx, e)
	return err
}

// finalElection chooses the new primary after the fence. It returns the winner, and the risks that e has accepted.
func (c *Cluster) finalElection(ctx context.Context, e Election) (*server, []string, error) {
	next, risks, err := c.electAndApply(ctx, e)
	if err != nil {
		return nil, nil, err
	}

	// The limit and the vote depend on notes that may have been in the winner's relay log.
	if err := c.checkLimit(next); err != nil {
		return nil, nil, err
	}

	risks, err = c.voteToReplace(ctx, e, next, &next.Record, risks)
	return next, risks, err
}

// electAndApply elects the new primary and has it apply its relay log. It then elects again,
// because that log may reveal that the old primary committed without semi-sync. It returns the
// winner, and the risks of promoting it.
func (c *Cluster) electAndApply(ctx context.Context, e Election) (*server, []string, error) {
	for {
		next, risks, err := c.elect(ctx, e)
		if err != nil {
			return nil, nil, err
		}

		// An errant winner can't apply its relay log, and the election has accepted that risk.
		appliedAll := next.Applied.Behind(next.Received()) == 0
		if appliedAll || next.Errant() {
			return next, risks, nil
		}

		if err := c.applyRelayLog(ctx, next); err != nil {
			return nil, nil, fmt.Errorf("%w; %s", err, c.applyCure())
		}
	}
}

// applyCure returns the advice for a winner that can't apply its relay log. A restart would discard that log.
func (c *Cluster) applyCure() string {
	return fmt.Sprintf("fix that without restarting %s and try again, or choose another server with --to", c.Flavor())
}

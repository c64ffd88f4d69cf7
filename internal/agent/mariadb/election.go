package mariadb

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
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

package mariadb

import (
	"context"
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
)

// beginTerm starts a term on the primary p, which must be locked.
func (c *Cluster) beginTerm(ctx context.Context, p *server) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}

	listCtx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	keys, listErr := q.session.Store().List(listCtx, q.Prefix())
	refreshErr := p.refresh(ctx)
	if err := errors.Join(listErr, refreshErr); err != nil {
		return err
	}

	if !p.Protected() || !p.canCommit() {
		return errNotNeeded
	}

	// An arbiter never returns to an older term, so the new round must be later than the store's round too.
	term, _, _ := p.Record.Term()
	last := q.Tally(keys).Motion
	if last.Epoch > term.Epoch {
		return arbiter.ErrOutdated
	}
	if last.Epoch == term.Epoch {
		term.Round = max(term.Round, last.Round)
	}

	note := topology.Terms{
		Round:    term.Round + 1,
		Arbiters: decide.Arbiters(c.servers.states(), q.session.Roster().Machines),
	}
	if err := c.writeNote(ctx, p, topology.TermsNote, note); err != nil {
		return err
	}

	// The announcement comes after a replica has acknowledged the note. So any failover that the proof allows finds
	// this term, and p never again uses an older term.
	return c.announce(ctx, p, arbiter.Open)
}

// beginFirstTerm starts the first term of a server that has just become the primary, or announces that it is alone. Its
// agent would do so too, but perhaps only after the old primary has shut down.
func (c *Cluster) beginFirstTerm(ctx context.Context, p *server) {
	if !c.config.AutoFailover {
		return
	}
	if err := p.refresh(ctx); err != nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	// After an error, the primary's agent tries again.
	switch {
	case p.Protected():
		_ = c.beginTerm(ctx, p)
	case p.ClaimsPrimary() && p.Record.Alone != topology.NotAlone:
		_ = c.announce(ctx, p, arbiter.Alone)
	}
}

// endTerms deletes the note about terms on the primary p, after failover auto was turned off.
func (c *Cluster) endTerms(ctx context.Context, p *server) error {
	return c.withSession(ctx, p, func(p *server) error {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()

		return p.writeLogged(ctx, "record that failover is manual", "DELETE FROM drover.notes WHERE name=?",
			topology.TermsNote)
	})
}

// announce sends the arbiters the term of the primary p, and its outcome so far.
func (c *Cluster) announce(ctx context.Context, p *server, outcome arbiter.Outcome) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	term, _, _ := p.Record.Term()
	return q.Announce(ctx, arbiter.Motion{Term: term, Outcome: outcome})
}

// requestVote returns nil once the arbiters have given the term of r this outcome.
func (c *Cluster) requestVote(ctx context.Context, r *topology.Record, outcome arbiter.Outcome) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	term, arbiters, _ := r.Term()
	return q.RequestVotes(ctx, arbiter.Motion{Term: term, Outcome: outcome}, arbiters)
}

// voteAlone returns nil once the arbiters have voted that the primary p may commit alone.
func (c *Cluster) voteAlone(ctx context.Context, p *server) error {
	if p.Record.Alone != topology.NotAlone {
		if err := c.announce(ctx, p, arbiter.Alone); err != nil {
			return err
		}
	}
	return c.requestVote(ctx, &p.Record, arbiter.Alone)
}

// voteToReplace asks the arbiters whether next may replace the primary of the record r, if that needs a vote. A failed
// vote is one more risk, so the election decides again. It returns all risks that e has accepted.
func (c *Cluster) voteToReplace(
	ctx context.Context, e Election, next *server, r *topology.Record, risks []string,
) ([]string, error) {
	if r == nil || !decide.NeedsVote(c.servers.states(), &next.State, r) {
		return risks, nil
	}

	err := c.requestVote(ctx, r, arbiter.Replace)
	if err == nil {
		return risks, nil
	}

	risks = append(slices.Clone(risks), decide.AloneRisk(r.Name, err))
	_, err = e.Elect(ctx, []decide.Candidate{{Name: next.Name, Risks: risks}})
	return risks, err
}

package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
)

// voteTimeout is how long a request to the cluster may take. It outlasts an election in etcd.
const voteTimeout = 5 * time.Second

// A quorum is this server's connection to the cluster of machines, whose arbiters vote on failovers.
type quorum struct {
	*arbiter.Group
	session *cluster.Session
	census  *census.Reader

	counted countedTally
}

func clusterFolder() string { return cluster.Folder(os.Getenv) }

func (c *Cluster) quorumOver(session *cluster.Session) *quorum {
	return &quorum{Group: arbiter.NewGroup(session, c.secret.group()), session: session, census: census.NewReader(session)}
}

// needQuorum connects to the cluster of machines, unless c has that connection.
func (c *Cluster) needQuorum() (*quorum, error) {
	if c.quorum != nil {
		select {
		case <-c.quorum.session.Done(): // the machine has left, and may have joined again
			c.closeQuorum()
		default:
		}
	}
	if c.quorum == nil {
		session, err := cluster.Open(clusterFolder())
		if err != nil {
			return nil, err
		}
		c.quorum, c.ownsQuorum = c.quorumOver(session), true
	}
	return c.quorum, nil
}

// borrowQuorum makes c use another's session, unless that is nil. Each session polls the store.
func (c *Cluster) borrowQuorum(session *cluster.Session) {
	if session != nil && (c.quorum == nil || c.quorum.session != session) {
		c.closeQuorum()
		c.quorum = c.quorumOver(session)
	}
}

func (c *Cluster) closeQuorum() {
	if c.ownsQuorum {
		c.quorum.session.Close()
	}
	c.quorum, c.ownsQuorum = nil, false
}

// terms is the note that a primary with failover auto keeps. While it exists, the primary may go on alone without telling
// its replicas, so each failover needs the arbiters' votes.
type terms struct {
	Round    uint64   `json:"round"`
	Arbiters []string `json:"arbiters"` // machine IDs
}

// term returns the record's term and its arbiters, and reports whether it has one.
func (r *record) term() (t arbiter.Term, arbiters []string, ok bool) {
	var note terms
	ok = r.notes.get(termsNote, &note)
	return arbiter.Term{Epoch: r.epoch, Round: note.Round}, note.Arbiters, ok
}

// arbiters returns the IDs of the machines that vote: directors first, then witnesses and the database's own servers. A
// machine that only serves the web has no vote, even if it is a voter in etcd.
func (l servers) arbiters(machines []cluster.Machine) []string {
	var directors, others []string
	for _, m := range machines {
		if slices.Contains(m.Roles, cluster.Director) {
			directors = append(directors, m.ID)
		} else if slices.Contains(m.Roles, cluster.Witness) || l.at(m.Address.Addr().String()) != nil {
			others = append(others, m.ID)
		}
	}
	slices.Sort(directors)
	slices.Sort(others)
	return append(directors, others...)
}

// ask returns nil once the arbiters have given the term of r this outcome.
func (c *Cluster) ask(ctx context.Context, r *record, outcome arbiter.Outcome) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()
	term, arbiters, _ := r.term()
	return q.Ask(ctx, arbiter.Motion{Term: term, Outcome: outcome}, arbiters)
}

// announce sends the arbiters the term of the primary p, and its outcome so far.
func (c *Cluster) announce(ctx context.Context, p *server, outcome arbiter.Outcome) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()
	term, _, _ := p.record.term()
	return q.Announce(ctx, arbiter.Motion{Term: term, Outcome: outcome})
}

// protected reports whether s is a writable primary whose commits wait for a replica.
func (s *server) protected() bool {
	return s.claims() && s.writable && s.semiSync && s.record.alone == notAlone
}

// beginTerm starts a term on the primary p, which must be locked. It announces the term only after a replica has
// acknowledged it. So any failover that the proof allows finds the term, and p never again uses an older one.
func (c *Cluster) beginTerm(ctx context.Context, p *server) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}
	asking, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()
	state, err := q.session.Store().List(asking, q.Prefix())
	if err := errors.Join(err, p.look(ctx)); err != nil {
		return err
	}
	if !p.protected() || !p.canCommit() {
		return errNotNeeded
	}
	term, _, _ := p.record.term()
	if last := q.Tally(state).Motion; last.Epoch > term.Epoch {
		return arbiter.ErrOutdated
	} else if last.Epoch == term.Epoch {
		term.Round = max(term.Round, last.Round)
	}
	if err := c.writeNote(ctx, p, termsNote, terms{term.Round + 1, c.servers.arbiters(q.session.Roster().Machines)}); err != nil {
		return err
	}
	return c.announce(ctx, p, arbiter.Open)
}

// handOnTerms starts the first term of a server that has just become the primary, or announces that it is alone. Its
// agent would do so too, but perhaps only after the old primary has shut down.
func (c *Cluster) handOnTerms(ctx context.Context, p *server) {
	if !c.config.AutoFailover || p.look(ctx) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if p.protected() {
		_ = c.beginTerm(ctx, p) // its agent tries again
	} else if p.claims() && p.record.alone != notAlone {
		_ = c.announce(ctx, p, arbiter.Alone) // its agent tries again
	}
}

// endTerms deletes the note about terms on the primary p, after failover auto was turned off.
func (c *Cluster) endTerms(ctx context.Context, p *server) error {
	return c.aside(ctx, p, func(p *server) error {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()
		return p.replicate(ctx, "record that failover is manual", "DELETE FROM drover.notes WHERE name=?", termsNote)
	})
}

// needsVote reports whether the last primary may have gone on alone in a way that the replicas can't see. The record r is
// the newest that next has. No vote is needed if that primary answers, is read-only, and has nothing that next lacks.
func (l servers) needsVote(next *server, r *record) bool {
	if _, _, auto := r.term(); !auto {
		return false
	}
	return l.followSilent() || !slices.ContainsFunc(l, func(old *server) bool {
		return old.claims() && old.record.epoch == l.latest().epoch && !old.writable && next.lacking(old) == nil
	})
}

// consent asks the arbiters whether next may replace the primary of the record r, if that needs a vote. Without their
// consent the election decides again. consent returns the risks that it has accepted.
func (c *Cluster) consent(ctx context.Context, e Election, next *server, r *record, risks []string) ([]string, error) {
	if r == nil || !c.servers.needsVote(next, r) {
		return risks, nil
	}
	err := c.ask(ctx, r, arbiter.Replace)
	if err == nil {
		return risks, nil
	}
	risks = append(slices.Clone(risks), mayBeAlone(r.name, err))
	_, err = e.Elect(ctx, []Candidate{{next.Name, risks}})
	return risks, err
}

func mayBeAlone(primary string, why error) string {
	return fmt.Sprintf("%s may have committed alone: %v", primary, why)
}

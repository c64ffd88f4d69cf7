package mariadb

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
)

// undoClone loads the old data again if a clone has failed or was killed. It returns the outcome as
// a clause, or "" if there was nothing to undo. The caller must hold lockRejoin.
func (c *Cluster) undoClone(ctx context.Context) (string, error) {
	if !c.journal().Exists() {
		// A clone that has ended before it wrote the journal may have left a dump of the old data.
		c.journal().Remove()
		return "", nil
	}

	s := c.self
	c.probe(ctx, s)
	if err := c.lockSelf(ctx); err != nil {
		return "", err
	}

	// Without the cloning mark, the clone has either dropped nothing or finished.
	if !s.Cloning {
		c.journal().Remove()
		return "", nil
	}

	old, err := c.cloner().Undo(ctx)
	if err != nil {
		return "", err
	}

	// Data that fits no position keeps the cloning mark, so the next rejoin clones again.
	if old.Resumable {
		if err := s.dialect.setHistory(ctx, s, old.History, old.Position); err != nil {
			return "", err
		}
	}
	c.journal().Remove()

	outcome := s.Name + " has its old data again"
	if len(old.Lost) > 0 {
		outcome += fmt.Sprintf(" except for %.300s", strings.Join(old.Lost, ", "))
	}
	if !old.Resumable {
		return outcome + ", but replicates only after a clone", nil
	}

	c.probeAll(ctx)
	if p := c.servers.writer(); p != nil && p.ID == old.SourceID {
		if err := errors.Join(c.follow(ctx, p), c.noteLost(ctx, p, old.Lost)); err != nil {
			outcome += ", but: " + err.Error()
		}
	}

	return outcome, nil
}

// noteLost marks the local server as different from the primary p, if an undo has not restored some objects.
func (c *Cluster) noteLost(ctx context.Context, p *server, lost []string) error {
	if len(lost) == 0 {
		return nil
	}

	replica := ComparedReplica{Name: c.self.Name, id: c.self.ID}
	for _, object := range lost {
		kind, name, _ := strings.Cut(object, " ")
		replica.Differences = append(replica.Differences, compare.Finding{
			Object: compare.Object{Kind: kind, Name: name},
			Text:   "was not restored after a failed clone",
		})
	}

	return c.updateVerified(ctx, p, p.Record.Epoch, func(v *verified) { v.mark(replica, p.Name) })
}

// undoAfter undoes an unfinished clone after a command has failed or was interrupted. It returns
// cause, with the outcome appended.
func (c *Cluster) undoAfter(ctx context.Context, cause error) error {
	if cause == nil {
		return nil
	}

	outcome, err := c.undoClone(context.WithoutCancel(ctx))
	if err != nil {
		return fmt.Errorf("%w; loading the old data failed too: %w", cause, err)
	}
	if outcome == "" {
		return cause
	}

	// An interrupted command prints no error, so the outcome needs a message of its own.
	if ctx.Err() != nil {
		c.notify("%s.", outcome)
	}

	return fmt.Errorf("%w; %s", cause, outcome)
}

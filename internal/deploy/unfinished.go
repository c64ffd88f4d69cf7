package deploy

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// isBehind reports whether a machine has missed a release or a rollback, and has not caught up.
func isBehind(c *contact, contacts []*contact) bool {
	return len(factsOf(contacts).OpenTokens(c.Name)) > 0
}

// unfinishedSwitch returns the release or rollback that has not ended, or nil. It ignores a machine that is behind,
// because later runs have overtaken the one that it remembers.
func unfinishedSwitch(s site.Site, contacts []*contact) *survey.Switch {
	for _, c := range contacts {
		found := c.facts.Switch
		if found == nil || isBehind(c, contacts) {
			continue
		}

		if found.Site == "" || slices.ContainsFunc(s.Extras, func(e site.Extra) bool { return e.Name == found.Site }) {
			return found
		}
	}

	return nil
}

// switchAdvice says how to end an unfinished release or rollback. Its commands work while a machine is off.
func switchAdvice(s *survey.Switch) string {
	if s.IsRollback() {
		return "rollback has not ended. To finish it, run: " + rollbackCommand(s.Site)
	}

	return "release has not ended. Repeat it, or go back with: " + rollbackCommand(s.Site)
}

// dropStaleJournals removes the journals that no failure of this run may undo.
func (r *Run) dropStaleJournals(ctx context.Context) error {
	// Undoing a rollback would bring the bad code back, or a release that this run has removed.
	unfinished := unfinishedSwitch(r.Site, r.contacts)
	if unfinished != nil && unfinished.IsRollback() && *unfinished != r.switching {
		return r.engine.Commit(ctx)
	}

	return plan.Each(r.contacts, func(_ int, c *contact) error {
		if !isBehind(c, r.contacts) {
			return nil
		}

		return c.host.Run(ctx, "rm -rf "+plan.State+"/undo", nil, nil)
	})
}

// rollbackCommand returns the command that rolls back a site block's app, or the main app for an empty name.
func rollbackCommand(block string) string {
	if block == "" {
		return "drover deploy rollback"
	}

	return "drover deploy rollback --site " + block
}

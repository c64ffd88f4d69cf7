package member

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
)

// stalledAfter is how long a rotation may stay at one step before the status reports it.
const stalledAfter = 2 * stepTimeout

// watchRotations returns a task that fails on a director while a rotation stands still, because the
// old values may still work.
func watchRotations(s *cluster.Session) func(context.Context) error {
	var last map[string]cluster.Rotation
	var since time.Time

	return func(context.Context) error {
		if !s.Self().Has(cluster.Director) {
			return nil
		}

		open := secrets.InRotation(s)
		command := "rotate"
		if r := s.Roster().Authorities.Rotation; r.Step != cluster.Idle && len(open) == 0 {
			open[Authority] = r
			command = "rotate-ca"
		}

		if !maps.Equal(open, last) {
			last = open
			since = time.Now()
		}

		if len(open) == 0 || time.Since(since) < stalledAfter {
			return nil
		}

		return fmt.Errorf("the old value of %s may still work: run drover cluster %s again",
			strings.Join(slices.Sorted(maps.Keys(open)), ", "), command)
	}
}

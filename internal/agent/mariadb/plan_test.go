package mariadb

import (
	"context"
	"slices"
	"strings"
	"testing"
)

// planInit returns the outline of a plan, with the first words of each warning and note.
func planInit(o InitOptions, withoutGTIDs bool) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		s.self.Anonymous = withoutGTIDs

		p, err := s.plan(ctx, o, o.Primary)
		words := []string{p.Primary + " leads" + when(p.Clone, ", clone") + when(len(p.Changes) > 0, ", restart") + when(p.needsConsent, ", consent")}
		for _, text := range slices.Concat(p.Warnings, p.Notes) {
			words = append(words, strings.Join(strings.Fields(text)[:4], " "))
		}

		return strings.Join(words, "; "), err
	}
}

const masterMaster = "db1 is new, db2 is new, db1 follows db2"

func TestPlanForAPrimary(t *testing.T) {
	play(t, planInit(InitOptions{Primary: true}, false), []scenario{
		{"db1 of 2", "db1 is new, db2 dies, db1 is unsafe, db1 is empty", "db1 leads, restart", ""},
		{"db1 of 2", "db1 is new, db2 dies, db1 is unsafe", "db1 leads, restart, consent", ""},
		{"db1 of 2", "db1 is new, db2 dies, db1 has MEMORY tables", "db1 leads; A replica that restarts", ""},
		{"db2 of 2", "db1 dies, db2 detaches", "db2 leads, consent; This data is from", ""},
		{"db2 of 2", "", "error: db1 is the primary already", ""},
		{"db1 of 2", "db1 is new, db2 has another secret", "error: db2 is set up with another secret", ""},
		{"db1 of 2", masterMaster, "db1 leads, consent; After init, writes on", ""},
		{"db1 of 2", masterMaster + ", db2 stops receiving", "error: both directions must be running", ""},
		{"db1 of 2", masterMaster + ", db2 lags, db2 commits after 500ms", "error: takes writes too", ""},
	})

	play(t, planInit(InitOptions{Primary: true}, true), []scenario{
		{"db1 of 2", "db1 is new, db2 dies", "db1 leads; Init turns GTIDs on.", ""},
		{"db1 of 2", masterMaster, "error: pair has no GTIDs", ""},
	})
}

func TestPlanForAMember(t *testing.T) {
	play(t, planInit(InitOptions{}, false), []scenario{
		{"db1 of 2", "db1 is unsafe", "db1 leads, restart, consent", ""},
		{"db1 of 2", "db2 dies", "db1 leads", ""},
		{"db1 of 2", "db1 is unsafe, db2 dies", "error: would stay read-only", ""},
		{"db2 of 2", "", "db1 leads", ""},
		{"db2 of 2", "db2 is unsafe", "db1 leads, restart, consent; Writes would wait while", ""},
		{"db2 of 2", "db2 is new, db2 is empty", "db1 leads, clone; db1 would commit alone", ""},
		{"db2 of 2", "db2 runs FLUSH", "db1 leads", ""},
		{"db2 of 2", "db2 runs DELETE", "error: db2 has transactions that db1 lacks", ""},
		{"db2 of 2", "db2 runs FLUSH, db2 imports a domain", "error: db2 has transactions that db1 lacks", ""},
		{"db2 of 2", "db2 is new", "error: is not an up-to-date replica", ""},
		{"db2 of 2", "db2 has server_id 1", "error: db1 has server_id 1 too", ""},
		{"db2 of 2", "db1 restarts", "error: no primary", ""},
	})

	play(t, planInit(InitOptions{Clone: true}, false), []scenario{
		{"db2 of 3", "db2 runs DELETE", "db1 leads, clone, consent", ""},
		{"db2 of 3", "db1 runs 11.8", "error: upgrade db2 first", ""},
	})

	play(t, planInit(InitOptions{}, true), []scenario{
		{"db2 of 3", "db2 is new", "db1 leads; Without GTIDs, init can't", ""},
		{"db2 of 3", "db2 is new, db2 follows db3", "error: is not an up-to-date replica", ""},
	})
}

func TestPairSplitsAfterItsLastWrite(t *testing.T) {
	const story = masterMaster + ", db1 lags, db2 commits"
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		return "", s.self.drainSource(ctx)
	}, []scenario{
		{"db1 of 2", story + ", db2 lags, db1 catches up after 2s", "", "db1 follows db2 writable io-stopped sql-stopped"},
		{"db1 of 2", story + ", db1 breaks", "error: replication has stopped", ""},
	})
}

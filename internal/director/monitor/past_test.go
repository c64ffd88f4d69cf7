package monitor

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// A life is one run of a director: it has one event, and a machine with a steady load.
type life struct{ message string }

func (life) Snapshot(context.Context) (*status.Snapshot, error) { return &status.Snapshot{}, nil }
func (life) Loads() []status.Load                               { return []status.Load{{Machine: "rs1", CPU: 0.5}} }
func (life) Activities() []status.Activity                      { return nil }

func (l life) Events(context.Context, uint64, bool) ([]status.Event, error) {
	return []status.Event{{Seq: 1, Message: l.message}}, nil
}

// run runs a monitor for 25 s. It returns the earlier events, and the seconds since start at which rs1 has a load.
func (l life) run(t *testing.T, folder string, start time.Time) (earlier []string, seconds []int64) {
	t.Helper()

	m := New(l, func() ([]lvs.ServiceState, error) { return nil, nil }, l)
	m.KeepIn(folder, slog.New(slog.DiscardHandler))
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
	defer cancel()

	must.NoError(t, m.Run(ctx))
	events, _ := m.earlierEvents(ctx, control.None{})
	for _, e := range events {
		earlier = append(earlier, e.Message)
	}

	series := m.history.series(Subject{Machine: "rs1"}, steps)
	for i, at := range series.Times {
		if series.Values["cpu"][i] == 0.5 {
			seconds = append(seconds, at-start.Unix())
		}
	}

	return earlier, seconds
}

func TestPastOutlivesTheDirector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := filepath.Join(t.TempDir(), "past")
		start := time.Now()
		for _, row := range []struct {
			name    string
			pause   time.Duration
			damage  bool
			earlier []string
			seconds []int64
		}{
			{"first", 0, false, nil, []int64{0, 10, 20}},
			{"restart", 35 * time.Second, false, []string{"first"}, []int64{0, 10, 20, 60, 70, 80}},
			{"two hours later", 7115 * time.Second, false, []string{"first", "restart"}, []int64{7200, 7210, 7220}},
			{"damaged", 5 * time.Second, true, nil, []int64{7230, 7240, 7250}},
		} {
			time.Sleep(row.pause)
			for _, name := range []string{"events.json.gz", "history.json.gz"} {
				if row.damage {
					must.NoError(t, os.Truncate(filepath.Join(folder, name), 30))
				}
			}

			earlier, seconds := life{row.name}.run(t, folder, start)
			if diff := cmp.Diff([]any{row.earlier, row.seconds}, []any{earlier, seconds}); diff != "" {
				t.Errorf("%s (-want +got):\n%s", row.name, diff)
			}
		}
	})
}

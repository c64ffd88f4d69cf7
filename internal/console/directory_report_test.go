package console

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestFaultsOfDirectory(t *testing.T) {
	now := time.Now()
	down := directory.Server{URL: "down", Error: "refused", Since: now.Add(-15 * time.Second)}
	for name, c := range map[string]struct {
		servers []directory.Server
		want    status.DirectoryFaults
	}{
		"off":          {},
		"all are down": {[]directory.Server{down}, status.DirectoryFaults{Down: []string{"down"}}},
		"one is down":  {[]directory.Server{down, {Up: true}}, status.DirectoryFaults{Down: []string{"down"}, Usable: true}},
		"one failure":  {[]directory.Server{{Error: "refused", Since: now.Add(-14 * time.Second)}}, status.DirectoryFaults{Usable: true}},
	} {
		equal(t, name, c.want, faultsOf(directory.Status{Servers: c.servers}, now))
	}
}

// TestDirectoryIsReported: the director hears of a fault and of its end, and otherwise of nothing.
func TestDirectoryIsReported(t *testing.T) {
	t.Parallel()

	reports := make(chan bool, 10)
	s := newStillSite(t, control.Typed(control.Op{Pattern: "PUT /v1/accounts/directory", Role: control.Reader, ReadOnly: true},
		func(_ context.Context, f status.DirectoryFaults) (control.None, error) {
			reports <- f.Settings
			return control.None{}, nil
		}))

	faulty := s.reportDirectory(t.Context(), false)
	must.NoError(t, os.WriteFile(s.options.Logins, []byte("nonsense {\n"), 0o600))
	_ = s.directory.Reload() // the fault is in its status
	faulty = s.reportDirectory(t.Context(), faulty)
	must.NoError(t, os.Remove(s.options.Logins))
	must.NoError(t, s.directory.Reload())
	s.reportDirectory(t.Context(), s.reportDirectory(t.Context(), faulty))

	var got []bool
	for range len(reports) {
		got = append(got, <-reports)
	}

	equal(t, "reports", []bool{true, false}, got)
}

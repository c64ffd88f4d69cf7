package daemon

import (
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/control"
)

func TestAgentAudit(t *testing.T) {
	t.Parallel()

	state := t.TempDir()
	d, err := New(Options{State: state, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}

	d.Handler().ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", "/v1/reload", nil)) // from nobody
	d.recorder()(control.Change{Caller: control.Caller{Name: "root", From: "pid 7", Reason: "why not"}, What: "did it"})

	files := audit.In(filepath.Join(state, "agent"))
	for _, log := range []*audit.Log{&files.Done, &files.Refused} {
		if trail, err := log.Read(); err != nil || len(trail.Entries) != 1 {
			t.Errorf("%s: %+v, %v", log.Path, trail, err)
		}
	}

	events := d.Events(t.Context(), 0, false)
	if len(events) != 1 || events[0].Message != "root (pid 7) did it: why not" {
		t.Errorf("events: %+v", events)
	}
}

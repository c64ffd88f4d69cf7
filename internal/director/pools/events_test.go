package pools

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// TestNoteIsLogged: a note about an unusual response is logged, but is not an event, since the
// server's state is unchanged.
func TestNoteIsLogged(t *testing.T) {
	t.Parallel()

	var log bytes.Buffer
	emit := func(e status.Event) { t.Errorf("an event: %+v", e) }
	d := New(daemon.DirectorHost{Log: slog.New(slog.NewTextHandler(&log, nil)), Emit: emit}, Options{})
	vs := virtual(1, 11)
	was := checker.State{Up: true, HasRun: true}
	is := was
	is.Last.OK = true
	is.Note = "/: Content-Length is 100, the body has 5 bytes"
	d.emitCheck(newPoolState(&vs), checkRef{}, was, checker.Report{State: is})
	if n := strings.Count(log.String(), "\n"); n != 1 || !strings.Contains(log.String(), is.Note) {
		t.Errorf("the log:\n%s", log.String())
	}
}

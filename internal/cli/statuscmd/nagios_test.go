package statuscmd

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/test/must"
)

func TestSilentDirectorFailsTheCheck(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("DROVER_RUN", ".") // short, for the socket
	silent, err := net.Listen("unix", must.Get(director.RunFile(".sock")))
	must.NoError(t, err)
	defer silent.Close()

	ctx, cancel := context.WithDeadline(t.Context(), time.Time{})
	defer cancel()
	m := fetchMachineStatus(ctx)
	if m.check() == nil || !strings.Contains(m.err.Error(), "not answered within 9s") {
		t.Errorf("the error is %v", m.err)
	}
}

func TestProxiesCountForMonitors(t *testing.T) {
	one := func(level status.Level, err error) []local.Proxy {
		return []local.Proxy{{Snapshot: &proxy.Status{Verdict: status.Verdict{Level: level, Sentence: "Proxy."}}, Err: err}}
	}
	well := &status.Snapshot{Verdict: status.Verdict{Level: status.OK, Sentence: "Well."}}
	silent := errors.New("silent")
	for name, test := range map[string]struct {
		m    machineStatus
		line string // "": it has failed to ask
	}{
		"alone":             {machineStatus{nil, api.ErrNotRunning, one(status.OK, nil)}, "DROVER OK: Proxy. No director is running.\n"},
		"alone and down":    {machineStatus{nil, api.ErrNotRunning, one(status.Critical, nil)}, "DROVER CRITICAL: Proxy. No director is running.\n"},
		"beside a director": {machineStatus{well, nil, one(status.Warning, nil)}, "DROVER WARNING: Proxy.\n"},
		"a silent director": {machineStatus{nil, silent, one(status.OK, nil)}, ""},
		"a silent proxy":    {machineStatus{well, nil, one(status.Warning, silent)}, ""},
	} {
		var out strings.Builder
		err := test.m.nagios(&out)
		if out.String() != test.line || errors.Is(err, silent) != (test.line == "") {
			t.Errorf("%s: got %q, %v; want %q", name, &out, err, test.line)
		}
		if err := test.m.check(); (err == nil) != strings.HasPrefix(test.line, "DROVER OK") {
			t.Errorf("%s: the check returns %v", name, err)
		}
	}
}

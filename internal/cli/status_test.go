package cli

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/test/must"
)

// fakeDirector makes a new run folder, and has a director there answer with a verdict. With nil, no director runs.
func fakeDirector(t *testing.T, v *status.Verdict) {
	t.Helper()

	folder, err := os.MkdirTemp("", "run") // short, for the socket
	must.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	t.Setenv("DROVER_RUN", folder)
	if v == nil {
		return
	}

	socket, err := director.RunFile(".sock")
	must.NoError(t, err)
	must.NoError(t, os.MkdirAll(filepath.Dir(socket), 0o700))

	l, err := net.Listen("unix", socket)
	must.NoError(t, err)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = ui.WriteJSON(w, status.Snapshot{Verdict: *v})
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
}

func TestStatusForMonitors(t *testing.T) {
	warning := status.Problem{Level: status.Warning}
	problems := []status.Problem{warning, warning, {Level: status.Warning, Cause: "the first"}, {Level: status.Notice}}
	for _, test := range []struct {
		name                 string
		verdict              *status.Verdict
		plain, check, nagios int
		line                 string
	}{
		{"ok", &status.Verdict{Level: status.OK, Sentence: "Well.", Clients: status.ClientsSeen}, 0, 0, 0, "OK: Well."},
		{"notice", &status.Verdict{Level: status.Notice, Sentence: "Well.", Clients: status.ClientsNone}, 0, 0, 0, "OK: Well. " + status.ClientsNone.Note(false)},
		{"warning", &status.Verdict{Level: status.Warning, Sentence: "Bad.", Problems: problems}, 0, 1, 1, `WARNING: Bad. "drover status" shows 1 more problem.`},
		{"critical", &status.Verdict{Level: status.Critical, Sentence: "a|b\r\nc\u2028d", Problems: problems[:1]}, 0, 1, 2, "CRITICAL: a/b c d"},
		{"a later version's level", &status.Verdict{Level: "new", Sentence: strings.Repeat("中", 400)}, 0, 1, 3, "UNKNOWN: " + strings.Repeat("中", 333) + "..."},
		{"no director", nil, 1, 1, 3, "UNKNOWN: " + api.ErrNotRunning.Error()},
	} {
		t.Run(test.name, func(t *testing.T) {
			fakeDirector(t, test.verdict)

			for line, want := range map[string]int{"": test.plain, "--nagios=false": test.plain, "--check": test.check, "--check --json": test.check} {
				got, stdout, stderr := runDrover(strings.Fields("status " + line)...)
				if got != want || stdout+stderr == "" {
					t.Errorf("%q: status %d, want %d:\n%s%s", line, got, want, stdout, stderr)
				}
			}

			got, stdout, stderr := runDrover("status", "--nagios")
			if test.verdict == nil {
				stdout = strings.Split(stdout, ";")[0] + "\n" // without the advice
			}
			if want := "DROVER " + test.line + "\n"; got != test.nagios || stdout != want || stderr != "" {
				t.Errorf("--nagios: status %d, %q, %q; want %d, %q", got, stdout, stderr, test.nagios, want)
			}
		})
	}
}

func TestWrongUsageIsUnknownToNagios(t *testing.T) {
	fakeDirector(t, &status.Verdict{Level: status.OK})

	for _, line := range []string{"--wrong --nagios", "--nagios extra", "--nagios=maybe", "--nagios --json", "--nagios --check"} {
		got, stdout, stderr := runDrover(strings.Fields("status " + line)...)
		if got != 3 || !strings.HasPrefix(stdout, "DROVER UNKNOWN: ") || strings.Count(stdout, "\n") != 1 || stderr != "" {
			t.Errorf("%s: status %d, %q, %q", line, got, stdout, stderr)
		}
	}

	if got, stdout, _ := runDrover("version", "--nagios"); got != 2 || stdout != "" {
		t.Errorf("another command: status %d, %q", got, stdout)
	}
}

func TestSecondLineSaysNoClientWasSeen(t *testing.T) {
	for clients, second := range map[status.Clients]string{status.ClientsNone: status.ClientsNone.Note(false) + "\n", status.ClientsSeen: ""} {
		fakeDirector(t, &status.Verdict{Level: status.OK, Sentence: "Well.", Clients: clients})
		if _, got, _ := runDrover("status"); !strings.HasPrefix(got, "Well.\n"+second+"\nDirector") {
			t.Errorf("%s: the status is:\n%s", clients, got)
		}
	}
}

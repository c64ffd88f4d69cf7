package notify

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

func shellScript(text string) *syntax.Script {
	return &syntax.Script{Command: []string{"/bin/sh", "-c", text}, User: must.UserName()}
}

func withScripts(startup, shutdown string) *config.Config {
	c := &config.Config{}
	c.Global.Process.Startup.Script = shellScript(startup)
	c.Global.Process.Shutdown.Script = shellScript(shutdown)
	return c
}

// TestLifecycle: a reload runs no script but replaces the shutdown script, and a failure stops nothing.
func TestLifecycle(t *testing.T) {
	t.Parallel()

	out := filepath.Join(t.TempDir(), "out")
	log := &logText{}
	var asked time.Duration
	l := &Lifecycle{Log: slog.New(slog.NewTextHandler(log, nil)), Extend: func(d time.Duration) { asked += d }}
	l.Set(withScripts("echo start >>"+out+"; exit 3", "echo old >>"+out))
	l.Set(withScripts("echo again >>"+out, "echo stop >>"+out))

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	must.NoError(t, l.Run(ctx))

	got := string(must.Get(os.ReadFile(out)))
	if got != "start\nstop\n" || asked != 30*time.Second || !strings.Contains(log.text(), "exit status 3") {
		t.Errorf("ran %q, asked for %v, logged:\n%s", got, asked, log.text())
	}
}

func TestFailedStartupShows(t *testing.T) {
	t.Parallel()

	for script, want := range map[string]string{"true": "", "exit 3": "exit status 3; a reload clears this", "kill $$": "; a reload", "": "no such file"} {
		l := &Lifecycle{Log: slog.New(slog.DiscardHandler), Extend: func(time.Duration) {}}
		c := withScripts(script, "")
		if script == "" {
			c.Global.Process.Startup.Script.Command = []string{"/no/such"}
		}

		l.Set(c)
		var s status.Snapshot
		if fill, ok := l.Status().(status.Section); ok {
			fill(&s)
		}
		if (len(s.Parts) == 0) != (want == "") || want != "" && !strings.Contains(s.Parts[0].Error, want) {
			t.Errorf("%q: %+v, want %q", script, s.Parts, want)
		}

		l.Set(c)
		if l.Status() != nil {
			t.Errorf("%q: a reload has not cleared the failure", script)
		}
	}
}

func TestStopEndsStartupScript(t *testing.T) {
	t.Parallel()

	abort := make(chan struct{})
	log := &logText{}
	l := &Lifecycle{Log: slog.New(slog.NewTextHandler(log, nil)), Abort: abort, Extend: func(time.Duration) { close(abort) }}
	l.Set(withScripts("exec sleep 9", ""))
	if !strings.Contains(log.text(), "was stopped") {
		t.Errorf("logged:\n%s", log.text())
	}
}

// TestRestate: an unchanged state goes to the FIFO, and only a real server's runs a script.
func TestRestate(t *testing.T) {
	t.Parallel()

	out := filepath.Join(t.TempDir(), "out")
	path := filepath.Join(t.TempDir(), "fifo")
	n, _ := newNotifier(&config.Config{Global: config.Global{NotifyFIFO: &config.FIFO{Path: path}}})
	reader := must.Get(os.Open(path))
	defer reader.Close()

	n.Restate(event("UP", &config.RealServer{NotifyUp: shellScript("echo up >>" + out)}, nil))
	in := &vrrpconf.Instance{Notify: vrrpconf.Notify{Backup: shellScript("echo backup >>" + out)}}
	n.Restate(status.Event{Kind: status.KindVRRP, State: "BACKUP", Instance: "V", Priority: 100, Origin: status.Origin{Instance: in}})
	n.Close(time.Minute)

	got := string(must.Get(io.ReadAll(reader))) + string(must.Get(os.ReadFile(out)))
	if want := "RS [198.51.100.11]:tcp:80 [192.0.2.1]:tcp:80 UP\nINSTANCE \"V\" BACKUP 100\nup\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

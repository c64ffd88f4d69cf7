package labcmd

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

func TestLAMPTimeline(t *testing.T) {
	const ms = time.Millisecond
	var out strings.Builder
	screen := lampScreen{&demoScreen{Printer: &ui.Printer{Out: &out}}}
	screen.timeline(lamp.Scene{Title: "Kill", At: 300 * ms, Requests: []lamp.Request{
		{At: 0, Took: 5 * ms, Server: "rs3"},
		{At: 400 * ms, Took: 5000 * ms, Error: "timeout"},
		{At: 700 * ms, Took: 1100 * ms, Server: "rs1"},
		{At: 1100 * ms, Took: 150 * ms, Server: "rs1"},
	}})

	want := `
                       ▼ kill
  rs1    ····························■■■■■■■■■■■■■■■■■■■■■■■■■■■■  2
  rs2    ························································  0
  rs3    ■■■■■■■■■■■■■■··········································  1
  failed ··············××××××××××××××····························  1
  wait   ▁▁▁▁▁▁▁▁▁▁▁▁▁▁··············▇▇▇▇▇▇▇▇▇▇▇▇▇▇▃▃▃▃▃▃▃▃▃▃▃▃▃▃  max 1.1 s
         0                                                  1.2 s
`

	if diff := cmp.Diff(want, "\n"+out.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestLAMPWrongFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--debian 13":            "--debian needs --lamp",
		"--lamp --debian 11":     "Debian 11: expected 12 or 13",
		"--servers 2":            "--servers needs --lamp",
		"--lamp --mode nat":      "--mode does not go with --lamp",
		"--lamp --servers 4":     "4 servers: expected 2 or 3",
		"--lamp --server drover": "expected apache or nginx",
		"--lamp --name ../x":     "expected up to 32 lower-case letters",
	} {
		cmd := newUpCommand(&ui.Env{Stdout: io.Discard})
		cmd.SilenceErrors = true
		cmd.SilenceUsage = true
		cmd.SetArgs(strings.Fields(args))

		var failure *exit.Error
		err := cmd.Execute()
		if !errors.As(err, &failure) || failure.Status != 2 || !strings.Contains(err.Error(), want) {
			t.Errorf("lab up %s: got %v, want status 2 and %q", args, err, want)
		}
	}
}

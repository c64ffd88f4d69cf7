package checker

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestMisc(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		shell   string
		dynamic bool
		want    string
	}{
		{"exit 0", false, "ok"},
		{"echo broken; exit 1", false, "exit status 1, it said: broken"},
		{"exit 7", false, "exit status 7"},
		{"exit 1", true, "exit status 1"},
		{"exit 0", true, "ok"},
		{"exit 12", true, "ok, weight 10"},
		{"exit 2", true, "ok, weight 0"},
		{"sleep 60", true, "it took too long and was stopped"},
	} {
		timeout := time.Minute
		if c.shell == "sleep 60" {
			timeout = 100 * time.Millisecond
		}

		misc := &Misc{Command: []string{"/bin/sh", "-c", c.shell}, User: must.UserName(), Dynamic: c.dynamic, Timeout: timeout}
		got := probeOnce(t, Check{Kind: KindMisc, Misc: misc})
		if got != c.want {
			t.Errorf("%s, dynamic %v: %s, want %s", c.shell, c.dynamic, got, c.want)
		}
	}
}

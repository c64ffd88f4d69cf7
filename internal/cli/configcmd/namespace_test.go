package configcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/test/must"
)

// TestCheckInNamespace: an upgrade must not move a working director, or leave one that can't start.
func TestCheckInNamespace(t *testing.T) {
	t.Parallel()

	file := filepath.Join(t.TempDir(), "k.conf")
	must.NoError(t, os.WriteFile(file, []byte("instance a\nnet_namespace drover-test-absent\n"), 0o644))
	c, _, err := config.Load(file, config.Options{})
	must.NoError(t, err)

	env := &ui.Env{MayDropRoot: true}
	for want, running := range map[string]director.Running{
		":2: net_namespace: the director would move":      {Snapshot: &status.Snapshot{Config: file}, Version: "0.3.0"},
		":2: net_namespace: the director would not start": {},
	} {
		r := checkInNamespace(env, c, &running)
		if r.Harm != plan.Loses || !strings.Contains(fmt.Sprint(r.Findings), want) {
			t.Errorf("got %+v, want %q", r, want)
		}
	}

	if r := checkInNamespace(env, &config.Config{}, &director.Running{}); r != nil {
		t.Errorf("without the keyword: %+v", r)
	}
}

package script

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestStartsTakeTurns fills the gate, so it can't run in parallel.
func TestStartsTakeTurns(t *testing.T) {
	started := filepath.Join(t.TempDir(), "started")
	for range cap(starting) {
		starting <- struct{}{}
	}

	ended := make(chan error, 1)
	go func() {
		_, err := Run(t.Context(), Command{Args: []string{"touch", started}, User: must.UserName()})
		ended <- err
	}()

	must.Eventually(t, "the script to wait or end", func() bool {
		stacks := make([]byte, 1<<20)
		stacks = stacks[:runtime.Stack(stacks, true)]
		return len(ended) > 0 || bytes.Contains(stacks, []byte("gate.pass"))
	})
	if _, err := os.Stat(started); err == nil {
		t.Error("the script has started out of turn")
	}

	for range cap(starting) {
		<-starting
	}
	must.NoError(t, <-ended)
	must.Get(os.Stat(started))
}

package system

import (
	"errors"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// TestDownEndsWhatOthersStarted: Down also ends what "drover lab start" began since. A director
// that survived would load its data path again.
func TestDownEndsWhatOthersStarted(t *testing.T) {
	t.Parallel()

	c := newCluster(t, lab.Config{Family: lab.V4})
	other, err := lab.Open(c.Config.Name)
	must.NoError(t, err)
	must.NoError(t, errors.Join(other.StopServer(t.Context(), "rs1"), other.StartServer(t.Context(), "rs1")))

	server := (&cluster{Lab: other, t: t}).process("rs1")
	if err := c.Down(); err != nil || server.Alive() {
		t.Errorf("Down: %v; rs1 still runs: %t", err, server.Alive())
	}
}

package ipvs

import (
	"io/fs"
	"net"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// daemonCalls records an E for each Ensure, and an S for each StopDaemon.
type daemonCalls string

func (c *daemonCalls) Ensure(lvs.SyncDaemon) error {
	*c += "E"
	return nil
}

func (c *daemonCalls) StopDaemon(lvs.SyncRole) error {
	*c += "S"
	return nil
}

func TestDaemonFollowsItsInterface(t *testing.T) {
	t.Parallel()

	var calls daemonCalls
	k := DaemonKeeper{daemons: &calls}
	for _, step := range []struct {
		index int // 0: the interface is missing
		want  daemonCalls
	}{{4, "E"}, {4, "E"}, {0, "E"}, {9, "SE"}, {9, "E"}} {
		calls = ""
		k.find = func(string) (*net.Interface, error) {
			if step.index == 0 {
				return nil, fs.ErrNotExist
			}
			return &net.Interface{Index: step.index}, nil
		}

		if err := k.Ensure(); err != nil || calls != step.want {
			t.Errorf("index %d: calls %q, error %v; want %q", step.index, calls, err, step.want)
		}
	}
}

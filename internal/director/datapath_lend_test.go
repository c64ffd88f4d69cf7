package director

import (
	"errors"
	"io/fs"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// TestLender: it lends once a second while a service has syn_proxy, and goes on without a data path.
func TestLender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lent atomic.Int32
		l := newLender(func() error {
			lent.Add(1)
			return fs.ErrNotExist
		})
		go func() {
			if err := l.Run(t.Context()); err != nil {
				t.Error(err)
			}
		}()
		for _, step := range []struct {
			flags lvs.ServiceFlags
			want  int32
		}{{lvs.ProxyProtocol, 0}, {lvs.SynProxy, 3}, {0, 0}} {
			c := &config.Config{VirtualServers: make([]config.VirtualServer, 2)}
			c.VirtualServers[1].Template.Flags = step.flags
			l.Set(c)
			<-time.After(3*time.Second + time.Millisecond)
			if got := lent.Swap(0); got != step.want {
				t.Errorf("flags %v: %d packets in 3 s, want %d", step.flags, got, step.want)
			}
		}

		failing := newLender(func() error { return fs.ErrPermission })
		failing.needed.Store(true)
		if err := failing.Run(t.Context()); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("Run returns %v, want the failure", err)
		}
	})
}

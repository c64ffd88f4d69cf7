package director

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/director/failover"
)

// startStandby is the part that has the VIPs until the virtual routers speak for them. A new data
// path gets them before its first service. Otherwise a booting director that is also a real server
// would balance the MASTER's packets again, for a moment.
type startStandby struct {
	first sync.Once
	vips  atomic.Pointer[[]failover.VIP]
}

// Set takes the VIPs of the first configuration.
func (s *startStandby) Set(c *config.Config) {
	s.vips.Store(nil)
	s.first.Do(func() { s.vips.Store(new(failover.VIPsAtStart(c))) })
}

// Run waits until ctx ends.
func (*startStandby) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Status returns nil.
func (*startStandby) Status() any { return nil }

// take returns the VIPs at its first call, and none later.
func (s *startStandby) take() (all []datapath.VIP) {
	if vips := s.vips.Swap(nil); vips != nil {
		for _, v := range *vips {
			all = append(all, datapath.VIP(v))
		}
	}
	return all
}

package failover

import (
	"errors"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A movedRouter is a fake MASTER of VI_1. When it yields, another host takes over if there is one.
type movedRouter struct {
	alone bool

	mu     sync.Mutex // protects status
	status vrrp.Status
}

func (r *movedRouter) Status() []vrrp.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return []vrrp.Status{r.status}
}

func (r *movedRouter) Yield(_ string, s vrrp.Handover, _ string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.status.Handover = s
	r.status.State = vrrp.Backup
	time.AfterFunc(62*time.Millisecond, func() { // between two polls
		r.mu.Lock()
		defer r.mu.Unlock()

		if r.alone || !s.Active {
			r.status.State = vrrp.Master
			return
		}

		r.status.LastAdvert = vrrp.LastAdvert{Addr: netip.MustParseAddr("192.0.2.2"), Priority: 100, At: time.Now()}
	})
}

// TestFailover: a virtual router can be handed over and taken back, and stays if no other director takes it.
func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router := &movedRouter{status: vrrp.Status{State: vrrp.Master}}
		router.status.Name = "VI_1"
		router.status.Settings.Interval = 100 * time.Millisecond

		d := mover{router}
		root := status.Cause{By: "root"}
		if _, err := d.GiveUp(t.Context(), "VI_2", time.Time{}, root); !errors.Is(err, status.ErrNoInstance) {
			t.Errorf("one that is not there: %v", err)
		}
		if _, err := d.TakeBack(t.Context(), "VI_1", root); err == nil || err.Error() != "VI_1 was not moved from this director: there is nothing to take back" {
			t.Errorf("taken back too early: %v", err)
		}

		moved, err := d.GiveUp(t.Context(), "VI_1", time.Time{}, root)
		if err != nil || moved.Master != netip.MustParseAddr("192.0.2.2") || moved.Took != 62*time.Millisecond {
			t.Errorf("given up: %+v, %v", moved, err)
		}
		if _, err := d.GiveUp(t.Context(), "VI_1", time.Time{}, root); err == nil || err.Error() != "VI_1 is BACKUP here: run this on the director that is MASTER" {
			t.Errorf("given up twice: %v", err)
		}
		if _, err := d.TakeBack(t.Context(), "VI_1", root); err != nil || router.Status()[0].State != vrrp.Master {
			t.Errorf("taken back: %v", err)
		}

		router.alone = true
		if _, err := d.GiveUp(t.Context(), "VI_1", time.Time{}, root); err == nil || err.Error() != "no other director has taken over VI_1: it is MASTER here again after 65ms" {
			t.Errorf("with nobody there: %v", err)
		}
		if router.Status()[0].Handover.Active {
			t.Error("it stands back with nobody there")
		}
	})
}

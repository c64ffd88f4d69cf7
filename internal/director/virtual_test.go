package director

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/status"
	"github.com/drover-lvs/drover/internal/vrrp"
)

// A fakeRouter notes what is asked of it.
type fakeRouter struct {
	sets  int
	ended bool
	tell  func(vrrp.Change)
}

func (r *fakeRouter) Run(ctx context.Context) {
	<-ctx.Done()
	r.tell(vrrp.Change{Name: "VI_1", From: vrrp.Master, To: vrrp.Init, Priority: 150, Why: "stopped"})
	r.ended = true
}
func (r *fakeRouter) Refresh()                         {}
func (r *fakeRouter) Yield(string, vrrp.Stand, string) {}
func (r *fakeRouter) Set(*config.Config)               { r.sets++ }
func (r *fakeRouter) Status() []vrrp.Status {
	return []vrrp.Status{{Instance: vrrp.Instance{Name: "VI_1", Settings: vrrp.Settings{Priority: 150}}, State: vrrp.Master, Priority: 140}}
}

// TestVirtualRouters: the director starts them after its services, tells of their changes in keepalived's words, gives them each
// configuration, and ends them before itself.
func TestVirtualRouters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11))
		s.config.VRRP.Instances = []config.Instance{{Name: "VI_1", Notify: config.Notify{TellDeleted: true}}}
		router := &fakeRouter{}
		s.router = router
		router.tell = func(c vrrp.Change) { s.director.Changed(c) }
		s.run()
		s.told = nil
		s.director.Changed(vrrp.Change{Name: "VI_1", From: vrrp.Backup, To: vrrp.Master, Priority: 150, Why: "no advert in time"})
		s.director.Changed(vrrp.Change{Name: "VI_1", From: vrrp.Master, To: vrrp.Failed, Priority: 150, Why: "eth0 is down"})
		s.director.Changed(vrrp.Change{Name: "VG", Group: true, To: vrrp.Failed})
		synctest.Wait()
		alarm := &vrrp.Alarm{Problem: vrrp.SplitBrain, What: "two are MASTER", Advice: "look"}
		s.director.Changed(vrrp.Change{Name: "VI_1", Alarm: alarm})
		s.director.Changed(vrrp.Change{Name: "VI_1", Alarm: &vrrp.Alarm{Problem: vrrp.SplitBrain, Over: true, What: "two are MASTER"}})
		synctest.Wait()
		s.wantsTold("changes", "(VI_1) Entering MASTER STATE", "(VI_1) Entering FAULT STATE", "VRRP_Group(VG) Syncing instances to FAULT state",
			"(VI_1) ALARM: two are MASTER", "(VI_1) It is over: two are MASTER")
		snapshot, err := s.director.Snapshot(t.Context())
		if err != nil || len(snapshot.VRRP) != 1 || snapshot.VRRP[0].State != "MASTER" || snapshot.VRRP[0].Priority != 140 || snapshot.VRRP[0].Base != 150 {
			t.Errorf("snapshot %+v, %v", snapshot.VRRP, err)
		}
		if err := s.director.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.told = nil
		with, without := s.config, *s.config
		without.VRRP.Instances = nil
		s.config = &without
		if err := s.director.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.director.Changed(vrrp.Change{Name: "VI_1", From: vrrp.Master, To: vrrp.Init, Priority: 150, Why: "stopped"})
		synctest.Wait()
		if !slices.ContainsFunc(s.told, func(e status.Event) bool { return e.State == "DELETED" && e.Origin.Instance != nil }) {
			t.Errorf("a reload took the instance away, which is not told: %+v", s.told)
		}
		s.config = with
		if err := s.director.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.told = nil
		s.end()
		if !router.ended || router.sets != 4 {
			t.Errorf("ended %v, %d configurations", router.ended, router.sets)
		}
		if !slices.ContainsFunc(s.told, func(e status.Event) bool { return e.State == "STOP" && e.Instance == "VI_1" }) {
			t.Errorf("the end is not told: %s", cmp.Diff(nil, s.told))
		}
		time.Sleep(time.Second)
	})
}

package failover

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// notedSync counts the changes passed to connection sync.
type notedSync struct {
	Sync
	changes int
}

func (s *notedSync) Changed(vrrp.Change) { s.changes++ }

// TestEvents: events have keepalived's wording, and point to the block whose scripts should run.
func TestEvents(t *testing.T) {
	t.Parallel()

	var got []string
	connSync := &notedSync{}
	r := &Manager{sync: connSync, config: &config.Config{}}
	r.config.VRRP = vrrpconf.VRRP{Instances: []vrrpconf.Instance{{Name: "VI_1"}}, Groups: []vrrpconf.SyncGroup{{Name: "VG"}}}
	r.oldInstances = []vrrpconf.Instance{{Name: "VI_1"}, {Name: "VI_2"}, {Name: "VI_3", Notify: vrrpconf.Notify{ReportDeleted: true}}}

	r.host.Emit = func(e status.Event) {
		got = append(got, fmt.Sprintf("%v %s %s", e.Level, e.State, e.Message))
		if e.Origin == (status.Origin{}) {
			t.Errorf("%q has no origin", e.Message)
		}
	}

	for _, c := range []vrrp.Change{
		{Name: "VI_1", To: vrrp.Master},
		{Name: "VI_1", To: vrrp.Failed},
		{Name: "VG", Group: true, To: vrrp.Failed},
		{Name: "VI_1", Alarm: &vrrp.Alarm{Problem: vrrp.SplitBrain, What: "two are MASTER"}},
		{Name: "VI_1", Alarm: &vrrp.Alarm{Problem: vrrp.SplitBrain, What: "two are MASTER", Over: true}},
		{Name: "VI_1", To: vrrp.Master, Notice: vrrp.NewPriority, Why: "from 100 to 90"},
		{Name: "VI_1", To: vrrp.Failed, Notice: vrrp.NewPriority, Why: "from 90 to 100"},
		{Name: "VI_1", To: vrrp.Init},
		{Name: "VI_1", To: vrrp.Init, Deleted: true},
		{Name: "VI_2", To: vrrp.Init, Deleted: true},
		{Name: "VI_3", To: vrrp.Init, Deleted: true},
	} {
		r.emit(c)
	}

	want := []string{
		"INFO MASTER (VI_1) Entering MASTER STATE",
		"WARN FAULT (VI_1) Entering FAULT STATE",
		"WARN FAULT VRRP_Group(VG) Syncing instances to FAULT state",
		"ERROR SPLIT_BRAIN (VI_1) ALARM: two are MASTER",
		"INFO OVER (VI_1) It is over: two are MASTER",
		"INFO MASTER_PRIORITY (VI_1) Changing effective priority from 100 to 90",
		"INFO BACKUP_PRIORITY (VI_1) Changing effective priority from 90 to 100",
		"INFO STOP (VI_1) Stopped",
		"INFO FAULT (VI_1) Deleted",
		"INFO FAULT (VI_2) Deleted",
		"INFO DELETED (VI_3) Deleted",
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
	if connSync.changes != 7 {
		t.Errorf("connection sync heard of %d changes, want the 7 of state", connSync.changes)
	}
}

// TestScriptsOfDeleted: the generic script of a deleted instance runs, and its notify_fault does not.
func TestScriptsOfDeleted(t *testing.T) {
	t.Parallel()

	script := &syntax.Script{Command: []string{"/bin/true"}}
	before := []vrrpconf.Instance{{Name: "VI_1", Notify: vrrpconf.Notify{Any: script, Fault: script}}}
	e := stateEvent(vrrp.Change{Name: "VI_1", To: vrrp.Init, Deleted: true}, &vrrpconf.VRRP{}, before)
	if diff := cmp.Diff(vrrpconf.Notify{Any: script}, e.Origin.Instance.Notify); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestEventsWaitForAddresses: a script runs after the kernel has the VIPs, or after a timeout.
func TestEventsWaitForAddresses(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		got := make(chan string, 3)
		applied := make(chan struct{})
		r := &Manager{sync: &notedSync{}, config: &config.Config{}, changes: make(chan vrrp.Change, 3)}
		r.host.Emit = func(e status.Event) { got <- fmt.Sprint(e.Instance, " ", time.Since(began)) }
		r.queueChange(vrrp.Change{Name: "a", To: vrrp.Master})
		r.queueChange(vrrp.Change{Name: "b", To: vrrp.Master})

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		go r.emitChanges(ctx, func() <-chan struct{} { return applied })
		time.Sleep(time.Second)
		r.queueChange(vrrp.Change{Name: "c", To: vrrp.Master})
		applied <- struct{}{}
		if diff := cmp.Diff([]string{"a 1s", "b 1s", "c 6s"}, []string{<-got, <-got, <-got}); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

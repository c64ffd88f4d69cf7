package accounts

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

func TestDirectoryReportExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Part{}
		faults := status.DirectoryFaults{Settings: true}
		if _, err := p.takeReport(t.Context(), faults); err == nil || p.Status() != nil {
			t.Fatal("a caller that is no console can report")
		}
		if _, err := p.takeReport(control.WithCaller(t.Context(), control.Caller{Delegate: true}), faults); err != nil {
			t.Fatal(err)
		}

		<-time.After(29 * time.Second)
		var s status.Snapshot
		p.Status().(status.Section)(&s)
		if !s.Directory.Settings {
			t.Error("the snapshot lacks the report")
		}

		<-time.After(time.Second)
		if p.Status() != nil {
			t.Error("the report outlives its console")
		}
	})
}

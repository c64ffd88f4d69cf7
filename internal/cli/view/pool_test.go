package view

import (
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/clitest"
)

func TestStatusShowsWeightsByLoad(t *testing.T) {
	now := time.Now()
	server := func(name string, weight int32, w status.LoadWeight) status.ServerStatus {
		w.Base = 1
		w.Full = 20
		return status.ServerStatus{Name: name, Alive: true, Configured: 1, Weight: weight, ByLoad: &w}
	}

	cause := &status.Overload{At: now.Add(-time.Minute), Resource: status.ResourceCPU, Load: 0.98, Others: 0.3}
	var out strings.Builder
	Pool(&ui.Screen{Printer: &ui.Printer{Out: &out}}, &status.Snapshot{At: now}, &status.VirtualStatus{Quorum: true, Servers: []status.ServerStatus{
		server("a", 20, status.LoadWeight{Reporting: true, Load: 0.4}),
		server("b", 20, status.LoadWeight{}),
		server("c", 3, status.LoadWeight{Reporting: true, Load: 0.6, Cause: cause}),
	}})

	_, rows, _ := strings.Cut(out.String(), "SINCE")
	want := "a up 20 start load 40% b up 20 start no load reports c up 3 of 20 start load 60%; lowered 1m ago: CPU at 98%, others at 30%"
	clitest.Equal(t, "the servers", want, strings.Join(strings.Fields(rows), " "))
}

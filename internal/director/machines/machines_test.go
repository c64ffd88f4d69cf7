package machines

import (
	"fmt"
	"io"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/trust"
)

func agentAt(n int) *agent {
	return &agent{contact: newContact(trust.Agent, netip.AddrFrom4([4]byte{192, 0, 2, byte(n)}))}
}

func TestLifeOfAnAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := agentAt(1)
		for i, step := range []struct {
			after time.Duration
			drain string
			err   error
			want  string
		}{
			{0, "", io.EOF, "unheard"},
			{time.Second, "", trust.ErrOtherKey, "refused REFUSED"},
			{time.Second, "", nil, "answers ANSWERS"},
			{time.Second, "", io.EOF, "answers"}, // a restart
			{time.Second, "1", nil, "answers LEAVING"},
			{time.Hour, "1", nil, "answers"},
			{time.Minute, "", io.EOF, "silent SILENT"},
			{time.Minute, "", io.EOF, "silent SERVING"}, // it never came back
		} {
			time.Sleep(step.after)
			events := a.receive(time.Now(), wire.Report{DrainID: step.drain}, step.err)
			got := string(a.State)
			for _, e := range events {
				got += " " + e.State
			}

			if got != step.want {
				t.Errorf("step %d: got %q, want %q", i, got, step.want)
			}
		}
	})
}

func TestNames(t *testing.T) {
	var p Part
	for i, r := range []wire.Report{
		{ID: "a", Name: "web1"},
		{ID: "a", Name: "web1"},
		{ID: "b", Name: "localhost"},
		{ID: "c", Name: "localhost"},
		{ID: "d", Name: "x\x1b[2J"},
		{ID: "e", Name: "192.0.2.1"},
		{},
		{},
	} {
		p.agents = append(p.agents, agentAt(i+1))
		p.agents[i].receive(time.Now(), r, nil)
	}

	var got []string
	for _, m := range p.Summaries() {
		got = append(got, fmt.Sprint(m.Name, " ", len(m.Addresses)))
	}

	want := []string{"web1 2", "192.0.2.3 1", "192.0.2.4 1", "192.0.2.5 1", "192.0.2.6 1", "192.0.2.7 1", "192.0.2.8 1"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("names and addresses (-want +got):\n%s", diff)
	}
}

func TestTimesAreByOurClock(t *testing.T) {
	now := time.Now()
	theirs := now.Add(8 * time.Hour)
	a := agentAt(1)
	for _, at := range []time.Time{now, now.Add(time.Minute)} {
		a.receive(at, wire.Report{Health: status.Health{Faults: []status.Fault{{Code: status.MemoryLow, Since: theirs}}}}, nil)
	}

	d := peer{snapshot: &status.Snapshot{At: theirs, VRRP: []status.RouterStatus{{Since: theirs}}}}
	d.note(now, nil)
	if diff := cmp.Diff([]time.Time{now, now}, []time.Time{a.report.Faults[0].Since, d.summary("").VRRP[0].Since}); diff != "" {
		t.Errorf("a fault's start and a peer's state (-want +got):\n%s", diff)
	}
}

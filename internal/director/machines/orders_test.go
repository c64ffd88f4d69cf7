package machines

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/trust"
)

func TestWhoGetsNoOrders(t *testing.T) {
	p := Part{plan: plan{key: trust.NewKey()}, agents: []*agent{agentAt(1), agentAt(2)}}
	p.agents[0].receive(time.Now(), wire.Report{Name: "old"}, nil)
	p.agents[1].receive(time.Now(), wire.Report{}, io.EOF)

	for name, want := range map[string]string{"old": "too old", "192.0.2.2": "is unheard", "192.0.2.3": "no machine", "": "no machine"} {
		if _, err := p.agentClient(name); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", name, err, want)
		}
	}
}

func TestEndOfAnOrderIsReportedOnce(t *testing.T) {
	a := agentAt(1)
	known := wire.Order{Switchover: &wire.Switchover{To: "db2"}}
	for _, step := range []struct {
		record wire.Record
		want   string
	}{
		{wire.Record{ID: "before our start", Order: known, State: wire.Done}, ""},
		{wire.Record{ID: "slow", Order: known, State: wire.Running}, ""},
		{wire.Record{ID: "slow", Order: known, State: wire.Done}, "DONE"},
		{wire.Record{ID: "slow", Order: known, State: wire.Done}, ""},
		{wire.Record{ID: "quick", Order: known, State: wire.Failed, Error: "\ntwo\nlines"}, "FAILED two lines"},
		{wire.Record{ID: "of a newer kind", State: wire.Done}, ""},
	} {
		var got strings.Builder
		for _, e := range a.receive(time.Now(), wire.Report{Orders: &wire.Offer{Records: []wire.Record{step.record}}}, nil) {
			got.WriteString(e.State + e.Reason)
		}

		if got.String() != step.want {
			t.Errorf("%s, %s: got %q, want %q", step.record.ID, step.record.State, &got, step.want)
		}
	}
}

package report

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/control"
)

func TestUnusedIsFresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p part
		say := func(director, server string) {
			p.drain.receive(route{from: director}, wire.Question{Unused: wire.Unused{{Server: server}}})
		}
		say("dead long ago", "db1")
		time.Sleep(time.Minute)
		say("just died", "db2")
		say("alive", "db3")
		time.Sleep(time.Millisecond)
		time.AfterFunc(time.Second, func() { say("alive", "db4") })

		got, err := p.listUnused(t.Context(), control.None{})
		if diff := cmp.Diff(wire.Unused{{Server: "db4"}, {Server: "db2"}}, got); diff != "" || err != nil {
			t.Errorf("%v (-want +got):\n%s", err, diff)
		}
		if diff := cmp.Diff(wire.Unused{{Server: "db2"}}, p.drain.status().unused("alive")); diff != "" {
			t.Errorf("for an order of one director (-want +got):\n%s", diff)
		}
	})
}

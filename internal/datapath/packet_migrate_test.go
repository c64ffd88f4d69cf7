package datapath

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestSharesPacketsWithIPVS pins what package migrate relies on: which packets reach ip_vs while both have a service.
func TestSharesPacketsWithIPVS(t *testing.T) {
	for _, f := range families {
		for forwarding, port := range forwardings {
			t.Run(f.vip.String()+" "+forwarding.String(), func(t *testing.T) {
				r := newScene(t)
				r.tune("reschedule_conn", "0")
				reply := f.reply(lvs.TCP)
				theirs := f.request(lvs.TCP, port)
				theirs.flags = "A"
				r.passes("a connection of ip_vs", r.front, theirs.frame(t))
				r.passes("its reply", r.back, reply.frame(t))

				ours := r.openConnection(f, lvs.TCP, port)
				must.NoError(t, r.table.Flush())
				r.passes("a new client without services", r.front, f.otherClient(lvs.TCP, port).frame(t))
				r.drops("a connection that ip_vs may lack", r.front, ours.frame(t))
				left, err := r.table.Connections()
				if err != nil || len(left) != 1 || left[0].Destination.Addr() != f.server {
					t.Errorf("without services the table has %+v, %v", left, err)
				}

				r.tune("expire_nodest_conn", "1")
				r.passes("a connection that ip_vs has got", r.front, ours.frame(t))
				r.passes("its reply afterwards", r.back, reply.frame(t))
			})
		}
	}
}

package pools

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

func TestLoadWeights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := func(byLoad bool) config.VirtualServer {
			vs := virtual(1, 11, 12, 13)
			vs.WeightByLoad = byLoad
			vs.Quorum = 3
			return vs
		}

		s := newScene(t, pool(true))
		s.run()
		defer s.end()

		wants := func(when, want string) {
			t.Helper()

			snapshot, err := s.daemon.Snapshot(t.Context())
			must.NoError(t, err)
			v := snapshot.VirtualServers[0]

			got := ""
			for _, d := range s.table.services[0].Destinations {
				got = fmt.Sprint(d.Weight, " ") + got // the newest comes first
			}

			got += fmt.Sprint("sum ", v.Sum)
			if v.Servers[2].ByLoad != nil {
				got += fmt.Sprintf(", %d%% of %d", v.Servers[2].ByLoad.Percent, v.Servers[2].ByLoad.Full)
			}
			if got != want {
				t.Errorf("%s: got %q, want %q", when, got, want)
			}
		}

		reload := func(byLoad bool) {
			s.director.Set(&config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{pool(byLoad)}})
		}
		slow := status.ServerID{VirtualServer: "[192.0.2.1]:tcp:80", RealServer: "[198.51.100.13]:tcp:80"}
		override := func(weight *int32) {
			_, err := s.director.Override(t.Context(), status.ServerQuery{RealServer: slow.RealServer}, status.Cause{}, func(o status.Override) status.Override {
				o.Weight = weight
				return o
			})
			must.NoError(t, err)
		}

		wants("at first", "1 1 1 sum 3, 100% of 1")
		s.reported = nil
		must.NoError(t, s.director.SetLoadWeights(t.Context(), map[status.ServerID]status.LoadWeight{slow: {Percent: 15}}))
		wants("lowered", "20 20 3 sum 3, 15% of 20")
		s.wantsEvents("lowered")
		reload(true)
		wants("after a reload", "20 20 3 sum 3, 15% of 20")
		override(new(int32(2)))
		wants("with an override", "1 1 2 sum 4, 100% of 2")
		override(nil)
		reload(false)
		wants("without the keyword", "1 1 1 sum 3")
	})
}

package pool

import (
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestByLoad(t *testing.T) {
	for _, row := range []struct {
		name     string
		weights  []int32
		percents []int
		want     []int32
	}{
		{"none is lowered", []int32{3, 2, 1}, []int{100, 100, 100}, []int32{3, 2, 1}},
		{"small weights are scaled", []int32{3, 2, 1}, []int{100, 100, 5}, []int32{60, 40, 1}},
		{"no further than needed", []int32{10, 10}, []int{100, 15}, []int32{20, 3}},
		{"large weights are not", []int32{65535, 100}, []int{100, 15}, []int32{65535, 15}},
		{"0 stays 0", []int32{1, 1, 0}, []int{100, 50, 50}, []int32{20, 10, 0}},
		{"only an idle server is lowered", []int32{1, 0}, []int{100, 50}, []int32{1, 0}},
	} {
		vs := &config.VirtualServer{}
		is := State{}
		for _, w := range row.weights {
			vs.RealServers = append(vs.RealServers, config.RealServer{Destination: lvs.Destination{Weight: w}})
			is.Servers = append(is.Servers, ServerState{Alive: true, Weight: w})
		}

		var got []int32
		for _, s := range ByLoad(vs, is, row.percents).Servers {
			got = append(got, s.Weight)
		}

		if !slices.Equal(got, row.want) {
			t.Errorf("%s: got %v, want %v", row.name, got, row.want)
		}
	}
}

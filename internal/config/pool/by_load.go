package pool

import (
	"math"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
)

// resolution is the least weight that can be lowered in steps of 5 percent. It is no higher because
// wrr sends bursts that grow with the weights.
const resolution = 20

// LoadScale returns the factor for all weights of a pool whose servers keep the given percentages
// of them. It is 1 unless a serving server is lowered and the file's weights are too small for
// that.
func LoadScale(vs *config.VirtualServer, is State, percents []int) int32 {
	lowered := false
	least := int32(resolution)
	for i, s := range is.Servers {
		lowered = lowered || s.Alive && s.Weight > 0 && percents[i] < 100
		if w := vs.RealServers[i].Destination.Weight; w > 0 {
			least = min(least, w)
		} else if s.Weight > 0 { // from a check or an override
			least = min(least, s.Weight)
		}
	}

	if !lowered {
		return 1
	}

	return (resolution + least - 1) / least
}

// ByLoad returns the state from which to compute a pool's services, if its servers keep the given percentages of their
// weights. The quorum stays as it is, and no weight falls to 0.
func ByLoad(vs *config.VirtualServer, is State, percents []int) State {
	scale := LoadScale(vs, is, percents)
	is.Servers = slices.Clone(is.Servers)
	for i := range is.Servers {
		if s := &is.Servers[i]; s.Weight > 0 {
			s.Weight = max(1, int32(math.Round(float64(s.Weight*scale)*float64(percents[i])/100)))
		}
	}

	return is
}

package doctor

import (
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// checkMarks finds the services of firewall marks that none of Drover's rules can set. Under ip_vs too much can set a
// mark to tell.
func checkMarks(f *Facts) (problems []status.Problem) {
	for i := range f.Services {
		s := &f.Services[i]
		sets := func(r lvs.MarkRule) bool {
			setsNoOtherBits := r.Value&r.Mask&^s.Mark == 0
			canYieldMark := r.Value == s.Mark || r.Mask != ^uint32(0)
			familyMatches := r.Family() == 0 || r.Family() == s.Family
			return r.Value != 0 && setsNoOtherBits && canYieldMark && familyMatches
		}
		// A program on this host can mark its own packets.
		if f.IPVS ||
			s.Mark == 0 ||
			config.IsCheckMark(s.Mark) ||
			slices.ContainsFunc(f.Marks, sets) ||
			s.Stats.Rate.InBPS > 0 {
			continue
		}

		problems = append(problems, f.describe(problem.MarkUnset, status.Values{
			"mark":    strconv.Itoa(int(s.Mark)),
			"command": "drover mark import",
		}))
	}

	return problems
}

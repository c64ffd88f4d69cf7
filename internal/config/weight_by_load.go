package config

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

var weightByLoadRows = keyword.Table[Builder]{
	parse.Once("weight_by_load",
		"Drover's own: a server that its agent reports as much busier than the others gets less "+
			"weight; for wrr, wlc, sed, nq and twos",
		func(b *Builder, s *syntax.Statement) {
			if on, ok := b.Boolean(s); ok {
				b.virtual.WeightByLoad = on
				b.virtual.weightByLoadAt = s.At
			}
		}),
}

// proportional lists the schedulers that share connections in proportion to the weights. The others
// ignore weights, read them as a rank or a limit, or move clients when a weight changes.
var proportional = []string{"wrr", "wlc", "sed", "nq", "twos"}

// resolveWeightByLoad switches weight_by_load off, with a warning, where it can't work.
func (b *Builder) resolveWeightByLoad(v *virtualBuild) {
	switch {
	case !v.WeightByLoad:
		return
	case !slices.Contains(proportional, v.Template.Scheduler):
		b.Warn(v.weightByLoadAt, "weight_by_load", "lvs_sched %s: expected one of %s: it is ignored",
			v.Template.Scheduler, strings.Join(proportional, " "))
	case !b.HasLoadReports:
		b.Warn(v.weightByLoadAt, "weight_by_load",
			"it needs the agents' reports, and so drover { machines { ... } }: it is ignored")
	default:
		return
	}

	v.WeightByLoad = false
}

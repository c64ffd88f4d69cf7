package ipvsadm

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A schedulerFlag maps a flag name that -b accepts to its bit in the service's flags.
type schedulerFlag struct {
	name      string
	scheduler string // the only scheduler that accepts it; empty: any
	bit       lvs.ServiceFlags
}

var schedulerFlags = []schedulerFlag{
	{"flag-1", "", lvs.SchedFlag1},
	{"flag-2", "", lvs.SchedFlag2},
	{"flag-3", "", lvs.SchedFlag3},
	{"sh-fallback", "sh", lvs.SchedFlag1},
	{"sh-port", "sh", lvs.SchedFlag2},
	{"mh-fallback", "mh", lvs.SchedFlag1},
	{"mh-port", "mh", lvs.SchedFlag2},
}

const anySchedulerFlag = lvs.SchedFlag1 | lvs.SchedFlag2 | lvs.SchedFlag3

// readSchedulerFlags parses the argument of -b, once the scheduler is known. It skips empty names, but refuses an
// argument of only commas: ipvsadm 1.31 crashes on that, and changes nothing.
func (p *parser) readSchedulerFlags() error {
	if p.flagsNames != "" && strings.Trim(p.flagsNames, ",") == "" {
		return refuse("invalid scheduler flag `%s'", p.flagsNames)
	}

	scheduler := p.service.Scheduler
	if scheduler == "" {
		scheduler = defaultScheduler
	}

	for name := range strings.SplitSeq(p.flagsNames, ",") {
		if name == "" {
			continue
		}

		i := slices.IndexFunc(schedulerFlags, func(f schedulerFlag) bool { return f.name == name })
		if i < 0 {
			return refuse("invalid scheduler flag `%s'", name)
		}

		if s := schedulerFlags[i].scheduler; s != "" && s != scheduler {
			return refuse("incompatible scheduler flag `%s'", name)
		}

		p.service.Flags |= schedulerFlags[i].bit
	}

	return nil
}

// schedulerFlagNames returns the names of a service's scheduler flags. sh and mh have their own names for the
// first two, and no third flag.
func schedulerFlagNames(svc *lvs.Service) string {
	owner := ""
	if svc.Scheduler == "sh" || svc.Scheduler == "mh" {
		owner = svc.Scheduler
	}

	var names []string
	for _, f := range schedulerFlags {
		if f.scheduler == owner && svc.Flags&f.bit != 0 {
			names = append(names, f.name)
		}
	}

	return strings.Join(names, ",")
}

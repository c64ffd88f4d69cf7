package survey

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// maxClockDifference keeps logs, restores to a time and the times of shared files in order.
const maxClockDifference = 2 * time.Second

// timeServices are Debian's packages that set the clock. Each has a unit of its name.
var timeServices = []string{"chrony", "ntpsec", "openntpd", "ntpd-rs", "ntp", "systemd-timesyncd"}

// TimeService returns the package and unit that sets the machine's clock, or that deploy installs for it.
func (f Facts) TimeService() string {
	for _, name := range timeServices {
		if f.Packages[name] != "" {
			return name
		}
	}
	return "systemd-timesyncd"
}

// LacksTimeService reports whether starting TimeService may correct the clock.
func (f Facts) LacksTimeService() bool {
	return f.Unsynchronized && !f.Container && !slices.Contains(f.Units, f.TimeService())
}

// clock compares the machine's clock with the median of all, so that one wrong clock gives one finding.
func (c *checker) clock() {
	if c.Unsynchronized && !c.Container && !c.LacksTimeService() {
		c.note("clock", "%s runs, but has not synchronized the clock. Let it reach a time server, on UDP port 123.",
			c.TimeService())
	}

	others := slices.SortedFunc(slices.Values(c.site.Machines), func(a, b site.Machine) int {
		return int((c.all[a.Name].Clock - c.all[b.Name].Clock).Milliseconds())
	})
	median := others[len(others)/2].Name
	ahead := c.Clock - c.all[median].Clock
	if ahead.Abs() <= maxClockDifference+c.ClockGap+c.all[median].ClockGap {
		return
	}

	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}

	if c.LacksTimeService() || c.all[median].LacksTimeService() {
		c.note("clock", "its clock is %v %s that of %s. Deploy starts a time service, and waits for it.",
			ahead.Abs().Round(time.Second), direction, median)
		return
	}

	c.stop("clock", "its clock is %v %s that of %s. Run NTP on both: timedatectl set-ntp true",
		ahead.Abs().Round(time.Second), direction, median)
}

// zone checks that a job is due at the same moment on all web servers. Otherwise each zone would run it.
func (c *checker) zone() {
	if !c.Has(site.Web) || len(c.site.AllJobs()) == 0 {
		return
	}
	if first := c.site.With(site.Web)[0].Name; c.Zone != c.all[first].Zone {
		c.stop("clock", "its time zone is not that of %s, so cron jobs would run twice. Run timedatectl set-timezone, and restart cron.", first)
	}
}

package cli

import (
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/text/walltime"
)

// useTimeZone makes local times agree with date(1), whatever form TZ has. It must run before any goroutine starts.
func useTimeZone() {
	if tz := os.Getenv("TZ"); tz != "" {
		time.Local, errTimeZone = walltime.Zone(tz)
	}
}

// errTimeZone is why local times are in UTC although TZ is set, or nil.
var errTimeZone error

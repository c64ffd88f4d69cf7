package machines

import (
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// longestCgroup limits the path of a cgroup in a report, in characters.
const longestCgroup = 200

// boundUsage limits the figures of an untrusted report to their ranges.
func boundUsage(u *status.Usage) {
	shares := []*float64{&u.CPU, &u.Steal, &u.SoftIRQ, &u.Link, &u.Pressure.CPU, &u.Pressure.Memory, &u.Pressure.IO}
	if l := u.Limit; l != nil {
		shares = append(shares, &l.Used, &l.Throttled)
		l.Cores = min(max(l.Cores, 0), 1<<16)
		name := []rune(strings.Map(printable, l.Group))
		l.Group = string(name[:min(len(name), longestCgroup)])
	}

	for _, share := range shares {
		*share = min(max(*share, 0), 1)
	}
}

func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '?'
}

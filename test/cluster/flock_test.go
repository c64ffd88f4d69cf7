package cluster

import (
	"fmt"
	"strings"
	"testing"
)

// flockLines are command lines for both flock(1) and drover lock, with the exit status that each must have. In a line
// with two locks, the outer one holds while the inner one asks.
var flockLines = map[string]int{
	"LOCK job true":                                0,
	"LOCK job sh -c 'exit 7'":                      7,
	"LOCK job -c 'exit 3'":                         3,
	"LOCK job --command 'exit 3'":                  3,
	"LOCK job -c ''":                               0,
	"LOCK job -c 'kill -TERM $$'":                  143,
	"LOCK job -c 'kill -KILL $$'":                  137,
	"LOCK job -c no-such-program":                  127,
	"SHELL=/bin/false LOCK job -c true":            1,
	"SHELL= LOCK job -c true":                      0,
	"LOCK job no-such-program":                     69,
	"LOCK job ./drover.conf":                       69,
	"LOCK job ./no-shebang 4":                      4,
	"PATH=$PATH:. LOCK job no-shebang 4":           4,
	"echo 5 | LOCK job -c 'read n; exit $n'":       5,
	"LOCK job -c 'echo >&7' 7>/dev/null":           0,
	"LOCK -- job true":                             0,
	"LOCK -o -e --verbose job true":                0,
	"LOCK -E 9 job false":                          1,
	"LOCK job LOCK -n other true":                  0,
	"LOCK job LOCK -n job true":                    1,
	"LOCK job LOCK --nb job true":                  1,
	"LOCK job LOCK --nonblocking job true":         1,
	"LOCK job LOCK -w 0 job true":                  1,
	"LOCK job LOCK -w.1 -E 9 job true":             9,
	"LOCK job LOCK --wait=0.1 job true":            1,
	"LOCK job LOCK -n -w 600 job true":             1,
	"LOCK job LOCK -nE0 job false":                 0,
	"LOCK job LOCK -sn job true":                   1,
	"LOCK -s job LOCK -sn job true":                0,
	"LOCK -s job LOCK -xn job true":                1,
	"LOCK -s job LOCK -x -s -n job true":           0,
	"LOCK -s job LOCK --shared -e -n job true":     1,
	"LOCK job LOCK --nonb --conflict=8 job true":   8,
	"LOCK --excl job LOCK --sh --time .1 job true": 1,
	"LOCK --help":                                  0,
	"LOCK":                                         64,
	"LOCK job":                                     64,
	"LOCK job -c":                                  64,
	"LOCK job -c true more":                        64,
	"LOCK -Z job true":                             64,
	"LOCK --no job true":                           64,
	"LOCK -w soon job true":                        64,
	"LOCK -w '' job true":                          64,
	"LOCK -E 256 job true":                         64,
	"LOCK -E -1 job true":                          64,
	"LOCK -E 0x10 job true":                        64,
	"LOCK job LOCK -n -E 010 job true":             10,
}

func TestSlowLockBesideFlock(t *testing.T) {
	t.Parallel()

	m := Up(t, "lvs1:director").Machines[0]
	m.Run(`echo 'exit $1' > no-shebang; chmod +x no-shebang`)

	for line, want := range flockLines {
		for _, program := range []string{"flock", "drover lock"} {
			script := strings.ReplaceAll(line, "LOCK", program)
			if out := m.Run("set +e; " + script + "; echo status $?"); !strings.HasSuffix(out, fmt.Sprintf("status %d\n", want)) {
				t.Errorf("%s: want status %d, got:\n%s", script, want, out)
			}
		}
	}
}

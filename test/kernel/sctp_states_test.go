//go:build kernel61

package kernel

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// sctpWays lead to each SCTP state that packets can reach: by NAT, and by direct routing, which
// shows only the client's.
var sctpWays = map[string][]string{
	"-m": {
		"> INIT", sctpHandshake, "", "> INIT,> INIT", "> INIT,< INIT-ACK", "> INIT,< INIT-ACK,> COOKIE-ECHO", "> INIT,< INIT",
		"> INIT,< INIT,> INIT-ACK", "> INIT,< COOKIE-ECHO", sctpHandshake + ",< SHUTDOWN", sctpHandshake + ",> SHUTDOWN",
		"> INIT,< SHUTDOWN-ACK", "> INIT,< ABORT", "> INIT,> ABORT",
	},
	"-g": {"> INIT", "> INIT,> COOKIE-ECHO", "", "> INIT,> INIT", "> INIT,> INIT-ACK", "> INIT,> COOKIE-ECHO,> SHUTDOWN", "> INIT,> ABORT"},
}

// compareSCTPStates sends each kind of chunk from each side in each state. Without -soak it takes only the first state.
func (p *pair) compareSCTPStates(t *testing.T) {
	for method, ways := range sctpWays {
		for _, way := range amount(ways[:1], ways) {
			for _, side := range map[string][]string{"-m": {">", "<"}, "-g": {">"}}[method] {
				lines := []string{
					"$ ipvsadm -A --sctp-service 192.0.2.7:PORT0 -s rr",
					"$ ipvsadm -a --sctp-service 192.0.2.7:PORT0 -r 198.51.100.1:PORT1 " + method,
				}

				if way == "" {
					lines = append(lines, "tune sloppy_sctp 1")
				}

				for n, chunks := range anyChunks {
					for step := range strings.SplitSeq(strings.TrimPrefix(way+","+side+" "+chunks, ","), ",") {
						lines = append(lines, fmt.Sprintf("%s sctp 203.0.113.5:%d 192.0.2.7:PORT0 %s 17",
							step[:1], 2000+n, step[2:]))
					}
				}

				if err := p.converse(p.freshPorts(), lines); err != nil {
					t.Errorf("%s, after %q, then %s: %v", method, way, side, err)
				}

				must.NoError(t, p.unset())
			}
		}
	}

	must.NoError(t, p.flush())
}

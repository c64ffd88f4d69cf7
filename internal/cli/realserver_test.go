package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRealserverWrongInput(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	const wrong = "wrong configuration of the real server: "
	for _, test := range []struct{ line, want string }{
		{"realserver rise", `unknown command "rise" for realserver`},
		{"realserver up", `realserver up: expected at least one --vip ADDRESS`},
		{"realserver up --vip 192.0.2", `--vip 192.0.2: expected an IPv4 or IPv6 address`},
		{"realserver up --vip 127.0.0.1", wrong + `VIP 127.0.0.1: expected a unicast address`},
		{"realserver up --vip 224.0.0.1", wrong + `VIP 224.0.0.1: expected a unicast address`},
		{"realserver up --vip fe80::1%lo", wrong + `VIP fe80::1%lo: expected a unicast address`},
		{"realserver up --vip 192.0.2.100 now", `drover realserver up takes no arguments, got "now"`},
		{"realserver up --vip 192.0.2.100 --tunnel gre", wrong + `tunnel "gre": expected none, xdp or kernel`},
		{"realserver up --vip 192.0.2.100 --tunnel xdp --tunnel-port 0", `--tunnel-port 0: expected 1 to 65535`},
		{"realserver up --vip 192.0.2.100 --tunnel xdp --tunnel-port gue", `--tunnel-port gue: expected 1 to 65535`},
		{"realserver up --vip 192.0.2.100 --tunnel-port 6080", wrong + `a tunnel's port without a tunnel: expected xdp or kernel`},
		{"realserver up --vip 192.0.2.100 --tunnel kernel --source 192.0.2.1", wrong + `a list of directors without the tunnel xdp: only that looks at it`},
		{"realserver up --vip 192.0.2.100 --tunnel xdp --source x", `--source x: expected an IPv4 or IPv6 address`},
		{"realserver up --vip 192.0.2.100 --interface eth0", wrong + `an interface without a tunnel or a segment size to clamp`},
		{"realserver up --vip 192.0.2.100 --clamp-mss=big", `--clamp-mss big: expected a number of bytes`},
		{"realserver up --vip 192.0.2.100 --clamp-mss=12", wrong + `segment size 12: expected 64 to 65495`},
		{"realserver up --vip 192.0.2.100 --clamp-mss 1400", `--clamp-mss 1400: expected an equals sign: --clamp-mss=1400`},
		{"realserver up --vip 192.0.2.100 --tunnel xdp --hook fast", wrong + `hook "fast": expected xdp, tc or auto`},
		{"realserver down all", `drover realserver down takes no arguments, got "all"`},
		{"realserver status all", `drover realserver status takes no arguments, got "all"`},
	} {
		t.Run(test.line, func(t *testing.T) {
			status, stdout, stderr := runDrover(strings.Fields(test.line)...)
			got := fmt.Sprintf("%d %s%s", status, stdout, stderr)
			if diff := cmp.Diff("2 drover: "+test.want+"\n", got); diff != "" {
				t.Errorf("status and output (-want +got):\n%s", diff)
			}
		})
	}
}

package failover

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestNoAccept checks that a MASTER with no_accept answers ARP for its VIP but accepts no packet
// for it, as keepalived does. The next director removes the rules of a killed one, and a clean stop
// leaves none.
func TestNoAccept(t *testing.T) {
	t.Parallel()

	for _, who := range []string{"keepalived", "drover"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()

			d := newDuo(t)
			more := "version 3\n advert_int 0.1\n %s\n virtual_ipaddress {\n 192.0.2.100/32\n }"

			try := func(when, said string, answers bool) {
				t.Helper()

				eventually(t, limit, func() string {
					if refused, text := d.isRefused(low, duoVIP); refused != answers {
						return fmt.Sprintf("%s: %s: %s", when, said, text)
					}

					// On a busy machine, isRefused may time out before it has sent anything.
					out, err := exec.Command("ip", "-n", d.node(low), "neigh", "show", duoVIP).CombinedOutput()
					if err != nil || !strings.Contains(string(out), "lladdr") {
						return fmt.Sprintf("%s: the VIP's MAC: %v: %s", when, err, out)
					}

					return ""
				})
			}

			d.start(high, who, fmt.Sprintf(more, "no_accept"), 150)
			d.wants(duoVIP, high, "begun")
			try("begun", "no_accept", false)
			if who == "drover" { // keepalived's rules outlive it, and drop on
				d.end(high, unix.SIGKILL)
			} else {
				d.end(high, unix.SIGTERM)
			}

			d.start(high, who, fmt.Sprintf(more, "accept"), 150)
			try("begun again", "accept", true)
			d.end(high, unix.SIGTERM)

			out, err := exec.Command("ip", "netns", "exec", d.node(high), "nft", "list", "tables").CombinedOutput()
			if err != nil || who == "drover" && len(out) > 0 {
				t.Errorf("after the end: %v: %s", err, out)
			}
		})
	}
}

// isRefused reports whether addr resets a connection to a closed port. It also returns the output of the attempt.
func (d *duo) isRefused(from, addr string) (bool, string) {
	d.t.Helper()
	return refuses(exec.Command("ip", "netns", "exec", d.node(from), "timeout", "1", "bash", "-c", askDiscard(addr)))
}

// askDiscard returns a bash command that connects to a closed port.
func askDiscard(addr string) string { return "exec 3<>/dev/tcp/" + addr + "/9" }

func refuses(cmd *exec.Cmd) (bool, string) {
	out, err := cmd.CombinedOutput()
	return strings.Contains(string(out), "refused"), fmt.Sprintf("%v: %s", err, out)
}

package failover

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

// keep runs a full director on a host, as its systemd unit would.
func (d *duo) keep(n, text string) {
	d.t.Helper()

	file := filepath.Join(d.folder, n+".conf")
	must.NoError(d.t, os.WriteFile(file, []byte(text), 0o644))
	log, err := os.Create(filepath.Join(d.folder, n+".log"))
	must.NoError(d.t, err)
	defer log.Close()

	cmd := exec.Command("ip", "netns", "exec", d.node(n), system.Program(), "director", "-l", "-f", file)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append(os.Environ(), "DROVER_RUN="+filepath.Join(d.folder, "run"))
	must.NoError(d.t, cmd.Start())
	d.runs[n] = cmd
}

// TestDeadDirector kills a director that has no virtual_server, and so no data path. Its VIPs must
// still expire, leaving keepalived as their only holder. The host's other addresses in the same
// subnets must stay, and so must their routes.
func TestDeadDirector(t *testing.T) {
	t.Parallel()

	for _, row := range []struct{ name, vip, addresses string }{
		{"v4", duoVIP, "192.0.2.100/24\n 198.51.100.100/24"},
		{"v6", duoVIP6, "fe80::100/64\n 2001:db8::100/64"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			d := newDuo(t)
			ip(t, "-n "+d.node(high)+" address add 2001:db8::1/64 dev eth0 nodad")
			more := "version 3\n advert_int 0.2\n virtual_ipaddress {\n " + row.addresses + "\n }"
			ip(t, "-n "+d.node(high)+" address add 198.51.100.1/24 dev eth0")

			before := d.rest(high)
			ip(t, "-n "+d.node(high)+" address del 198.51.100.1/24 dev eth0")
			d.keep(high, "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority 150\n "+more+"\n}\n")
			d.wants(row.vip, high, "alone")
			d.start(low, "keepalived", more, 100)
			ip(t, "-n "+d.node(high)+" address add 198.51.100.1/24 dev eth0") // after the VIP, which is the first of its network
			time.Sleep(5 * time.Second)                                       // more than a lifetime
			d.wants(row.vip, high, "renewed")
			d.end(high, unix.SIGKILL)
			d.wants(row.vip, low, "the higher was killed")
			eventually(t, limit, func() string { // the networks of VIPs may take a moment longer
				return cmp.Diff(before, d.rest(high))
			})
		})
	}
}

// rest returns a host's permanent addresses and its routes.
func (d *duo) rest(n string) string {
	d.t.Helper()

	var all strings.Builder
	for _, line := range []string{"-o address show dev eth0 permanent", "-4 route show", "-6 route show"} {
		out, err := exec.Command("ip", append([]string{"-n", d.node(n)}, strings.Fields(line)...)...).CombinedOutput()
		if err != nil {
			d.t.Fatalf("%v: %s", err, out)
		}
		all.Write(out)
	}

	return all.String()
}

//go:build kernel61

package kernel

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

const hookedService = `virtual_server 192.0.2.7 53 {
  protocol UDP
  lvs_sched rr
  lvs_method NAT
  real_server 198.51.100.1 53 {
  }
}
`

// checkHookRepair removes the data path's filters under a running director, which must attach them
// again. Linux 6.1 has no TCX links, so any tc command can remove them.
func checkHookRepair(t *testing.T, d *director) {
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(hookedService), 0o644))
	d.startDirector(t, "-f", file)
	must.Eventually(t, "the director's service", func() bool { return strings.Contains(d.saved(t), "198.51.100.1:53") })

	hooked := func() bool {
		return strings.Contains(d.output(t, "", "tc", "filter", "show", "dev", "front", "ingress"), "drover")
	}
	for i, command := range []string{"filter del dev front ingress", "qdisc del dev front clsact"} {
		if !hooked() {
			t.Fatalf("front has no filter before tc %s", command)
		}

		d.output(t, "", "tc", strings.Fields(command)...)
		must.Eventually(t, "a new filter after tc "+command, hooked)

		for _, direction := range []string{">", "<"} {
			s, err := parseStep(fmt.Sprintf("%s udp 203.0.113.5:%d 192.0.2.7:53 - 0", direction, 4000+i), 0)
			must.NoError(t, firstError(err, d.forward(s.packet)))
		}

		if to := d.delivered[fmt.Sprintf("203.0.113.5:%d 192.0.2.7:53udp", 4000+i)].address; to.String() != "198.51.100.1:53" {
			t.Errorf("after tc %s, a datagram went to %v, want 198.51.100.1:53", command, to)
		}
	}
}

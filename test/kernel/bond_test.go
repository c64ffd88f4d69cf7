//go:build kernel61

package kernel

import (
	"testing"

	"github.com/drover-lvs/drover/test/devices"
)

// TestBondFailover: connections outlive the failover of a bond that changes its MAC, as they do with ip_vs.
func TestBondFailover(t *testing.T) {
	for _, hook := range amount([]string{"tc"}, []string{"ip_vs", "tc", "xdp"}) {
		t.Run(hook, func(t *testing.T) {
			site := devices.NewBondSite(t, "bond")
			if hook == "ip_vs" {
				site.UseIPVS(t, "ipvsadm")
			} else {
				site.UseDrover(t, program, hook)
			}

			site.CheckFailover(t)
		})
	}
}

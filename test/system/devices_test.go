package system

import (
	"slices"
	"strconv"
	"testing"

	"github.com/drover-lvs/drover/test/devices"
	"github.com/drover-lvs/drover/test/tier"
)

func newSite(t *testing.T, rows ...devices.Row) *devices.Site {
	t.Helper()
	return devices.NewSite(t, program, labPrefix()+strconv.Itoa(int(labsMade.Add(1))), rows)
}

// TestSlowDevices runs the device matrix. test/kernel has it too, with cards, and always with VLANs and bonds.
func TestSlowDevices(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	rows := slices.Concat(devices.Virtual, []devices.Row{
		{In: devices.Prepared, Out: devices.Prepared},
		{In: devices.Prepared, Out: devices.Veth, Tunnels: true}, // these two take no frames from XDP
		{In: devices.Prepared, Out: devices.Bridge},
	})

	for _, kind := range []devices.Kind{devices.VLAN, devices.Bond} {
		if kind.Exists(t) {
			rows = append(rows, devices.Row{In: kind, Out: kind})
		} else {
			t.Logf("NOT RUN on this host: its kernel has no %s devices", kind)
		}
	}

	site := newSite(t, rows...)
	site.Load(t)
	t.Run("a device that comes later", func(t *testing.T) { site.CheckLateDevice(t, devices.Prepared, devices.Macvlan) })
	site.Check(t)
	site.CheckRefused(t, "tun0", "tuntap add tun0 mode tun")
}

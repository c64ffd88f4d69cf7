//go:build kernel61

package kernel

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/test/devices"
)

// TestDevices runs the device matrix, with the cards that run.sh has QEMU emulate.
func TestDevices(t *testing.T) {
	if out, err := exec.Command("modprobe", "-a", "tun", "virtio_net", "e1000").CombinedOutput(); err != nil {
		t.Fatalf("modprobe: %v: %s", err, out)
	}

	// make test has the virtual devices, on the host's kernel.
	virtual := amount([]devices.Row{{In: devices.Veth, Out: devices.Veth, Tunnels: true}}, devices.Virtual)
	site := devices.NewSite(t, os.Getenv("DROVER"), "devices", slices.Concat(virtual, []devices.Row{
		{In: devices.VLAN, Out: devices.VLAN},
		{In: devices.Bond, Out: devices.Bond},
		{In: devices.Virtio, Out: devices.Virtio, Tunnels: true},
		{In: devices.E1000, Out: devices.E1000},
		{In: devices.Virtio, Out: devices.E1000},
		{In: devices.VirtioBond, Out: devices.VirtioVLAN},
	}))

	site.Bulk = amount(1<<20, site.Bulk)
	site.Load(t)
	t.Run("a device that comes later", func(t *testing.T) { site.CheckLateDevice(t, devices.Virtio, devices.Macvlan) })
	site.Check(t)
	site.CheckRefused(t, "wg0", "link add wg0 type wireguard")
}

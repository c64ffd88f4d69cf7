package realserver

import (
	"net/netip"
	"path/filepath"
	"reflect"
	"testing"
)

func TestKeeping(t *testing.T) {
	v4 := netip.MustParseAddr("192.0.2.100")
	v6 := netip.MustParseAddr("2001:db8::100")

	asked := Config{VIPs: []netip.Addr{v4}, Tunnel: None, Record: filepath.Join(t.TempDir(), "record")}
	want := Config{VIPs: []netip.Addr{v6}, Tunnel: XDP, Ports: []uint16{6080}, ClampMSS: true, MSS: 1400, QuietPorts: []uint16{80}, Record: asked.Record}
	if err := saveConfig(want); err != nil {
		t.Fatal(err)
	}

	want.VIPs = []netip.Addr{v6, v4}
	if got, err := asked.Keeping(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

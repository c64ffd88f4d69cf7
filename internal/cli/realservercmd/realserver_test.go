package realservercmd

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/test/must"
)

func TestKeptTunnelAllowsItsFlags(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	record, err := realserver.DefaultRecord()
	must.NoError(t, err)
	must.NoError(t, os.MkdirAll(filepath.Dir(record), 0o755))
	must.NoError(t, os.WriteFile(record, []byte(`{"asked": {"Tunnel": "xdp"}}`), 0o644))

	cfg, err := upFlags{
		vips: []string{"192.0.2.100"}, tunnel: "none",
		interfaces: []string{"wan0"}, ports: []string{"6080"}, sources: []string{"192.0.2.1"},
	}.config()
	must.NoError(t, err)

	if _, err := completeConfig(cfg, true); err != nil {
		t.Errorf("with --keep: %v", err)
	}
	if _, err := completeConfig(cfg, false); err == nil {
		t.Error("without --keep, a tunnel's flags are accepted without a tunnel")
	}
}

func TestRealserverStatusFits(t *testing.T) {
	long := strings.Repeat("many words ", 20)
	s := &realserver.Status{
		Tunnel: realserver.XDP, Problems: []string{long + "; run: this"},
		Counters: []realserver.Counter{{Name: "reassembly", Verdict: "hold", Help: long, Value: 1 << 50}},
	}
	for n := range 300 {
		i := datapath.Interface{Name: fmt.Sprint("eth", n), Index: n + 2, Hook: "tc", Why: "no XDP", Detail: long}
		s.Interfaces = append(s.Interfaces, i)
	}

	var text bytes.Buffer
	must.NoError(t, printStatus(&ui.Printer{Out: &text}, s))
	for line := range strings.SplitSeq(text.String(), "\n") {
		if len(line) > 80 {
			t.Fatalf("a line has %d columns: %.100s", len(line), line)
		}
	}
}

func TestPrintRealserver(t *testing.T) {
	var text bytes.Buffer
	err := printStatus(&ui.Printer{Out: &text}, &realserver.Status{
		VIPs: []netip.Addr{netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8:2::100")}, Tunnel: realserver.XDP,
		Ports: []uint16{6080, 6081}, LeftToTC: 5,
		Interfaces: []datapath.Interface{
			{Name: "eth0", Index: 2, Hook: "xdp", Why: "its driver has XDP"},
			{Name: "eth1", Index: 3, Hook: "tc", Why: "its driver refused XDP", Detail: "no memory", Remedy: []string{"try again"}},
		},
		MSS4: 1400, MSS6: 1380, Clamped: 1234,
		Counters: []realserver.Counter{
			{Name: "gue", Verdict: "decap", Help: "taken out of GUE", Value: 7},
			{Name: "ecn", Verdict: "drop", Help: "congestion"},
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	want := `Real server
  VIPs on lo      192.0.2.100, 2001:db8:2::100
  tunnel          xdp
  ports of GUE    6080 6081
  attached to     eth0 (XDP), eth1 (TC)
  hook            eth0 uses XDP: its driver has XDP
  hook            eth1 uses TC: its driver refused XDP (no memory)
  unpacked at TC  5 packets, because the driver hid their headers from XDP
  segment sizes   at most 1400 (IPv4), 1380 (IPv6); 1,234 lowered

To give eth1 XDP, which may reset its link
  try again

Packets
  verdict  counter  packets  meaning
  decap    gue            7  taken out of GUE
  drop     ecn            0  congestion
`

	if diff := cmp.Diff(want, text.String()); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

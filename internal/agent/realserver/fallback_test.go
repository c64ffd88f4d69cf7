package realserver

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"

	"github.com/drover-lvs/drover/test/must"
)

func withoutBPF(t *testing.T) {
	probe := lacksBPF
	lacksBPF = func() bool { return true }
	t.Cleanup(func() { lacksBPF = probe })
}

// TestClampWithoutBPF follows the rules from Up to Down. test/doctor sends packets through them on Linux 5.10.
func TestClampWithoutBPF(t *testing.T) {
	withoutBPF(t)
	cfg := newServer(t)
	cfg.Tunnel = None
	cfg.Ports = nil
	cfg.ClampMSS = true
	s := up1(t, cfg)
	check(t, "segment sizes", [2]uint32{1412, 1392}, [2]uint32{s.MSS4, s.MSS6})
	check(t, "problems", 0, len(s.Problems))

	before, _ := readFacts(cfg)
	must.Run(t, "nft", "flush", "ruleset")
	after, _ := readFacts(cfg)
	check(t, "drift", 1, len(before.changed(after)))
	s, err := ReadStatus(cfg.Record)
	must.NoError(t, err)
	check(t, "segment size and problems without the table", [2]int{0, 1}, [2]int{int(s.MSS4), len(s.Problems)})

	up1(t, cfg)
	plain := Config{VIPs: cfg.VIPs, Record: cfg.Record}
	check(t, "segment size", uint32(0), up1(t, plain).MSS4)
	check(t, "rules without a clamp", false, hasRules())
	up1(t, cfg)
	if err := Down(plain); err != nil || hasRules() {
		t.Errorf("Down left the rules (%v)", err)
	}
}

// TestRefusalsWithoutBPF: what can't be done as safely is refused, and changes nothing.
func TestRefusalsWithoutBPF(t *testing.T) {
	withoutBPF(t)
	cfg := newServer(t)
	t.Setenv("PATH", "")

	for want, sources := range map[string][]netip.Addr{"accept any sender": {netip.MustParseAddr("198.51.100.1")}, "install nftables": nil} {
		cfg.Sources = sources
		if _, err := Up(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}

		s, err := ReadStatus(cfg.Record)
		if err != nil || len(s.VIPs)+len(s.Devices)+len(s.Problems) > 0 {
			t.Errorf("afterwards: %+v (%v)", s, err)
		}
	}
}

func TestLacksHelper(t *testing.T) {
	for missing, want := range map[asm.BuiltinFunc]bool{
		asm.FnXdpLoadBytes:        true,
		asm.FnSkbAdjustRoom:       true,
		asm.FnMapLookupPercpuElem: false, // only a director needs it
	} {
		got := lacksHelper(func(_ ebpf.ProgramType, helper asm.BuiltinFunc) error {
			if helper == missing {
				return ebpf.ErrNotSupported
			}
			return nil
		})

		check(t, "falls back without "+missing.String(), want, got)
	}
}

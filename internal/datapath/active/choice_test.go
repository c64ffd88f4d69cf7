package active

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestChoose(t *testing.T) {
	const timers = "BPF timers"
	onIPVS := Choice{IPVS, "of before"}
	onBPF := Choice{BPF, "of before"}
	for name, row := range map[string]struct {
		facts
		want string // empty: an error
	}{
		"a new kernel":                      {facts{}, "BPF, because the kernel has all that it needs"},
		"an old kernel":                     {facts{lacking: timers}, "ip_vs, because the kernel lacks BPF timers"},
		"after keepalived":                  {facts{inherits: true}, "ip_vs, because it already had this configuration's services"},
		"by hand":                           {facts{wanted: IPVS, earlier: onBPF}, "ip_vs, because it was chosen by hand"},
		"by hand, after keepalived":         {facts{wanted: BPF, inherits: true}, "BPF, because it was chosen by hand"},
		"by hand, on an old kernel":         {facts{wanted: BPF, lacking: timers}, ""},
		"a restart with another preference": {facts{running: onBPF, wanted: IPVS}, "BPF, because of before"},
		"a reboot into a new kernel":        {facts{earlier: onIPVS}, "ip_vs, because this site ran on it before"},
		"a reboot into an old kernel":       {facts{earlier: onBPF, lacking: timers}, ""},
		"a BPF site with an old table":      {facts{earlier: onBPF, inherits: true}, "BPF, because this site ran on it before"},
	} {
		got, err := choose(row.facts)
		if (err != nil) != (row.want == "") || err == nil && got.String() != row.want {
			t.Errorf("%s: got %v, %v; want %q", name, got, err, row.want)
		}
	}
}

func TestSwitch(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	t.Setenv("STATE_DIRECTORY", t.TempDir())

	stored := readRecord(filepath.Join("testdata", "datapath_host.json"))
	if want := withoutBPF("BPF timers"); stored != want {
		t.Fatalf("the sample: got %v, want %v", stored, want)
	}

	for _, c := range []Choice{stored, {Kind: BPF}} {
		if err := Switch(c); err != nil || Current() != c {
			t.Errorf("after a switch to %v: %v, %v", c, Current(), err)
		}
		if path := lastingRecord(); path != "" && readRecord(path) != c {
			t.Errorf("the lasting record of %v: %v", c, readRecord(path))
		}
	}
}

func TestRulesAreRefusedOnIPVS(t *testing.T) {
	var table Table = kernelTable{}
	set := func(rules ...lvs.AccessRule) error {
		_, err := table.PrepareAccessRules(rules)
		return err
	}

	for _, err := range []error{set(lvs.AccessRule{Deny: true}), table.SetAccessLimit(lvs.AccessLimit{Rate: 1}), table.SetMarks([]lvs.MarkRule{{}}), table.CheckStandby()} {
		if !errors.As(err, new(*NeedsBPFError)) {
			t.Errorf("got %v, want a refusal", err)
		}
	}

	if err := errors.Join(set(), table.SetAccessLimit(lvs.AccessLimit{}), table.SetMarks(nil)); err != nil {
		t.Errorf("no rules: %v", err)
	}
}

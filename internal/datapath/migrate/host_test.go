package migrate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

func TestUnusableJournal(t *testing.T) {
	h := &Machine{folder: t.TempDir()}
	for text, want := range map[string]string{
		"": "damaged", `{"format":1,"to":"b`: "damaged", `{"format":1}`: "damaged", `{"format":2,"to":{}}`: "later version",
	} {
		if err := os.WriteFile(h.journalPath(), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := h.Journal(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestSwitchWithoutAStateFolder(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	t.Setenv("STATE_DIRECTORY", filepath.Join(os.DevNull, "drover")) // not even root can make it

	h := &Machine{}
	for range 2 {
		if err := h.Switch(active.IPVS); err != nil || h.Current() != active.IPVS {
			t.Fatalf("on %s: %v", h.Current(), err)
		}
	}

	if namespace.Name() != "" && len(h.Warnings) != 1 { // a namespace without a name has no lasting record
		t.Errorf("warnings: %q", h.Warnings)
	}
	if err := h.Forget(); err != nil {
		t.Error(err)
	}
}

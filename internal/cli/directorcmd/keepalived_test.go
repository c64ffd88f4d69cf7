package directorcmd

import (
	"io"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/test/must"
)

// TestKeepalivedOptions starts the director with all options that keepalived 2.2.7 has.
func TestKeepalivedOptions(t *testing.T) {
	cmd := DaemonCommand(&ui.Env{Stderr: io.Discard})
	err := cmd.ParseFlags(strings.Fields("-f x -P -C -B --all -l -D -S 3 -G -u 022 -X -V -I -R -n -d -p x -r x -c x -a -b x -x -A x -m -M x -e -i x -s x"))
	must.NoError(t, err)

	var warnings strings.Builder
	warnOfKeepalivedOptions(&ui.Env{Stderr: &warnings}, cmd.Flags())
	if !strings.Contains(warnings.String(), "--no_bfd") {
		t.Errorf("warnings: %s", &warnings)
	}
}

package active

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestDamagedRecords(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	folder, err := ownFolder()
	must.NoError(t, errors.Join(err, makeFolder(folder)))

	path := filepath.Join(folder, recordFile)
	if isDamaged(path) {
		t.Error("a missing record counts as damaged")
	}

	for _, text := range []string{"", `{"kind":"ip_`, "\x00\x00", `{"kind":"of a later version"}`} {
		must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		if got := Current(); got.Kind != IPVS || !isDamaged(path) {
			t.Errorf("%q: the data path is %v, damaged: %v", text, got, isDamaged(path))
		}
	}
}

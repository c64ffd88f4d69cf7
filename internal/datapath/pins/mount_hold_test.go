package pins

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestHoldPins: when one lab ends, the mount stays for another that has loaded nothing yet.
func TestHoldPins(t *testing.T) {
	need.Root(t)

	t.Setenv("DROVER_RUN", filepath.Join(t.TempDir(), "run"))
	first, second := t.TempDir(), t.TempDir()
	if err := errors.Join(Hold(first), Hold(second), os.Remove(first), Unmount()); err != nil || !Mounted() {
		t.Errorf("with one holder left: mounted is %t, %v", Mounted(), err)
	}
	if err := errors.Join(os.Remove(second), Unmount()); err != nil || Mounted() {
		t.Errorf("with none left: mounted is %t, %v", Mounted(), err)
	}
}

func TestUnmountWaitsForAReader(t *testing.T) {
	need.Root(t)

	t.Setenv("DROVER_RUN", filepath.Join(t.TempDir(), "run"))
	must.NoError(t, Mount())
	reader, err := os.Open(Root())
	must.NoError(t, err)
	time.AfterFunc(100*time.Millisecond, func() { reader.Close() })
	if err := Unmount(); err != nil || Mounted() {
		t.Errorf("mounted is %t, %v", Mounted(), err)
	}
}

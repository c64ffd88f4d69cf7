package attach

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

// mountedFolder returns the folder of a new network namespace, on a BPF file system of the test's own.
func mountedFolder(t *testing.T) pins.Folder {
	t.Helper()

	links.PrivateRun(t)
	links.Enter(t)
	must.NoError(t, pins.Mount())

	f, err := pins.Own(pins.Director)
	must.NoError(t, err)
	return f
}

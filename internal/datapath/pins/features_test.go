package pins

import (
	"errors"
	"fmt"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestReadFeatures(t *testing.T) {
	links.Enter(t)
	for i := range 40 { // more than the first datagram of a dump holds
		links.AddVeth(t, fmt.Sprint("a", i), fmt.Sprint("b", i))
	}

	features, err := readFeatures()
	must.NoError(t, err)

	reported := exec.CommandContext(t.Context(), "genl", "ctrl", "get", "name", netdevFamily).Run() == nil
	for name, want := range map[string]bool{"lo": false, "a0": reported, "a39": reported} {
		if got := features[links.Device(t, name).Attrs().Index]&driverRuns != 0; got != want {
			t.Errorf("%s runs XDP: %v, want %v", name, got, want)
		}
	}
}

func TestDumpReportsARefusal(t *testing.T) {
	if _, err := dump(unix.GENL_ID_CTRL, unix.CTRL_CMD_UNSPEC); !errors.Is(err, unix.EOPNOTSUPP) {
		t.Errorf("got %v, want %v", err, unix.EOPNOTSUPP)
	}
}

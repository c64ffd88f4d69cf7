package pins

import (
	"os/exec"
	"testing"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestReadFeatures(t *testing.T) {
	links.Enter(t)
	links.AddVeth(t, "a", "b")
	features, err := readFeatures()
	must.NoError(t, err)
	reported := exec.CommandContext(t.Context(), "genl", "ctrl", "get", "name", netdevFamily).Run() == nil
	for name, want := range map[string]bool{"lo": false, "a": reported} {
		if got := features[links.Device(t, name).Attrs().Index]&driverRuns != 0; got != want {
			t.Errorf("%s runs XDP: %v, want %v", name, got, want)
		}
	}
}

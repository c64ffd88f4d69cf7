package verdict

import (
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestDirectoryFaults(t *testing.T) {
	down := []string{"ldaps://dc1.example.com"}
	for want, faults := range map[status.Code]status.DirectoryFaults{
		problem.DirectoryDown: {Down: down}, problem.DirectoryServerDown: {Down: down, Usable: true}, problem.DirectorySettings: {Usable: true, Settings: true},
	} {
		v := Of(&status.Snapshot{Directory: faults})
		if v.Level != status.Warning || len(v.Problems) != 1 || v.Problems[0].Code != want {
			t.Errorf("got %+v, want %s", v, want)
		}
	}
}

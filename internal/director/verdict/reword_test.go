package verdict

import (
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestPlaceCure(t *testing.T) {
	for cure, want := range map[string]string{
		"bring a replica back, or run: drover mariadb alone":             `bring a replica back, or run "drover mariadb alone" on db1`,
		"fix the cause; then on db3, run: drover mariadb rejoin --clone": `fix the cause; then run "drover mariadb rejoin --clone" on db3`,
		"see drover mariadb status":                                      `see "drover mariadb status" on db1`,
		"install a version that fits":                                    "install a version that fits",
	} {
		if got := placeCure(status.Values{"advice": cure, "server": "db1", "machine": "db2"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package survey

import (
	"context"
	"fmt"
	"os/exec"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// firewalled is a machine on which timeout stands in for the connection: 192.0.2.13 drops all but port 80.
type firewalled struct{}

func (firewalled) Output(ctx context.Context, script string) (string, error) {
	const fake = `set -eu
timeout() {
  case $5 in
    *:80) ;;
    *.13:7420) echo 'connect: No route to host'; return 1 ;;
    *.13:*) return 124 ;;
    *) echo 'connect: Connection refused'; return 1 ;;
  esac
}
`

	out, err := exec.CommandContext(ctx, "sh", "-c", fake+script).Output()
	return string(out), err
}

func TestConnect(t *testing.T) {
	s, all := bare()
	var f Facts

	err := f.Connect(t.Context(), firewalled{}, Needed(s, s.Machines[0], all))
	got := fmt.Sprint(f.Blocked)
	want := "[192.0.2.13:7420 192.0.2.13:7421 192.0.2.13:3306]"
	if got != want || err != nil {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}

func TestOnlyNewMachinesAreTried(t *testing.T) {
	s, all := bare()
	all["rs1"] = Facts{Applied: &s}
	all["rs2"] = Facts{Applied: &s}
	s.Machines[2].Roles = []site.Role{site.Web}
	if got, want := fmt.Sprint(Needed(s, s.Machines[0], all)), "[192.0.2.13:7420 192.0.2.13:7421 192.0.2.13:80]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

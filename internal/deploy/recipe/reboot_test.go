package recipe

import (
	"context"
	"errors"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

func TestRebootLocksTheMachineAgain(t *testing.T) {
	for name, refusal := range map[string]error{
		"the lock is free":         nil,
		"another run has the lock": errors.New("another run is working"),
	} {
		t.Run(name, func(t *testing.T) {
			var locked string
			lock := func(_ context.Context, m plan.Remote) error {
				locked += m.Name
				return refusal
			}

			s := serving(site.Apache, 2)
			comeBack := find(t, Reboot(s.Site, s.facts, s.Machines[1:2], lock), "come back")

			got := plantest.New(t, "timeout() { :; }").Run(comeBack)
			if locked != "rs2" || !errors.Is(got.Err, refusal) {
				t.Errorf("locked %q with the error %v, want rs2 and %v", locked, got.Err, refusal)
			}
		})
	}
}

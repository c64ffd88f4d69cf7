package verdict

import (
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestCauseAndEffectAreOneFault(t *testing.T) {
	cause := &finding{Problem: status.Problem{What: "rs1 is off"}}
	effect := &finding{Problem: status.Problem{What: "the agent of rs1 is silent", Cause: cause.What}}
	other := &finding{Problem: status.Problem{What: "rs2 is off"}}

	if !effect.isFormOf(cause) || !cause.isFormOf(effect) {
		t.Error("a cause and its effect count as two faults")
	}
	if other.isFormOf(effect) {
		t.Error("two faults count as one")
	}
}

package examine

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// TestRejectedTunnelExplainsSilence covers a server that rejects the director's probe and not the doctor's.
func TestRejectedTunnelExplainsSilence(t *testing.T) {
	finding := func(code status.Code, address string) status.Problem {
		return status.Problem{Code: code, What: address, Values: status.Values{"address": address}}
	}

	rejects := finding(problem.TunnelNoEnd, "198.51.100.12")
	silent := finding(problem.TunnelSilent, "198.51.100.12")
	otherSilent := finding(problem.TunnelSilent, "198.51.100.13")

	got := causes([]status.Problem{silent, rejects, otherSilent})
	if diff := cmp.Diff([]status.Problem{rejects, otherSilent}, got); diff != "" {
		t.Errorf("findings (-want +got):\n%s", diff)
	}
}

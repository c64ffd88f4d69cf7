package wire

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// CheckupPath is where a director posts a Checkup. The path includes the protocol version. Both
// sides ignore fields that they don't know.
const CheckupPath = "/v1/checkup"

// A Checkup asks an agent to examine its machine as a real server. That changes nothing.
type Checkup struct {
	// Services has the TCP services for each mode: "dr", "tun" or "nat". With NAT they are the
	// server's own address and port.
	Services map[string][]netip.AddrPort `json:"services"`
}

// Findings is an agent's answer to a Checkup.
type Findings struct {
	Faults []status.Fault `json:"faults,omitempty"`
	Error  string         `json:"error,omitempty"`
}

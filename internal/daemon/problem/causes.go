package problem

import (
	"maps"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A Cause identifies one of several explanations that fit a problem's evidence. Scripts read it in
// status.Problem.Causes.
type Cause string

// The causes that several problems share.
const (
	CauseApplication    Cause = "application"     // the server's program
	CauseClient         Cause = "client"          // the client's own host or network
	CauseMTU            Cause = "mtu"             // a link that drops large packets
	CauseNoListener     Cause = "no_listener"     // nothing listens on that address and port
	CauseNoVIP          Cause = "no_vip"          // the server lacks the VIP
	CauseRouter         Cause = "router"          // a filter, route or neighbour entry of a router
	CauseServerFirewall Cause = "server_firewall" // the server's packet filter
	CauseServerOff      Cause = "server_off"      // the server, or its link, is down
	CauseServerRoute    Cause = "server_route"    // the server's routes, gateway or rp_filter
)

var causes = map[status.Code][]Cause{}

// withCauses declares the codes whose cause is not proven, with the causes that fit. The Why of
// such a code lists those, and its Advice names the command that tells them apart. A file calls it
// as "var _ = withCauses(...)".
func withCauses(fitting map[status.Code][]Cause) bool {
	maps.Copy(causes, fitting)
	return true
}

// causesOf returns the causes that fit a code, or nil if it has one proven cause, or none.
func causesOf(code status.Code) (ids []string) {
	for _, c := range causes[code] {
		ids = append(ids, string(c))
	}
	return ids
}

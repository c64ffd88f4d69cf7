package problem

import (
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// FailsClients reports whether a code means that the connections or requests of a service's clients fail.
func FailsClients(code status.Code) bool { return clientFailures()[code] || IsRequestFailure(code) }

var clientFailures = sync.OnceValue(func() map[status.Code]bool {
	codes := map[status.Code]bool{}
	for _, k := range slices.Concat(serverDelivery, clientOutcomes) {
		codes[k.Code] = k.Level != status.Notice
	}
	return codes
})

// FailSameClients reports whether two problems are views of the same failing clients: they concern one service, and
// one server or all.
func FailSameClients(a, b *status.Problem) bool {
	agree := func(name string) bool {
		return a.Values[name] == "" || b.Values[name] == "" || a.Values[name] == b.Values[name]
	}

	return FailsClients(a.Code) && FailsClients(b.Code) &&
		a.Level != status.Notice && b.Level != status.Notice &&
		agree("vip") && agree("service") && agree("protocol") && agree("address")
}

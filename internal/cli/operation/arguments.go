package operation

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/lvs"
)

// ParseService parses the name of a service. Its error exits with status 2.
func ParseService(text string) (lvs.ServiceKey, error) {
	k, err := rules.ParseService(text)
	return k, WithExitStatus(err)
}

// ParseServer reads a service and one of its servers.
func ParseServer(service, server string) (lvs.ServiceKey, netip.AddrPort, error) {
	k, addr, err := rules.ServerName{ServiceName: rules.ServiceName{Service: service}, Server: server}.Parse()
	return k, addr, WithExitStatus(err)
}

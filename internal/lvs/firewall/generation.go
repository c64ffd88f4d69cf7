package firewall

import (
	"encoding/binary"
	"os"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// A Generation says cheaply whether it is worth calling Read.
type Generation struct {
	ID     uint32 // changes with each change of nftables
	Legacy bool   // iptables-legacy has tables, and ID does not show their changes
	Empty  bool   // there are no rules to read
}

// ReadGeneration returns the generation of the calling thread's network namespace. It runs no program.
func ReadGeneration() Generation {
	var g Generation
	for _, file := range legacyTables {
		names, _ := os.ReadFile(file) // missing unless the kernel's module is loaded
		g.Legacy = g.Legacy || len(names) > 0
	}

	g.Empty = !g.Legacy
	request := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_GETGEN, 0)
	request.AddData(&nl.Nfgenmsg{})

	messages, _ := request.Execute(unix.NETLINK_NETFILTER, 0) // a kernel that does not answer has no nftables
	for _, m := range messages {
		attributes, _ := nl.ParseRouteAttr(m[min(len(m), nl.SizeofNfgenmsg):])
		for _, a := range attributes {
			if a.Attr.Type == unix.NFTA_GEN_ID && len(a.Value) == 4 {
				g.ID = binary.BigEndian.Uint32(a.Value)
			}
		}
	}

	for _, t := range nftTables() {
		g.Empty = g.Empty && t.name == ownTable
	}

	return g
}

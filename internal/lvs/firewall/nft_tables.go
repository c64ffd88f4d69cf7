package firewall

import (
	"slices"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

type nftTable struct {
	family lvs.Family // 0 unless it is ip or ip6
	name   string
	arp    bool
}

// nftTables returns the tables that can affect IP packets.
func nftTables() []nftTable {
	return slices.DeleteFunc(allNFTTables(), func(t nftTable) bool { return t.arp })
}

// allNFTTables asks the kernel for its nftables tables. firewalld writes them with a library, so
// they can exist where the nft program does not. A kernel that does not answer has none.
func allNFTTables() (tables []nftTable) {
	request := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_GETTABLE, unix.NLM_F_DUMP)
	request.AddData(&nl.Nfgenmsg{})

	messages, _ := request.Execute(unix.NETLINK_NETFILTER, 0)
	families := map[byte]lvs.Family{unix.NFPROTO_IPV4: lvs.IPv4, unix.NFPROTO_IPV6: lvs.IPv6}
	for _, m := range messages {
		if len(m) < nl.SizeofNfgenmsg {
			continue
		}

		attributes, _ := nl.ParseRouteAttr(m[nl.SizeofNfgenmsg:])
		for _, a := range attributes {
			if a.Attr.Type == unix.NFTA_TABLE_NAME {
				tables = append(tables, nftTable{families[m[0]], unix.ByteSliceToString(a.Value), m[0] == unix.NFPROTO_ARP})
			}
		}
	}

	return tables
}

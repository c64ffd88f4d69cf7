package connsync

import (
	"encoding/hex"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestOwnOptions(t *testing.T) {
	splice := lvs.Splice{Seq: 1, Timestamp: 2, ClientShift: -3, ServerShift: 4, MSS: 1460}
	for _, row := range []struct {
		name, local string
		six         bool
		splice      lvs.Splice
		options     string // as they are sent, with the padding
	}{
		{name: "FULLNAT", local: "198.51.100.200:1024", options: "20060400c63364c8"},
		{name: "NAT64", local: "198.51.100.200:1024", six: true, options: "20060400c63364c8"},
		{name: "NAT with a SYN proxy", splice: splice, options: "210c0000000100000002fd0405b40000"},
		{
			name: "the longest", local: "[2001:db8::200]:1024", six: true, splice: splice,
			options: "2012040020010db8000000000000000000000200" + "210c0000000100000002fd0405b40000",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := connection
			fixed := recordSize4
			c.Forwarding = lvs.Masquerade
			c.Splice = row.splice
			if row.local != "" {
				c.Forwarding = lvs.FullNAT
				c.Local = netip.MustParseAddrPort(row.local)
			}

			if row.six {
				c.Client = netip.MustParseAddrPort("[2001:db8::9]:4000")
				c.Virtual = netip.MustParseAddrPort("[2001:db8::1]:80")
				fixed = recordSize6
			}

			b := appendRecord(nil, &c)
			if got := hex.EncodeToString(b[fixed:]); got != row.options || len(b) > maxRecordSize {
				t.Errorf("options %s, want %s; %d bytes in all", got, row.options, len(b))
			}

			m, err := parseConnections(nil, appendRecord(b, &connection))
			if err != nil || len(m.Connections) != 2 || m.Connections[0] != c {
				t.Errorf("parsed %+v, %v; want %+v first", m, err, c)
			}

			// To an older director the option's type is as unknown as this one is to us.
			b[fixed] += 8
			if m, err := parseConnections(nil, appendRecord(b, &connection)); err != nil || m.LeftOut != 1 || len(m.Connections) != 1 {
				t.Errorf("with an unknown option: %+v, %v", m, err)
			}
			if sent := Pack(lvs.SyncDaemon{MaxLen: 1472}, []lvs.SyncedConnection{c}); len(sent) > 0 {
				t.Errorf("the protocol of ip_vs carries it: %x", sent)
			}
		})
	}
}

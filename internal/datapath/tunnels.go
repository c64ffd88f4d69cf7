package datapath

import "github.com/drover-lvs/drover/internal/lvs"

// A server's tunnel settings are packed into one word, so that no packet sees half of a change: type, flags
// << 8, port << 16. See TUNNEL_* in bpf/maps/types.h.
const (
	tunnelFlagsShift = 8
	tunnelPortShift  = 16
)

func tunnelWord(d lvs.Destination) uint32 {
	if d.Forwarding != lvs.Tunnel {
		return 0
	}
	return uint32(d.TunnelType) | uint32(d.TunnelFlags)<<tunnelFlagsShift | uint32(d.TunnelPort)<<tunnelPortShift
}

func tunnelOf(word uint32) (kind lvs.TunnelType, flags lvs.TunnelFlags, port uint16) {
	return lvs.TunnelType(word & 0xff), lvs.TunnelFlags(word >> tunnelFlagsShift & 0xff), uint16(word >> tunnelPortShift)
}

// setSource sets the outer source address of a server's tunnel. A zero source keeps the old one, because tunnelled
// connections continue after the server's forwarding method changes.
func (d *directorDest) setSource(source directorAddr) {
	if source != (directorAddr{}) && source != d.Source {
		d.Source = source
	}
}

// sourceFor returns the director's address towards a server, or zero if none is known. It is the source of tunnels, of
// FULLNAT without local addresses, and of local clients that the server could not answer.
func (t *Table) sourceFor(d *directorDest) directorAddr {
	source := t.network.Source(d.address())
	if !source.IsValid() || uint8(lvs.FamilyOf(source)) != d.RipFamily {
		return directorAddr{}
	}
	return mapped(source)
}

// refreshSources looks up the source address towards every server again. A command's first change calls it, to pick up
// addresses and routes that changed since the last command.
func (t *Table) refreshSources() {
	known := map[directorAddr]directorAddr{}
	rows := t.servers()
	for i := range rows {
		d := &rows[i]
		if d.Flags&destAvailable == 0 {
			continue
		}

		source, looked := known[d.Addr]
		if !looked {
			source = t.sourceFor(d)
			known[d.Addr] = source
		}

		d.setSource(source)
	}
}

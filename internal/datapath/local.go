package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// localFlags returns the flags that mark a server as running on this host, or 0 for a remote server.
func (t *Table) localFlags(d *directorDest) uint8 {
	addr := d.address()
	switch {
	case !t.network.IsLocal(addr):
		return 0
	case addr.IsLoopback():
		return destLocal | destLoopback
	}

	return destLocal
}

// refreshLocal rechecks which servers run on this host. A command's first change calls it, to pick up addresses that
// were added or removed since the last command.
func (t *Table) refreshLocal() {
	known := map[netip.Addr]uint8{}
	rows := t.servers()
	for i := range rows {
		d := &rows[i]
		if d.Flags&destAvailable == 0 {
			continue
		}

		addr := d.address()
		flags, looked := known[addr]
		if !looked {
			flags = t.localFlags(d)
			known[addr] = flags
		}

		if d.Flags&(destLocal|destLoopback) != flags {
			d.Flags = d.Flags&^(destLocal|destLoopback) | flags
		}
	}

	t.reconcileLocal()
}

// reconcileLocal enables the translation of replies at egress if a NAT server runs on this host, and disables it
// otherwise.
func (t *Table) reconcileLocal() {
	var on uint32
	rows := t.servers()
	for i := range rows {
		d := &rows[i]
		if d.Flags&destLocal != 0 && lvs.Forwarding(d.Forwarding).Translates() {
			on = usesLocal
			break
		}
	}

	t.setUses(usesLocal, on)
}

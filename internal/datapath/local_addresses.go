package datapath

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// maxLocalSets is the number of rows in the map local_sets. Services with the same local addresses
// share a row, and row 0 is the empty set.
const maxLocalSets = lvs.MaxLocalSets + 1

// localAddresses returns the addresses in a row of the map local_sets.
func (v *view) localAddresses(row uint32) lvs.LocalAddresses {
	if row == 0 || row >= uint32(v.localSets.len()) {
		return lvs.LocalAddresses{}
	}

	set := v.localSets.at(row)
	var addrs []netip.Addr
	for _, a := range set.Addr[:min(set.Ipv4+set.Ipv6, lvs.MaxLocalAddresses)] {
		addrs = append(addrs, netip.AddrFrom16(a.Byte))
	}

	return lvs.NewLocalAddresses(addrs...)
}

// localByService returns the local addresses of the services that have some, by service ID. After
// an error in reading the services it returns only a part; its caller asks again a second later.
func (t *Table) localByService() map[uint32]map[netip.Addr]bool {
	if t.grown&groupFullNATMaps == 0 {
		return nil
	}

	byService := map[uint32]map[netip.Addr]bool{}
	byRow := map[uint32]map[netip.Addr]bool{}
	epoch := t.epoch()
	_ = t.eachService(func(key directorServiceKey, s *directorService) {
		if s.Locals == 0 || key.Epoch < epoch {
			return
		}

		if byRow[s.Locals] == nil {
			byRow[s.Locals] = map[netip.Addr]bool{}
			for _, a := range t.localAddresses(s.Locals).All() {
				byRow[s.Locals][a] = true
			}
		}

		byService[s.Id] = byRow[s.Locals]
	})

	return byService
}

func localSetOf(addrs lvs.LocalAddresses) directorLocalSet {
	set := directorLocalSet{Ipv4: uint32(len(addrs.Of(lvs.IPv4))), Ipv6: uint32(len(addrs.Of(lvs.IPv6)))}
	for i, a := range addrs.All() {
		set.Addr[i] = mapped(a)
	}
	return set
}

// stageLocal records the local addresses that the service gets with the commit.
func (s *stagedService) stageLocal(addrs lvs.LocalAddresses) {
	s.desired.Locals = 0
	s.local = addrs
}

// usesFullNAT reports whether the service's changes need the maps of FULLNAT.
func (s *stagedService) usesFullNAT() bool {
	return s.exists && (s.local.Len() > 0 || slices.ContainsFunc(s.list, func(server *stagedServer) bool {
		return lvs.Forwarding(server.dest.Forwarding) == lvs.FullNAT
	}))
}

// prepareFullNAT grows the maps of FULLNAT if the changed services need them, and writes the ports and local addresses.
// It returns lvs.ErrMemory if there are too many different sets of addresses.
func (t *Table) prepareFullNAT(changed []*stagedService) error {
	if !slices.ContainsFunc(changed, (*stagedService).usesFullNAT) {
		return nil
	}

	if err := t.grow(groupFullNATMaps); err != nil {
		return err
	}

	if err := t.writeLocalPorts(); err != nil {
		return err
	}

	rows := t.localRows()
	for _, s := range changed {
		if !s.exists || s.local.Len() == 0 {
			continue
		}

		var err error
		if s.desired.Locals, err = rows.rowFor(s.local); err != nil {
			return err
		}
	}

	return nil
}

// localRows allocates the rows of the map local_sets during one commit.
type localRows struct {
	sets  *lazyArray[directorLocalSet]
	rows  map[lvs.LocalAddresses]uint32
	taken map[uint32]bool
	last  uint32 // new rows follow this one, so that a row that a program may still be reading is not reused at once
}

func (t *Table) localRows() *localRows {
	r := &localRows{sets: t.localSets, rows: map[lvs.LocalAddresses]uint32{}, taken: map[uint32]bool{0: true}}
	for _, s := range t.stored {
		if !r.taken[s.Locals] {
			r.rows[t.localAddresses(s.Locals)] = s.Locals
			r.taken[s.Locals] = true
			r.last = max(r.last, s.Locals)
		}
	}

	return r
}

// rowFor returns the row that has these addresses, and writes them to a free one if none has.
func (r *localRows) rowFor(addrs lvs.LocalAddresses) (uint32, error) {
	if row, found := r.rows[addrs]; found {
		return row, nil
	}

	for range maxLocalSets {
		r.last = (r.last + 1) % maxLocalSets
		if !r.taken[r.last] {
			*r.sets.at(r.last) = localSetOf(addrs)
			r.rows[addrs] = r.last
			r.taken[r.last] = true
			return r.last, nil
		}
	}

	return 0, lvs.ErrMemory
}

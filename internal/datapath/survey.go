package datapath

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A survey compares the data path's hooks, interface maps and sysctls with what the host's interfaces call for. Taking one
// changes nothing, and needs no lock.
type survey struct {
	devices  *pins.Devices
	roster   roster
	from, to ifaceHooks // recorded in the map "doors", and desired
	excess   []int      // interfaces that should have a hook, but are too many
	lost     []int      // interfaces in from that lack one of their programs; lo too
	links    pinnedLinks
	natSides []int // interfaces that lead to NAT servers; known only if one may lack its hook

	newIndexes map[uint32]uint32 // of the interfaces that are back, by their old ones

	unlisted    bool // some interface is not in the roster, so a new service may need it
	staleRoster bool
	staleMaps   bool // the maps describe interfaces that have changed or are gone
	staleSysctl bool

	noRouteDrops uint64
}

// needs holds what a caller asks of a survey.
type needs struct {
	interfaces []string // they need a hook, besides those that the services use
	mayReset   bool     // a card may get XDP although it has a carrier
}

// survey reads the host's interfaces and sysctls, and returns where the data path's hooks, interface maps and
// sysctls differ from what they should be. It changes nothing.
func (f folder) survey(v *view, n needs) (s *survey, err error) {
	s = &survey{staleSysctl: !forwardingIsSet()}
	if s.devices, err = pins.ReadDevices(); err != nil {
		return nil, err
	}
	recorded, err := readUint32Map(v.maps.Doors)
	if err != nil {
		return nil, err
	}
	s.from = existingHooks(recorded, s.devices)
	before, stored, err := f.readRoster(s.devices, s.from)
	if err != nil {
		return nil, err
	}
	if s.lost, s.links, err = f.lostHooks(s.from); err != nil {
		return nil, err
	}
	if s.devices.ByIndex[loopbackIndex].Attrs().Flags&net.FlagUp == 0 {
		s.lost = append(s.lost, loopbackIndex)
	}
	s.roster, s.newIndexes = before.followed(s.devices, s.from), before.newIndexes(s.devices)
	if err := s.chooseHooks(v, n.interfaces); err != nil {
		return nil, err
	}
	s.to, s.excess = s.to.limited(s.from)
	if !n.mayReset {
		s.to = s.to.withoutResets(s.devices)
	}

	changes, err := compareDevices(v.maps, s.devices, s.from)
	if err != nil {
		return nil, err
	}
	var perCPU []uint64
	if err := v.maps.Outcomes.Lookup(uint32(directorOutcomeOUTCOME_DROP_NO_ROUTE), &perCPU); err != nil {
		return nil, fmt.Errorf("read the counters: %w", err)
	}
	for _, n := range perCPU {
		s.noRouteDrops += n
	}
	s.staleRoster = !stored || !s.roster.equal(before)
	s.staleMaps = !changes.empty() || len(recorded) != len(s.from)
	return s, nil
}

func (s *survey) needsWiring() bool { return len(s.lost) > 0 || !maps.Equal(s.from, s.to) }

func (s *survey) inSync() bool {
	return !s.needsWiring() && !s.staleRoster && !s.staleMaps && !s.staleSysctl
}

// chooseHooks decides which hook each interface should have, and stores that in s.to. It adds the interfaces that the
// services need to the roster, the list of interfaces that should have a hook.
func (s *survey) chooseHooks(v *view, also []string) error {
	s.to = s.roster.hooks(s.devices, s.from, nil, nil)
	listed := s.roster.covered(s.devices)
	s.unlisted = slices.ContainsFunc(s.devices.Receiving(), func(index int) bool { return !listed[index] })
	if !s.unlisted && !s.needsWiring() { // the usual case, which need not read the services
		return nil
	}
	addresses, err := s.devices.Addresses()
	if err != nil {
		return err
	}
	needed, err := s.neededBy(v, addresses)
	if err != nil {
		return err
	}
	for _, name := range also {
		needed = append(needed, s.devices.Entrances(s.devices.IndexOf(name))...)
	}
	s.to = s.roster.hooks(s.devices, s.from, needed, s.devices.Addressed(addresses))
	for _, index := range needed {
		if why := s.to[index]; why != 0 && !listed[index] {
			s.roster.add(s.devices.Interface(index, why))
		}
	}
	return nil
}

// neededBy returns the interfaces that the services need a hook on: those that receive packets for a service's address, and
// those on which the replies of NAT servers arrive.
func (s *survey) neededBy(v *view, addresses []pins.Address) (needed []int, err error) {
	t := &Table{view: v}
	vips := map[directorAddr]bool{}
	if err := t.eachService(func(key directorServiceKey, _ *directorService) { vips[key.Addr] = vips[key.Addr] || !key.isMark() }); err != nil {
		return nil, err
	}
	for _, a := range addresses {
		if vips[mapped(a.Addr)] {
			needed = append(needed, s.devices.NeededEntrances(a.Index)...)
		}
	}
	distinct := map[netip.Addr]bool{} // thousands of services may share a few servers
	rows := v.servers()
	for i := range rows {
		if d := &rows[i]; d.Flags&destAvailable != 0 && lvs.Forwarding(d.Forwarding).Translates() {
			distinct[d.address()] = true
		}
	}
	servers := slices.Collect(maps.Keys(distinct))
	if s.natSides, err = nexthop.Interfaces(servers); err != nil {
		return nil, err
	}
	for _, index := range s.natSides {
		needed = append(needed, s.devices.NeededEntrances(index)...)
	}
	slices.Sort(needed)
	return slices.Compact(needed), nil
}

// lostHooks returns the interfaces that lack one of the BPF programs that their hook requires. It checks the interfaces in
// the given map, and lo. It also returns the links that attach the programs.
func (f folder) lostHooks(hooks ifaceHooks) (lost []int, links pinnedLinks, err error) {
	runsXDP, links := map[int]bool{}, pinnedLinks{}
	if hooks.useXDP() {
		attached, err := pins.Attached(f.Path())
		if err != nil {
			return nil, nil, err
		}
		for pin, i := range attached {
			if runsXDP[i.Index] = true; i.Index != 0 {
				links[pin] = i.Index
			}
		}
	}
	for _, index := range append(slices.Collect(maps.Keys(hooks)), loopbackIndex) {
		whole := runsXDP[index] || !hooks.at(index, pins.XDP)
		for _, kind := range hookKinds {
			if whole && kind.wanted(hooks, index) {
				pin := f.Pin(kind.pin(index))
				if target, _, _ := pins.LinkTarget(pin); target == index { // HasTC reports an error
					links[pin] = index
					continue
				}
				var readErr error
				whole, readErr = pins.HasTC(kind.on(Interface{Index: index}), pin)
				err = errors.Join(err, readErr)
			}
		}
		if !whole {
			lost = append(lost, index)
		}
	}
	return lost, links, err
}

// pinnedLinks has the interface of each BPF link, by the path of its pin.
type pinnedLinks map[string]int

func (links pinnedLinks) attached() bool {
	for pin, index := range links {
		if target, _, _ := pins.LinkTarget(pin); target != index { // it is 0 after an error
			return false
		}
	}
	return true
}

package attach

import (
	"maps"
	"net"
	"net/netip"
	"slices"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A Survey compares the data path's hooks with what the host's interfaces call for. Taking one changes nothing, and
// Needs no lock.
type Survey struct {
	Devices    *pins.Devices
	Actual     Hooks // recorded in the map "doors"
	Desired    Hooks
	Links      Links
	NewIndexes map[uint32]uint32 // of the interfaces that are back, by their old indexes

	Unhooked map[string]error // interfaces that should have a hook and can't get it
	NoNAT    bool             // NAT servers reply on an interface in Unhooked
	Unlisted bool             // some interface is not in the roster, so a new service may need it
	StaleMap bool             // the map "doors" lists interfaces that are gone

	folder      pins.Folder
	roster      roster
	staleRoster bool
	excess      []int // interfaces that should have a hook, but are too many
	lost        []int // interfaces in Actual that lack one of their programs; lo too
	natSides    []int // interfaces that lead to NAT servers; known only if one may lack its hook
}

// A ServicesFunc returns the services' addresses, and the addresses of the servers whose replies are translated.
type ServicesFunc func() (vips map[netip.Addr]bool, natServers []netip.Addr, err error)

// Needs holds what a caller asks of a survey.
type Needs struct {
	Interfaces []string // these need a hook, besides the interfaces that the services use
	MayReset   bool     // a card may get XDP although it has a carrier
}

// TakeSurvey reads the host's interfaces, and compares them with the map "doors". It calls services
// only if an interface may lack its hook.
func TakeSurvey(f pins.Folder, doors *ebpf.Map, n Needs, services ServicesFunc) (s *Survey, err error) {
	s = &Survey{folder: f, Unhooked: map[string]error{}}
	if s.Devices, err = pins.ReadDevices(); err != nil {
		return nil, err
	}

	recorded, err := pins.ReadUint32Map(doors)
	if err != nil {
		return nil, err
	}

	s.Actual = existingHooks(recorded, s.Devices)

	before, stored, err := readRoster(f, s.Devices, s.Actual)
	if err != nil {
		return nil, err
	}

	if s.lost, s.Links, err = FindLost(f, s.Actual); err != nil {
		return nil, err
	}

	if s.Devices.ByIndex[pins.Loopback.Index].Attrs().Flags&net.FlagUp == 0 {
		s.lost = append(s.lost, pins.Loopback.Index)
	}

	s.roster = before.followed(s.Devices, s.Actual)
	s.NewIndexes = before.newIndexes(s.Devices)

	if err := s.chooseHooks(services, n.Interfaces); err != nil {
		return nil, err
	}

	s.Desired, s.excess = s.Desired.limited(s.Actual)
	if !n.MayReset {
		s.Desired = s.Desired.WithoutResets(s.Devices)
	}

	for _, index := range s.excess {
		name := s.Devices.ByIndex[index].Attrs().Name
		s.addUnhooked(pins.Interface{Index: index, Name: name}, ErrTooManyInterfaces)
	}

	s.staleRoster = !stored || !s.roster.equal(before)
	s.StaleMap = len(recorded) != len(s.Actual)
	return s, nil
}

// NeedsWiring reports whether any program has to be attached or detached.
func (s *Survey) NeedsWiring() bool { return len(s.lost) > 0 || !maps.Equal(s.Actual, s.Desired) }

// InSync reports whether the hooks, their map and the roster are all up to date.
func (s *Survey) InSync() bool { return !s.NeedsWiring() && !s.staleRoster && !s.StaleMap }

// LacksHook reports whether an interface needs a hook and has none that works.
func (s *Survey) LacksHook(index int) bool {
	_, desired := s.Desired[index]
	_, recorded := s.Actual[index]
	works := recorded && !slices.Contains(s.lost, index)

	return desired && !works || slices.Contains(s.excess, index)
}

// Missing returns the sorted names of the interfaces that should have a hook and don't exist.
func (s *Survey) Missing() []string { return s.roster.missing(s.Devices) }

// CardsWithLRO returns the names of the cards that merge packets for the desired interfaces.
func (s *Survey) CardsWithLRO() []string { return namesWithLRO(s.Devices, s.Desired) }

// KeepingTags returns the names of the desired interfaces that are VLANs with reorder_hdr off.
func (s *Survey) KeepingTags() []string { return s.Desired.keepingTags(s.Devices) }

// VLANXDP reports whether the user has asked for XDP on trunks.
func (s *Survey) VLANXDP() bool { return s.roster.VLANXDP }

// TurnOffOffloads turns LRO off below the interfaces that are about to get a hook, and the stripping of tags below those that
// are about to read tags. Other interfaces keep both: an upgrade, which leaves LRO on, must lead to no reset.
func (s *Survey) TurnOffOffloads() (warnings []string) {
	_, warnings = turnOffLRO(s.folder, s.Devices, s.Desired.addedTo(s.Actual))

	newTrunks := maps.Clone(s.Desired)
	maps.DeleteFunc(newTrunks, func(index int, _ pins.Reason) bool { return s.Actual[index].ReadsTags() })
	return append(warnings, StopStripping(s.folder, s.Devices, newTrunks)...)
}

// SaveRoster saves the roster, if it has changed.
func (s *Survey) SaveRoster() error {
	if !s.staleRoster {
		return nil
	}
	return writeRoster(s.folder, s.roster)
}

// addUnhooked records why an interface can't get its hook.
func (s *Survey) addUnhooked(i pins.Interface, why error) {
	s.Unhooked[i.Name] = why
	s.NoNAT = s.NoNAT || slices.Contains(s.natSides, i.Index)
}

// chooseHooks decides which hook each interface should have, and stores that in s.Desired. It adds
// the interfaces that the services need to the roster, the list of interfaces that should have a
// hook.
func (s *Survey) chooseHooks(services ServicesFunc, also []string) error {
	s.Desired = s.roster.hooks(s.Devices, s.Actual, nil, nil)

	listed := s.roster.covered(s.Devices)
	s.Unlisted = slices.ContainsFunc(s.Devices.Receiving(), func(index int) bool { return !listed[index] })
	if !s.Unlisted && !s.NeedsWiring() { // the usual case, which need not read the services
		return nil
	}

	addresses, err := s.Devices.Addresses()
	if err != nil {
		return err
	}

	needed, err := s.neededBy(services, addresses)
	if err != nil {
		return err
	}

	for _, name := range also {
		needed = append(needed, s.Devices.Entrances(s.Devices.IndexOf(name))...)
	}

	s.Desired = s.roster.hooks(s.Devices, s.Actual, needed, s.Devices.Addressed(addresses))
	for _, index := range needed {
		if why := s.Desired[index]; why != 0 && !listed[index] {
			s.roster.add(s.Devices.Interface(index, why))
		}
	}

	return nil
}

// neededBy returns the interfaces that the services need a hook on: where packets for a service's address arrive, and
// where the replies of NAT servers arrive.
func (s *Survey) neededBy(services ServicesFunc, addresses []pins.Address) (needed []int, err error) {
	vips, servers, err := services()
	if err != nil {
		return nil, err
	}

	for _, a := range addresses {
		if vips[a.Addr] {
			needed = append(needed, s.Devices.NeededEntrances(a.Index)...)
		}
	}

	if s.natSides, err = nexthop.Interfaces(servers); err != nil {
		return nil, err
	}

	for _, index := range s.natSides {
		needed = append(needed, s.Devices.NeededEntrances(index)...)
	}

	slices.Sort(needed)
	return slices.Compact(needed), nil
}

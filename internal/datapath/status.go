package datapath

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Status describes the data path that is loaded in a network namespace.
type Status struct {
	Kind        string          `json:"kind" jsonschema:"enum=bpf,enum=ip_vs"` // ip_vs has no interfaces, programs, maps, counters or capacity
	Why         string          `json:"why,omitempty"`                         // this kind was chosen
	Hookless    bool            `json:"hookless,omitempty"`                    // it is attached to no interface, and needs none
	Namespace   uint64          `json:"namespace"`                             // the network namespace's cookie
	Interfaces  []Interface     `json:"interfaces"`
	Down        []string        `json:"down,omitempty"`        // interfaces that are down or have no carrier
	Detached    []string        `json:"detached,omitempty"`    // interfaces whose hook was removed
	Deleted     int             `json:"deleted,omitempty"`     // attached interfaces that no longer exist
	Missing     []string        `json:"missing,omitempty"`     // the names of the deleted interfaces
	Excess      []string        `json:"excess,omitempty"`      // interfaces without a hook, because too many have one
	LRO         []string        `json:"lro,omitempty"`         // cards that have LRO on
	KeepTags    []string        `json:"keep_tags,omitempty"`   // VLANs with reorder_hdr off
	NeedTC      []Interface     `json:"need_tc,omitempty"`     // interfaces that use XDP and no longer suit it
	OtherVLANs  []string        `json:"other_vlans,omitempty"` // on attached interfaces, but not attached themselves
	VLANXDP     bool            `json:"vlan_xdp,omitempty"`    // the user has asked for XDP on cards with VLANs
	Shared      []SharedHook    `json:"shared,omitempty"`
	ThisVersion bool            `json:"this_version"` // this version of Drover loaded the programs
	Programs    []ProgramStatus `json:"programs"`
	Maps        []MapStatus     `json:"maps"`
	MemoryBytes uint64          `json:"memory_bytes"`
	Connections uint32          `json:"connections"` // entries of the table in use
	Capacity    uint32          `json:"capacity"`
	Evicted     uint64          `json:"evicted"`  // closed connections that were evicted for new ones
	HasPair     bool            `json:"has_pair"` // clients on this host are balanced; the name is the first release's
	Counters    []Counter       `json:"counters"`
	Refusals    []Refusal       `json:"device_drops,omitempty"`
}

// ProgramStatus describes one loaded BPF program.
type ProgramStatus struct {
	Name                 string `json:"name"`
	ID                   uint32 `json:"id"`
	Tag                  string `json:"tag"`
	VerifiedInstructions uint32 `json:"verified_instructions"`
	RunCount             uint64 `json:"run_count"` // 0 unless kernel.bpf_stats_enabled
}

// MapStatus describes one BPF map.
type MapStatus struct {
	Name       string `json:"name"`
	Type       string `json:"type"`
	Entries    uint32 `json:"entries"` // for a hash, those in use; for an array, all
	MaxEntries uint32 `json:"max_entries"`
	Bytes      uint64 `json:"bytes"`
}

// ReadStatus returns the status of the data path in the calling thread's network namespace, or ErrNotLoaded.
func ReadStatus() (*Status, error) {
	if err := pins.CheckPrivileges(); err != nil {
		return nil, err
	}

	var s *Status
	err := withFolder(func(f folder) (err error) {
		s, err = f.status()
		return err
	})

	return s, err
}

func (f folder) status() (*Status, error) {
	s := &Status{Namespace: f.Namespace()}
	if err := f.addInterfaces(s); err != nil {
		return nil, err
	}

	for at := range s.Interfaces {
		i := &s.Interfaces[at]
		i.EffectiveHook = cmp.Or(i.EffectiveHook, i.Hook)
		i.EffectiveWhy = cmp.Or(i.EffectiveWhy, i.Why)
	}

	s.Down = downAmong(s.Interfaces)
	if err := f.addPrograms(s); err != nil {
		return nil, err
	}

	running, err := f.pinnedMaps()
	if err != nil {
		return nil, err
	}
	defer closeMaps(running)

	if s.Maps, err = mapStatuses(running); err != nil {
		return nil, err
	}

	for _, m := range s.Maps {
		s.MemoryBytes += m.Bytes
	}

	other := (*OtherVersionError)(nil)
	if err := f.checkVersion(); errors.As(err, &other) {
		return s, nil // this version would misread the maps
	} else if err != nil {
		return nil, err
	}

	s.Capacity = capacity(running[directorMapConns])
	if s.Connections, err = connectionsInUse(running[directorMapPool], running[directorMapCredits]); err != nil {
		return nil, err
	}

	if s.Evicted, err = readEvictions(running[directorMapRooms], running[directorMapCpuBatches]); err != nil {
		return nil, err
	}

	if s.Refusals, err = readRefusals(&directorMaps{Refusals: running[directorMapRefusals]}); err != nil {
		return nil, err
	}

	faults := &directorMaps{
		Cards:    running[directorMapCards],
		Devices:  running[directorMapDevices],
		Controls: running[directorMapControls],
	}

	if err := addFallbacks(s.Interfaces, faults); err != nil {
		return nil, err
	}

	s.Counters, err = readCounters(running[directorMapOutcomes], running[directorMapLanes])
	return s, err
}

func (f folder) addPrograms(s *Status) error {
	var err error
	if s.ThisVersion, err = f.isThisVersion(); err != nil {
		return err
	}

	programs, err := f.pinnedPrograms()
	if err != nil {
		return err
	}
	defer closePrograms(programs)

	s.Programs, err = programStatuses(programs)
	return err
}

// isThisVersion reports whether this version's programs are running. If the objects' checksums differ, it compares the
// programs' tags, which may still be equal.
func (f folder) isThisVersion() (bool, error) {
	if same, err := f.isThisObject(); err != nil || same {
		return same, err
	}

	spec, err := loadDirector()
	if err != nil {
		return false, fmt.Errorf("read the director's object: %w", err)
	}

	return f.runsThisVersion(spec)
}

func programStatuses(programs map[string]*ebpf.Program) ([]ProgramStatus, error) {
	var all []ProgramStatus
	for _, name := range slices.Sorted(maps.Keys(programs)) {
		info, err := readProgramInfo(programs[name])
		if err != nil {
			return nil, err
		}

		all = append(all, ProgramStatus{
			Name:                 name,
			ID:                   info.id,
			Tag:                  hex.EncodeToString(info.tag[:]),
			VerifiedInstructions: info.verified,
			RunCount:             info.runCount,
		})
	}

	return all, nil
}

func mapStatuses(running mapSet) ([]MapStatus, error) {
	var all []MapStatus
	for _, name := range slices.Sorted(maps.Keys(running)) {
		info, err := running[name].Info()
		if err != nil {
			return nil, fmt.Errorf("look at map %s: %w", name, err)
		}

		memory, _ := info.Memlock()
		entries, err := entriesOf(running[name])
		if err != nil {
			return nil, err
		}

		all = append(all, MapStatus{
			Name:       name,
			Type:       info.Type.String(),
			Entries:    entries,
			MaxEntries: info.MaxEntries,
			Bytes:      memory,
		})
	}

	return all, nil
}

// entriesOf returns the number of keys in a hash map, or the size of any other map.
func entriesOf(m *ebpf.Map) (uint32, error) {
	if m.Type() != ebpf.Hash && m.Type() != ebpf.LRUHash {
		return m.MaxEntries(), nil
	}

	var n uint32
	var key []byte
	for {
		next, err := m.NextKeyBytes(nilIfEmpty(key))
		if err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
			return n, fmt.Errorf("count the entries of a map: %w", err)
		}
		if next == nil || n >= m.MaxEntries() {
			return n, nil
		}

		key = next
		n++
	}
}

// nilIfEmpty turns a nil slice into an untyped nil, which asks the kernel for a map's first key.
func nilIfEmpty(key []byte) any {
	if key == nil {
		return nil
	}
	return key
}

package datapath

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// A mapGroup is a set of BPF maps that most installations barely use. They start small, and grow to full size together
// when a command needs the space (docs/design/maps.md#maps-that-grow). Each group is one bit of control.grown.
type mapGroup uint32

const (
	groupServerMaps mapGroup = 1 << iota
	groupAccessMaps
	groupReplicaMaps
	groupFullNATMaps
	groupSpliceMaps
	groupListMaps // before 0.5.0 a part of groupServerMaps, whose counters take 5 MiB for each CPU

	allMapGroups = groupServerMaps | groupAccessMaps | groupReplicaMaps | groupFullNATMaps | groupSpliceMaps | groupListMaps
)

func (r mapGroup) String() string {
	return map[mapGroup]string{
		groupServerMaps:  "more servers",
		groupAccessMaps:  "access rules",
		groupReplicaMaps: "lblcr",
		groupFullNATMaps: "FULLNAT",
		groupSpliceMaps:  "the SYN proxy and the PROXY protocol",
		groupListMaps:    "more services and lists of servers",
	}[r]
}

const (
	maxSlots      = 131072 // servers of all services
	initialChunks = 65536
)

// A growingMap describes a BPF map that starts small: the group of maps with which it grows, and its full size.
type growingMap struct {
	group mapGroup
	full  uint32 // entries, or perConnection
}

// perConnection is the full size of a map that has a row for each entry of the connection table.
const perConnection = 0

// entries returns the map's full size beside the given connection table.
func (g growingMap) entries(conns *ebpf.Map) uint32 {
	if g.full == perConnection {
		return conns.MaxEntries()
	}
	return g.full
}

var growingMaps = map[string]growingMap{
	directorMapBlocks:        {groupListMaps, 524288},
	directorMapDests:         {groupServerMaps, maxSlots},
	directorMapDestZero:      {groupServerMaps, maxSlots},
	directorMapDestRates:     {groupServerMaps, maxSlots},
	directorMapMoreStats:     {groupServerMaps, maxSlots},
	directorMapAccessNodes:   {groupAccessMaps, 2 * accessNodes},
	directorMapAccessIndex:   {groupAccessMaps, 2 * accessIndex},
	directorMapAccessTrees:   {groupAccessMaps, 2 * accessTrees},
	directorMapAccessRules:   {groupAccessMaps, 2 * maxAccessRules},
	directorMapAccessReasons: {groupAccessMaps, 2 * maxAccessReasons},
	directorMapAdmissions:    {groupAccessMaps, admissionRows},
	directorMapRuleHits:      {groupAccessMaps, hitRows},
	directorMapReplicaSets:   {groupReplicaMaps, 1024},
	directorMapSplices:       {groupSpliceMaps, perConnection},
	directorMapSynAcks:       {groupSpliceMaps, synAckRows},
	directorMapBindings:      {groupFullNATMaps, perConnection},
	directorMapLocalSets:     {groupFullNATMaps, maxLocalSets},
}

// startSmall sets the initial sizes of the maps that grow on demand. The maps of real servers start within a fixed
// amount of memory. Their counters are per CPU, so they start with fewer rows on a machine with more CPUs. But growth
// costs such a machine the most, so it always has room to replace 2,000 servers in one transaction.
func startSmall(spec *ebpf.CollectionSpec, cpus int) {
	const (
		budget              = 7 << 20 // bytes for the servers
		leastRows, mostRows = 4096, 16384
	)

	for name := range growingMaps {
		spec.Maps[name].MaxEntries = 1
	}

	spec.Maps[directorMapBlocks].MaxEntries = initialChunks

	perServer := []string{directorMapDests, directorMapDestZero, directorMapDestRates, directorMapDestStats}
	bytes := uint32(cpus-1) * spec.Maps[directorMapDestStats].ValueSize
	for _, name := range perServer {
		bytes += spec.Maps[name].ValueSize
	}

	for _, name := range perServer {
		spec.Maps[name].MaxEntries = max(leastRows, min(budget/bytes, mostRows))
	}
}

// grownGroups returns a bit mask of the map groups whose maps all have their full size. A map group
// is a set of BPF maps that start small and grow together.
func grownGroups(maps *directorMaps) mapGroup {
	grown := allMapGroups
	_ = eachTagged(maps, func(name string, m **ebpf.Map) error {
		if name == directorMapMoreStats && maps.DestStats.MaxEntries() >= maxSlots {
			return nil // an older version loaded it, with counters for all
		}

		if g, grows := growingMaps[name]; grows && (*m).MaxEntries() < g.entries(maps.Conns) {
			grown &^= g.group
		}

		return nil
	})

	return grown
}

// oldestMaps names a map that a group has had from its beginning, for the groups that have gained maps since.
var oldestMaps = map[mapGroup]string{groupAccessMaps: directorMapAccessRules, groupSpliceMaps: directorMapSplices}

// hasGrown reports whether the group has its full size in the running maps, which may be an older version's.
func (r mapGroup) hasGrown(running mapSet) bool {
	oldest := running[oldestMaps[r]]
	return oldest != nil && oldest.MaxEntries() >= growingMaps[oldestMaps[r]].entries(running[directorMapConns])
}

// enlarge changes a data path upgrade's plan, so that it replaces each small BPF map of group r with a full-size one.
func (r mapGroup) enlarge(running mapSet, spec *ebpf.CollectionSpec, changes []MapChange) {
	for i, c := range changes {
		g := growingMaps[c.Name]
		if c.Action == mapCreated && g.group.hasGrown(running) {
			spec.Maps[c.Name].MaxEntries = g.full // a map that is new in this version joins a group that has grown
		}
		if g.group&r == 0 || c.Action != mapReused {
			continue
		}

		full := g.entries(running[directorMapConns])
		if running[c.Name].MaxEntries() >= full {
			continue
		}

		spec.Maps[c.Name].MaxEntries = full
		changes[i] = MapChange{c.Name, mapConverted, fmt.Sprintf("it grows to %d entries", full)}
	}
}

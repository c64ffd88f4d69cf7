package datapath

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// A room is maps that few sites fill. They start small, and get their full size together when a command needs it:
// docs/design/0017-memory.md. Rooms are the bits of control.grown.
type room uint32

const (
	roomServers room = 1 << iota
	roomAccess
	roomReplicas

	allRooms = roomServers | roomAccess | roomReplicas
)

func (r room) String() string {
	return map[room]string{roomServers: "more services and servers", roomAccess: "access rules", roomReplicas: "lblcr"}[r]
}

const (
	mostSlots   = 131072 // servers of all services
	firstChunks = 65536
)

// A growingMap is one map of a room.
type growingMap struct {
	room room
	full uint32 // entries
}

var growingMaps = map[string]growingMap{
	directorMapBlocks:        {roomServers, 524288},
	directorMapDests:         {roomServers, mostSlots},
	directorMapDestZero:      {roomServers, mostSlots},
	directorMapDestRates:     {roomServers, mostSlots},
	directorMapMoreStats:     {roomServers, mostSlots},
	directorMapAccessNodes:   {roomAccess, 2 * accessNodes},
	directorMapAccessIndex:   {roomAccess, 2 * accessIndex},
	directorMapAccessTrees:   {roomAccess, 2 * accessTrees},
	directorMapAccessRules:   {roomAccess, 2 * maxAccessRules},
	directorMapAccessReasons: {roomAccess, 2 * maxAccessReasons},
	directorMapReplicaSets:   {roomReplicas, 1024},
}

// startSmall sets the sizes for a new load. Each CPU has its own counters, so with more CPUs fewer servers fit.
func startSmall(spec *ebpf.CollectionSpec, cpus int) {
	const budget = 7 << 20 // bytes for the servers
	for name := range growingMaps {
		spec.Maps[name].MaxEntries = 1
	}
	spec.Maps[directorMapBlocks].MaxEntries = firstChunks
	perServer := []string{directorMapDests, directorMapDestZero, directorMapDestRates, directorMapDestStats}
	bytes := uint32(cpus-1) * spec.Maps[directorMapDestStats].ValueSize
	for _, name := range perServer {
		bytes += spec.Maps[name].ValueSize
	}
	for _, name := range perServer {
		spec.Maps[name].MaxEntries = min(budget/bytes, 16384)
	}
}

// grownRooms gives the rooms whose maps all have their full size.
func grownRooms(maps *directorMaps) room {
	grown := allRooms
	_ = eachTagged(maps, func(name string, m **ebpf.Map) error {
		if name == directorMapMoreStats && maps.DestStats.MaxEntries() >= mostSlots {
			return nil // an older version loaded it, with counters for all
		}
		if g, grows := growingMaps[name]; grows && (*m).MaxEntries() < g.full {
			grown &^= g.room
		}
		return nil
	})
	return grown
}

// enlarge changes an upgrade's plan, so that it replaces the room's small maps.
func (r room) enlarge(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec, changes []MapChange) {
	for i, c := range changes {
		g := growingMaps[c.Name]
		if g.room&r == 0 || c.Action != mapReused || running[c.Name].MaxEntries() >= g.full {
			continue
		}
		spec.Maps[c.Name].MaxEntries = g.full
		changes[i] = MapChange{c.Name, mapConverted, fmt.Sprintf("it grows to %d entries", g.full)}
	}
}

package datapath

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/cilium/ebpf"
)

// What an upgrade does with a map.
const (
	mapReused    = "reused"    // the running map stays in use
	mapCreated   = "made"      // new in this version, or recreated without losing anything needed
	mapConverted = "converted" // recreated, with its contents copied by field name
	mapRemoved   = "removed"   // this version has no such map
	mapRefused   = "refused"
)

// MapChange is what an upgrade does with one map.
type MapChange struct {
	Name   string `json:"name"`
	Action string `json:"action"` // reused | made | converted | removed
	Why    string `json:"why,omitempty"`
}

// onLayoutChange says what an upgrade may do with a map whose layout has changed. Maps not listed here hold data that
// can't be recreated: services, servers, connections, counters.
var onLayoutChange = map[string]string{
	directorMapScratches:     mapCreated, // per-packet state
	directorMapStages:        mapCreated,
	directorMapFragments:     mapCreated, // needed for seconds only
	directorMapAnswerRate:    mapCreated, // covers only the current second
	directorMapSweeps:        mapCreated, // the sweep restarts at the first entry
	directorMapDestRates:     mapCreated, // estimated again
	directorMapIngressMacs:   mapCreated, // refilled from the interfaces
	directorMapLocalities:    mapCreated, // a cache
	directorMapReplicaSets:   mapCreated,
	directorMapPaths:         mapCreated, // learned again from ICMP
	directorMapCurrentVlans:  mapCreated, // per-packet state
	directorMapSumChunks:     mapCreated, // per-packet state
	directorMapFirstReplicas: mapCreated,
	directorMapQuestions:     mapCreated,
	directorMapForeignMacs:   mapCreated, // needed for a second only
	directorMapRefusals:      mapCreated,
	directorMapSpliceWorks:   mapCreated, // per-packet state
	directorMapFtpWorks:      mapCreated, // per-packet state
	directorMapLessons:       mapCreated, // learned again from the servers
	directorMapOverdueSyns:   mapCreated, // the timer lists them again
	directorMapWaiters:       mapCreated, // the senders wait anew
	directorMapSyncNews:      mapCreated, // needed for seconds only
	directorMapSynAcks:       mapCreated, // needed for seconds only
	directorMapHandshakeRows: mapCreated, // needed for a second only
	directorMapSamples:       mapCreated, // needed for seconds only
	directorMapAskers:        mapCreated, // each request fills it again
	directorMapReceipts:      mapCreated, // needed for a second only
	directorMapCards:         mapCreated, // learned again from the drivers
	directorMapTroubles:      mapCreated,
	directorMapNatServers:    mapCreated, // the requests fill it again
	directorMapClientPaths:   mapCreated, // learned again from ICMP
	directorMapDevices:       mapConverted,
	directorMapOutcomes:      mapConverted,
}

// perVersionMaps lists the maps that every upgrade recreates, with the reason.
var perVersionMaps = map[string]string{
	directorMapStages:   "it holds this version's programs",
	directorMapStagesTc: "it holds this version's programs",
	directorMapOrigins:  "it describes this version",
}

// isDifferent reports whether the running map differs from the map that this version would create.
func (c MapChange) isDifferent() bool {
	switch c.Action {
	case mapReused:
		return false
	case mapRefused:
		return true
	}

	// Every upgrade replaces the perVersionMaps, so only another reason shows a difference.
	usualReason, perVersion := perVersionMaps[c.Name]
	return !perVersion || c.Why != usualReason
}

// A LayoutError reports that an upgrade can't take over a running map. Nothing was changed.
type LayoutError struct{ Map, Difference string }

// Error names the map, what differs, and what to do.
func (e *LayoutError) Error() string {
	return fmt.Sprintf("map %s has a different layout (%s) and can't be converted: keep the running version, "+
		`or "drover datapath unload" and "drover datapath load", which ends all connections`, e.Map, e.Difference)
}

// compareMaps compares the running BPF maps with the maps of the new version (spec), and returns what an upgrade
// would do with each. The new version's maps come first, sorted by name, and then the maps that it no longer has.
func compareMaps(running mapSet, spec *ebpf.CollectionSpec) ([]MapChange, error) {
	var changes []MapChange
	for _, name := range slices.Sorted(maps.Keys(spec.Maps)) {
		if strings.HasPrefix(name, ".") { // .rodata: constants, not pinned
			continue
		}

		c, err := planMap(name, running, spec)
		if errors.Is(err, fs.ErrPermission) {
			c, err = planMapWithoutTypes(name, running, err)
		}
		if err != nil {
			return nil, err
		}

		changes = append(changes, c)
	}

	for _, name := range slices.Sorted(maps.Keys(running)) {
		if spec.Maps[name] == nil {
			changes = append(changes, MapChange{name, mapRemoved, "it is not in this version"})
		}
	}

	return changes, nil
}

// planMap decides what an upgrade does with one of the new version's maps.
func planMap(name string, running mapSet, spec *ebpf.CollectionSpec) (MapChange, error) {
	switch {
	case running[name] == nil && name == directorMapOrigins: // the hash seed would be unknown
		return MapChange{name, mapRefused, "it is not there"}, nil
	case running[name] == nil:
		return MapChange{name, mapCreated, "it is new in this version"}, nil
	case spec.Maps[name].Type == ebpf.ProgramArray:
		return MapChange{name, mapCreated, perVersionMaps[name]}, nil
	}

	difference, err := mapDifference(name, running, spec)
	if err != nil {
		return MapChange{}, err
	}
	if difference == "" {
		return planCompatibleMap(name), nil
	}

	if action, ok := onLayoutChange[name]; ok {
		return MapChange{name, action, difference}, nil
	}
	return MapChange{name, mapRefused, difference}, nil
}

// planCompatibleMap returns what an upgrade does with a map whose layout has not changed.
func planCompatibleMap(name string) MapChange {
	if name == directorMapOrigins {
		return MapChange{name, mapConverted, perVersionMaps[name]}
	}
	return MapChange{Name: name, Action: mapReused}
}

// mapDifference describes why this version can't use a running map as it is, or returns "".
func mapDifference(name string, running mapSet, spec *ebpf.CollectionSpec) (string, error) {
	difference, err := compareMap(running[name], spec.Maps[name])
	if err != nil || difference != "" {
		return difference, err
	}

	// Two maps can differ in ways that their own types don't show.
	switch name {
	case directorMapOutcomes:
		return compareOutcomes(running, spec)
	case directorMapOrigins:
		return compareFormat(running[name])
	}

	return "", nil
}

// planMapWithoutTypes is planMap for a process that may not read the running map's BTF. The map's layout is then
// known only if this build's objects created it. Otherwise the result is an error that wraps denied.
func planMapWithoutTypes(name string, running mapSet, denied error) (MapChange, error) {
	if origins := running[directorMapOrigins]; origins != nil {
		o, err := readOrigin(origins)
		if err == nil && o.Object == objectSum() {
			return planCompatibleMap(name), nil
		}
	}

	return MapChange{}, fmt.Errorf("reading another version's maps needs CAP_SYS_ADMIN: %w", denied)
}

// compareFormat describes how the running version's stateFormat differs from this version's, or returns "".
func compareFormat(origins *ebpf.Map) (string, error) {
	o, err := readOrigin(origins)
	if err != nil {
		return "", err
	}

	if o.Format != stateFormat {
		return fmt.Sprintf("format %d, in this version %d", o.Format, stateFormat), nil
	}
	return "", nil
}

// compareOutcomes checks that the running version and this one number the packet counters (enum outcome) compatibly. It
// describes the first conflict, or returns "". The running version's numbering comes from the BTF of the origins map.
func compareOutcomes(running mapSet, spec *ebpf.CollectionSpec) (string, error) {
	old, ours, err := outcomeNumbers(running, spec)
	if err != nil || old == nil {
		return "", err
	}

	// An outcome's number is its row, and a reused map keeps its size.
	var highest uint32
	for _, f := range ours {
		highest = max(highest, f.offset)
	}
	if rows := running[directorMapOutcomes].MaxEntries(); highest >= rows {
		return fmt.Sprintf("%d rows, in this version %d", rows, spec.Maps[directorMapOutcomes].MaxEntries), nil
	}

	return compareFields(old, ours), nil
}

// outcomeNumbers returns how the running version and this one number the packet outcomes (the C
// enum outcome), which index the packet counters. It returns nil if the running version's maps
// don't record their numbering.
func outcomeNumbers(running mapSet, spec *ebpf.CollectionSpec) (old, ours []field, err error) {
	origins := running[directorMapOrigins]
	if origins == nil {
		return nil, nil, nil
	}

	_, value, err := typesOf(origins)
	if err != nil || value == nil {
		return nil, nil, err
	}

	old = onlyOutcomes(fieldsOf(value))
	ours = onlyOutcomes(fieldsOf(spec.Maps[directorMapOrigins].Value))
	return old, ours, nil
}

// planUpgrade returns what an upgrade to spec would do with each pinned map, or a LayoutError if it
// can't take one over.
func planUpgrade(running mapSet, spec *ebpf.CollectionSpec) ([]MapChange, error) {
	changes, err := compareMaps(running, spec)
	if err != nil {
		return nil, err
	}

	for _, c := range changes {
		if c.Action == mapRefused {
			return nil, &LayoutError{c.Name, c.Why}
		}
	}

	return changes, nil
}

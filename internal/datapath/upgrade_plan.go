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

// isDifferent reports whether the running map differs from the one that this version would create.
func (c MapChange) isDifferent() bool {
	return c.Action != mapReused &&
		(c.Action == mapRefused || perVersionMaps[c.Name] == "" || c.Why != perVersionMaps[c.Name])
}

// A LayoutError reports that an upgrade can't take over a running map. Nothing was changed.
type LayoutError struct{ Map, Difference string }

// Error names the map, what differs, and what to do.
func (e *LayoutError) Error() string {
	return fmt.Sprintf("map %s has a different layout (%s) and can't be converted: keep the running version, "+
		`or "drover datapath unload" and "drover datapath load", which ends all connections`, e.Map, e.Difference)
}

// compareMaps compares the running BPF maps with those of the new version (spec), and returns what
// an upgrade would do with each. The new version's maps come first, sorted by name, and then the
// maps that it no longer has.
func compareMaps(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) ([]MapChange, error) {
	var changes []MapChange
	for _, name := range slices.Sorted(maps.Keys(spec.Maps)) {
		if strings.HasPrefix(name, ".") { // .rodata: constants, not pinned
			continue
		}

		c, err := compareNamed(name, running, spec)
		if errors.Is(err, fs.ErrPermission) {
			c, err = compareWithoutTypes(name, running, err)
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

func compareNamed(name string, running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) (MapChange, error) {
	m := running[name]
	ours := spec.Maps[name]
	switch {
	case m == nil && name == directorMapOrigins:
		return MapChange{name, mapRefused, "it is not there"}, nil
	case m == nil:
		return MapChange{name, mapCreated, "it is new in this version"}, nil
	case ours.Type == ebpf.ProgramArray:
		return MapChange{name, mapCreated, perVersionMaps[name]}, nil
	}

	difference, err := compareMap(m, ours)
	if err == nil && difference == "" {
		switch name {
		case directorMapOutcomes:
			difference, err = compareOutcomes(running, spec)
		case directorMapOrigins:
			difference, err = compareFormat(m)
		}
	}

	switch {
	case err != nil:
		return MapChange{}, err
	case difference == "" && name == directorMapOrigins:
		return MapChange{name, mapConverted, perVersionMaps[name]}, nil
	case difference == "":
		return MapChange{Name: name, Action: mapReused}, nil
	case onLayoutChange[name] != "":
		return MapChange{name, onLayoutChange[name], difference}, nil
	}

	return MapChange{name, mapRefused, difference}, nil
}

// compareWithoutTypes decides what an upgrade does with a running map whose BTF we lack the
// privilege to read. The map's layout is then known only if the same BPF object as ours created it;
// otherwise it returns an error.
func compareWithoutTypes(name string, running map[string]*ebpf.Map, refusal error) (MapChange, error) {
	if origins := running[directorMapOrigins]; origins != nil {
		if o, err := readOrigin(origins); err == nil && o.Object == objectSum() {
			if name == directorMapOrigins {
				return MapChange{name, mapConverted, perVersionMaps[name]}, nil
			}
			return MapChange{Name: name, Action: mapReused}, nil
		}
	}

	return MapChange{}, fmt.Errorf("reading another version's maps needs CAP_SYS_ADMIN: %w", refusal)
}

func compareFormat(origins *ebpf.Map) (string, error) {
	o, err := readOrigin(origins)
	if err == nil && o.Format != stateFormat {
		return fmt.Sprintf("format %d, in this version %d", o.Format, stateFormat), nil
	}
	return "", err
}

// compareOutcomes checks that the running version and this one number the packet counters (enum outcome) compatibly. It
// describes the first conflict, or returns "". The running version's numbering comes from the BTF of the origins map.
func compareOutcomes(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) (string, error) {
	was, is, err := outcomeNumbers(running, spec)
	if err != nil || was == nil {
		return "", err
	}

	var highest uint32
	for _, f := range is {
		highest = max(highest, f.offset)
	}

	if rows := running[directorMapOutcomes].MaxEntries(); highest >= rows {
		return fmt.Sprintf("%d rows, in this version %d", rows, spec.Maps[directorMapOutcomes].MaxEntries), nil
	}

	return compareFields(was, is), nil
}

// outcomeNumbers returns how the running version and this one number the packet outcomes (the C
// enum outcome), which index the packet counters. It returns nil if the running version's maps
// don't record their numbering.
func outcomeNumbers(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) (was, is []field, err error) {
	origins := running[directorMapOrigins]
	if origins == nil {
		return nil, nil, nil
	}

	_, value, err := typesOf(origins)
	if err != nil || value == nil {
		return nil, nil, err
	}

	only := func(fields []field) (outcomes []field) {
		for _, f := range fields {
			if strings.HasPrefix(f.name, outcomeEnum) {
				outcomes = append(outcomes, f)
			}
		}
		return outcomes
	}

	return only(fieldsOf(value)), only(fieldsOf(spec.Maps[directorMapOrigins].Value)), nil
}

// planUpgrade returns what an upgrade to spec would do with each pinned map, or a LayoutError if it
// can't take one over.
func planUpgrade(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) ([]MapChange, error) {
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

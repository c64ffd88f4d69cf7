package datapath

import (
	"errors"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// rigObjects are programs and maps that rigs use one after the other: to load them takes the verifier most of a
// second, to empty the maps takes milliseconds.
type rigObjects struct {
	*directorObjects
	tc          *tcPrograms // nil until a test needs them
	connections uint32
	mapped      map[string]*array[uint64] // the maps that can be mapped into memory, as words
	dests       *array[directorDest]      // for audits, which would fault in every page of a new Table
}

// idleObjects holds the objects that no rig is using, most recently used last. Each takes over a hundred megabytes, so
// only mostIdle are kept: enough for make test to load each size of table once.
var idleObjects []*rigObjects

const mostIdle = 7

// borrowObjects returns objects for a table of that many connections until the test ends. They are as loadObjects
// gives them, and a test may change whatever is in the maps; one that changes the programs loads its own.
func borrowObjects(t *testing.T, connections uint32) *rigObjects {
	t.Helper()

	i := slices.IndexFunc(idleObjects, func(o *rigObjects) bool { return o.connections == connections })
	var o *rigObjects
	if i < 0 {
		o = loadRigObjects(t, connections)
	} else {
		o = idleObjects[i]
		idleObjects = slices.Delete(idleObjects, i, i+1)
		must.NoError(t, o.reset())
	}

	t.Cleanup(func() {
		idleObjects = append(idleObjects, o)
		if len(idleObjects) > mostIdle {
			must.NoError(t, idleObjects[0].close())
			idleObjects = slices.Delete(idleObjects, 0, 1)
		}
	})

	return o
}

// editRigSpec lets the benchmark load the programs as a site without FULLNAT has them.
var editRigSpec = func(*ebpf.CollectionSpec) {}

func loadRigObjects(t *testing.T, connections uint32) *rigObjects {
	t.Helper()

	spec, err := sizedSpec(connections)
	must.NoError(t, err)
	editRigSpec(spec)
	if connections == spliceConnections {
		growSpliceMaps(spec)
	}

	origin := newOrigin()
	origin.HashSeed = newSeed() // it decides which connections collide in a full table
	objects, err := makeObjects(spec, origin.HashSeed, func(m *directorMaps) error {
		return errors.Join(setDefaults(m.Controls), writeOrigin(m.Origins, origin))
	})
	must.NoError(t, err)

	o := &rigObjects{
		directorObjects: objects,
		connections:     connections,
		mapped:          map[string]*array[uint64]{},
	}
	must.NoError(t, eachTagged(&objects.directorMaps, func(name string, m **ebpf.Map) error {
		if (*m).Flags()&unix.BPF_F_MMAPABLE == 0 {
			return nil
		}
		words, err := mapWords(*m)
		o.mapped[name] = words
		return err
	}))

	o.dests, err = mapArray[directorDest](objects.Dests)
	must.NoError(t, err)

	return o
}

// growSpliceMaps sizes the maps as for a site with the SYN proxy.
func growSpliceMaps(spec *ebpf.CollectionSpec) {
	spec.Maps[directorMapSplices].MaxEntries = spec.Maps[directorMapConns].MaxEntries
	spec.Maps[directorMapSynAcks].MaxEntries = synAckRows
}

func (o *rigObjects) programsAtTC(t *testing.T) *tcPrograms {
	t.Helper()

	if o.tc == nil {
		origin, err := readOrigin(o.Origins)
		must.NoError(t, err)
		o.tc, err = loadTC(&o.directorMaps, origin.HashSeed)
		must.NoError(t, err)
	}

	return o.tc
}

func (o *rigObjects) close() error {
	var err error
	if o.tc != nil {
		err = o.tc.Close()
	}

	for _, m := range o.mapped {
		err = errors.Join(err, m.close())
	}

	return errors.Join(err, o.dests.close(), o.directorObjects.Close())
}

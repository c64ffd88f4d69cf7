package datapath

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"

	"github.com/cilium/ebpf"
)

// DefaultConnections is the capacity of the connection table without --connections.
const DefaultConnections = 1 << 20

// The limits of --connections. A slot of a hash bucket has 31 bits for the index of a connection entry.
const (
	minConnections = 64
	maxConnections = 1 << 28
)

// Specs returns the parsed form of every embedded BPF object, by name.
func Specs() (map[string]*ebpf.CollectionSpec, error) {
	spec, err := loadDirector()
	if err != nil {
		return nil, fmt.Errorf("read the director's object: %w", err)
	}

	tc, err := loadTc()
	if err != nil {
		return nil, fmt.Errorf("read the object for TC: %w", err)
	}

	refusals, err := loadRefusals()
	if err != nil {
		return nil, fmt.Errorf("read the object for XDP's tracepoints: %w", err)
	}

	return map[string]*ebpf.CollectionSpec{"director": spec, "tc": tc, "refusals": refusals}, nil
}

// bucketsFor returns the number of hash buckets for a table capacity. It aims at four slots per entry, because a NAT
// connection takes two, but spends at most 45 bytes per entry.
func bucketsFor(connections uint32) uint32 {
	n := uint32(1) << bits.Len32((connections+1)/2-1)
	if uint64(n)*64 > uint64(connections)*45 {
		n /= 2
	}
	return max(n, 2)
}

func checkCapacity(connections uint32) error {
	if connections < minConnections || connections > maxConnections {
		return fmt.Errorf("a connection table of %d entries: expected %d to %d",
			connections, minConnections, maxConnections)
	}
	return nil
}

// sizedSpec returns the director's BPF object with its maps sized for the given number of connections.
func sizedSpec(connections uint32) (*ebpf.CollectionSpec, error) {
	if err := checkCapacity(connections); err != nil {
		return nil, err
	}

	spec, err := loadDirector()
	if err != nil {
		return nil, fmt.Errorf("read the director's object: %w", err)
	}

	spec.Maps[directorMapConns].MaxEntries = connections + 1
	spec.Maps[directorMapControllers].MaxEntries = connections + 1
	spec.Maps[directorMapBuckets].MaxEntries = bucketsFor(connections)

	cpus, err := ebpf.PossibleCPU()
	if err != nil {
		return nil, fmt.Errorf("count the CPUs: %w", err)
	}

	spec.Maps[directorMapLanes].MaxEntries = lanesFor(connections, cpus)
	sizeLRUMaps(spec, cpus)
	spec.Maps[directorMapAdmissions].MaxEntries = admissionRows
	spec.Maps[directorMapRuleHits].MaxEntries = hitRows
	spec.Maps[directorMapBindings].MaxEntries = connections + 1
	spec.Maps[directorMapLocalSets].MaxEntries = maxLocalSets

	return spec, nil
}

// newOrigin returns the metadata that is stored with newly created maps: a new random hash seed, the checksum of this
// version's BPF objects, and the version number of the maps' format.
func newOrigin() directorOrigin {
	var seed [8]byte
	rand.Read(seed[:])

	return directorOrigin{
		HashSeed: binary.LittleEndian.Uint64(seed[:]),
		Object:   objectSum(),
		Format:   stateFormat,
	}
}

// setConstants sets the programs' load-time constants: the sizes of the maps and the hash seed.
func setConstants(spec *ebpf.CollectionSpec, hashSeed uint64) error {
	sizeSets(spec)

	cpus, err := ebpf.PossibleCPU()
	if err != nil {
		return fmt.Errorf("count the CPUs: %w", err)
	}

	spec.Maps[directorMapCpuBatches].MaxEntries = uint32(cpus)
	for name, value := range constantValues(spec, hashSeed, cpus) {
		if err := spec.Variables[name].Set(value); err != nil {
			return err
		}
	}

	return nil
}

func constantValues(spec *ebpf.CollectionSpec, hashSeed uint64, cpus int) map[string]any {
	last := func(name string) uint32 { return spec.Maps[name].MaxEntries - 1 }
	return map[string]any{
		directorVarCpuCount:     uint32(cpus),
		directorVarCreditBatch:  creditBatch(last(directorMapConns), cpus),
		directorVarConnCapacity: last(directorMapConns),
		directorVarBucketMask:   last(directorMapBuckets),
		directorVarLaneMask:     last(directorMapLanes),
		directorVarHasFullnat:   min(last(directorMapBindings), 1),
		directorVarSplicing:     min(last(directorMapSplices), 1),
		directorVarHashSeed:     hashSeed,
	}
}

// stagePrograms returns the XDP tail-call programs in the order of enum stage.
func stagePrograms(p *directorPrograms) []*ebpf.Program {
	return []*ebpf.Program{
		p.NewConn, p.SchedWalk, p.SchedLeast, p.SchedTable, p.ConnectServer, p.ForwardStateless,
		p.AnswerError, p.DroverXdp, p.Icmp, p.Fragment,
		p.SchedRand, p.Tunnel, p.TunnelError, p.PersistClient, p.AnswerReset, p.KnownConn, p.PersistTemplate,
		p.RecordEnd, p.OpenConn, p.ChangeConn, p.FullPath, p.Fullnat, p.Nat64, p.Nat64Error,
		p.ForwardSpliced, p.Ftp, p.ParseRest, p.FloodSyn,
	}
}

// loadObjects loads the programs and maps for a table capacity, links the tail calls and sets the defaults. It attaches
// and pins nothing, and does not start the timer.
func loadObjects(connections uint32, edits ...func(*ebpf.CollectionSpec)) (*directorObjects, error) {
	spec, err := sizedSpec(connections)
	if err != nil {
		return nil, err
	}

	for _, edit := range edits {
		edit(spec)
	}

	origin := newOrigin()
	return makeObjects(spec, origin.HashSeed, func(m *directorMaps) error {
		return errors.Join(setDefaults(m.Controls), writeOrigin(m.Origins, origin))
	})
}

// makeObjects loads spec into the kernel, links the tail calls, and calls fill to initialize the maps.
func makeObjects(spec *ebpf.CollectionSpec, hashSeed uint64, fill func(*directorMaps) error) (*directorObjects, error) {
	if err := setConstants(spec, hashSeed); err != nil {
		return nil, err
	}

	objects, err := assignObjects(spec, nil)
	if err != nil {
		return nil, err
	}

	if err := errors.Join(linkStages(objects), fill(&objects.directorMaps)); err != nil {
		return nil, errors.Join(err, objects.Close())
	}

	return objects, nil
}

// linkStages fills the program array for XDP's tail calls.
func linkStages(objects *directorObjects) error {
	if objects.DroverXdp == nil {
		return nil
	}

	for stage, program := range stagePrograms(&objects.directorPrograms) {
		if err := objects.Stages.Put(uint32(stage), program); err != nil {
			return fmt.Errorf("link stage %d: %w", stage, err)
		}
	}

	return nil
}

func setDefaults(controls *ebpf.Map) error {
	var defaults directorControl
	setDefaultTimeouts(&defaults)
	setDefaultTunes(&defaults)

	if err := controls.Put(uint32(0), defaults); err != nil {
		return fmt.Errorf("set the defaults: %w", err)
	}

	return nil
}

// startTimer starts the BPF timer that updates the clock and expires connections. It keeps running without a process.
func startTimer(start *ebpf.Program) error {
	code, err := start.Run(&ebpf.RunOptions{})
	if err != nil {
		return fmt.Errorf("start the timer: %w", err)
	}
	if code != 0 {
		return fmt.Errorf("start the timer: error %d", -int32(code))
	}

	return nil
}

package datapath

import (
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
)

// loadTC loads the TC programs so that they share the director's maps, and fills the program array
// for their tail calls.
func loadTC(maps *directorMaps, hashSeed uint64) (*tcPrograms, error) {
	spec, err := loadTc()
	if err != nil {
		return nil, fmt.Errorf("read the object for TC: %w", err)
	}

	options := shareMaps(spec, maps)
	if err := setConstants(spec, hashSeed); err != nil {
		return nil, err
	}

	loaded, err := loadCollection(spec, options.MapReplacements)
	if err != nil {
		return nil, fmt.Errorf("load the programs for TC: %w", err)
	}
	defer loaded.Close()

	var programs tcPrograms
	for name, p := range taggedFields[*ebpf.Program](&programs) {
		*p = loaded.DetachProgram(name)
	}

	for stage, program := range tcStages(&programs) {
		if err := maps.StagesTc.Put(uint32(stage), program); err != nil {
			return nil, errors.Join(fmt.Errorf("link stage %d for TC: %w", stage, err), programs.Close())
		}
	}

	return &programs, nil
}

// shareMaps sizes the maps in spec like the director's, and returns the options that make spec use the director's maps.
func shareMaps(spec *ebpf.CollectionSpec, maps *directorMaps) *ebpf.CollectionOptions {
	shared := map[string]*ebpf.Map{}
	_ = eachTagged(maps, func(name string, m **ebpf.Map) error { // never fails
		if declared := spec.Maps[name]; declared != nil {
			declared.MaxEntries = (*m).MaxEntries()
			shared[name] = *m
		}
		return nil
	})

	return &ebpf.CollectionOptions{MapReplacements: shared}
}

// tcStages returns the TC tail-call programs in the order of enum stage.
func tcStages(p *tcPrograms) []*ebpf.Program {
	return []*ebpf.Program{
		p.NewConn, p.SchedWalk, p.SchedLeast, p.SchedTable, p.ConnectServer, p.ForwardStateless,
		p.AnswerError, p.DroverTc, p.Icmp, p.Fragment,
		p.SchedRand, p.Tunnel, p.TunnelError, p.PersistClient, p.AnswerReset, p.KnownConn, p.PersistTemplate,
		p.RecordEnd, p.OpenConn, p.ChangeConn, p.FullPath, p.Fullnat, p.Nat64, p.Nat64Error,
		p.ForwardSpliced, p.Ftp, p.ParseRest, p.FloodSyn,
	}
}

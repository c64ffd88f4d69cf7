package realserver

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A tcProgram is a BPF program at the TC hook. It is attached with TCX (Linux 6.6), or else as a clsact filter.
type tcProgram struct {
	prefix string // the prefix of its pinned links; the interface's name follows
	hook   pins.TCHook
}

var (
	clampAtTC = tcProgram{"clamp_", pins.TCHook{Name: "drover_clamp"}}
	quietAtTC = tcProgram{"quiet_", pins.TCHook{Name: "drover_quiet"}}
	decapAtTC = tcProgram{pins.HookPrefix + "decap_", pins.TCHook{Name: "drover_decap_tc", Ingress: true}}
)

func (p tcProgram) pin(folder string) string {
	return filepath.Join(folder, p.prefix+strings.ReplaceAll(p.hook.To.Name, ".", "%2e"))
}

// attach attaches program to these interfaces, and detaches it from all others.
func (p tcProgram) attach(folder string, program *ebpf.Program, interfaces []pins.Interface) error {
	return p.attachEach(folder, interfaces, func(pins.Interface) *ebpf.Program { return program })
}

// attachEach is attach with a program that depends on the interface.
func (p tcProgram) attachEach(folder string, interfaces []pins.Interface, programFor func(pins.Interface) *ebpf.Program) error {
	wanted := map[string]bool{}
	filtered := map[int]bool{}
	for _, i := range interfaces {
		p.hook.Program = programFor(i)
		p.hook.To = i

		byFilter, err := pins.AttachTC(p.hook, p.pin(folder))
		if err == nil && byFilter {
			err = pins.KeepWitness(folder)
		}
		if err != nil {
			return fmt.Errorf("attach %s to %s: %w", p.hook.Name, i.Name, err)
		}

		wanted[p.pin(folder)] = true
		filtered[i.Index] = byFilter
	}

	return errors.Join(detachOthers(folder, p.prefix, wanted), pins.RemoveTCFilters(p.hook.Name, filtered))
}

func (p tcProgram) isOn(folder string, i pins.Interface) (bool, error) {
	place, err := p.place(folder, i)
	return place.Attached, err
}

func (p tcProgram) place(folder string, i pins.Interface) (pins.Placement, error) {
	p.hook.To = i
	return pins.FindTC(p.hook, p.pin(folder))
}

// detachOthers detaches the links pinned in folder whose names begin with prefix, except the links in wanted.
func detachOthers(folder, prefix string, wanted map[string]bool) error {
	paths, err := filepath.Glob(filepath.Join(folder, prefix+"*"))
	for _, pin := range paths {
		if !wanted[pin] {
			err = errors.Join(err, pins.DetachProgram(pin))
		}
	}

	return err
}

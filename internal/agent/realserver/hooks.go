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
	wanted, filtered := map[string]bool{}, map[int]bool{}
	for _, i := range interfaces {
		p.hook.Program, p.hook.To = programFor(i), i
		byFilter, err := pins.AttachTC(p.hook, p.pin(folder))
		if err == nil && byFilter {
			err = pins.KeepWitness(folder)
		}
		if err != nil {
			return fmt.Errorf("attach %s to %s: %w", p.hook.Name, i.Name, err)
		}
		wanted[p.pin(folder)], filtered[i.Index] = true, byFilter
	}
	return errors.Join(detachOthers(folder, p.prefix, wanted), pins.RemoveTCFilters(p.hook.Name, filtered))
}

func (p tcProgram) isOn(folder string, i pins.Interface) (bool, error) {
	p.hook.To = i
	place, err := pins.FindTC(p.hook, p.pin(folder))
	return place.Attached, err
}

// detachOthers detaches the links pinned in folder whose names begin with prefix, except those in wanted.
func detachOthers(folder, prefix string, wanted map[string]bool) error {
	paths, err := filepath.Glob(filepath.Join(folder, prefix+"*"))
	for _, pin := range paths {
		if !wanted[pin] {
			err = errors.Join(err, pins.DetachProgram(pin))
		}
	}
	return err
}

// attachDecap attaches the tunnel decapsulation program to exactly these interfaces. It uses XDP where the
// NIC supports it, so that GRO sees the inner packets, and TC elsewhere. When an interface changes hooks, the
// new one is attached first.
func attachDecap(folder string, programs serverPrograms, interfaces []pins.Interface) error {
	devices, err := pins.ReadDevices()
	if err != nil {
		return err
	}
	// Other programs should see the inner packet. A director on this machine must not: it would balance it again.
	first := !pins.HasDirector()
	native := map[string]bool{}
	for _, i := range interfaces {
		pin := filepath.Join(folder, pins.LinkName(i.Name))
		if first {
			if native[pin], err = tryXDP(devices, programs.DroverDecap, i, pin); err != nil {
				return err
			}
		}
	}
	tc := decapAtTC
	tc.hook.First = first
	err = tc.attachEach(folder, interfaces, func(i pins.Interface) *ebpf.Program {
		if native[filepath.Join(folder, pins.LinkName(i.Name))] {
			return programs.DroverDecapRest
		}
		return programs.DroverDecapTc
	})
	if err != nil {
		return err
	}
	return detachOthers(folder, pins.LinkPrefix, native)
}

// tryXDP attaches program to interface i at native XDP, and reports whether it did. It returns false if the interface
// needs TC instead, which includes an interface where an older version had to use generic XDP.
func tryXDP(devices *pins.Devices, program *ebpf.Program, i pins.Interface, pin string) (bool, error) {
	if devices.Choose(i.Index).Hook() != pins.XDP || pins.XDPMode(devices.ByIndex[i.Index]) == pins.ModeGeneric {
		return false, nil
	}
	err := pins.AttachNative(program, i, pin)
	if _, taken := errors.AsType[*pins.ForeignProgramError](err); taken || errors.Is(err, pins.ErrDriverRefuses) {
		return false, nil
	}
	return err == nil, err
}

// decapInterfaces returns the interfaces on which our decapsulation program runs, at XDP or TC.
func decapInterfaces(folder string) ([]pins.Interface, error) {
	devices, errDevices := pins.ReadDevices()
	links, err := pins.Attached(folder)
	if err := errors.Join(errDevices, err); err != nil {
		return nil, err
	}
	atXDP := map[int]bool{}
	for _, i := range links {
		atXDP[i.Index] = true
	}
	found := []pins.Interface{}
	for _, device := range devices.All {
		i := pins.Interface{Name: device.Attrs().Name, Index: device.Attrs().Index, Mode: pins.ModeGeneric, Hook: pins.TC}
		atTC, err := decapAtTC.isOn(folder, i)
		if err != nil {
			return nil, err
		}
		if atXDP[i.Index] {
			i.Mode, i.Hook = pins.XDPMode(device), pins.XDP
		}
		if atTC || atXDP[i.Index] {
			found = append(found, i)
		}
	}
	return found, nil
}

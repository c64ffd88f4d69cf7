package realserver

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Specs parses the real server's embedded BPF object, and returns it in a map under the name "server".
func Specs() (map[string]*ebpf.CollectionSpec, error) {
	spec, err := loadServer()
	if err != nil {
		return nil, fmt.Errorf("read the real server's object: %w", err)
	}
	return map[string]*ebpf.CollectionSpec{"server": spec}, nil
}

// attachPrograms attaches the programs for decapsulation, MSS clamping and quiet ports as the Config says, and
// detaches the programs that the Config no longer needs. The counters are kept. It updates the notes on hooks in rec.
func attachPrograms(cfg Config, rec *record) error {
	interfaces, err := pins.DirectorInterfaces(cfg.Interfaces)
	if err != nil {
		return err
	}

	own, err := ownAddresses(cfg.VIPs)
	if err != nil {
		return err
	}

	sizes, err := cfg.segmentSizes(interfaces, own)
	if err != nil {
		return err
	}

	devices, err := readDevices()
	if err != nil {
		return err
	}

	choice := &hookChoice{hookNotes: &rec.Hooks, devices: devices}
	choice.request(cfg.Hook)

	return pins.With(pins.RealServer, true, func(folder string) error {
		choice.running = rec.Tunnel != "" || isReady(folder)
		choice.hasDirector = pins.HasDirector()

		err := attachIn(folder, cfg, interfaces, own, sizes, choice)
		if err != nil && !isReady(folder) { // a failed first attempt leaves nothing behind
			err = errors.Join(err, clearPins(folder))
		}
		return err
	})
}

func attachIn(folder string, cfg Config, interfaces []pins.Interface, own []netip.Addr, sizes limits, choice *hookChoice) error {
	objects, err := loadOver(folder)
	if err != nil {
		return err
	}
	defer objects.Close() //nolint:errcheck // the pins keep what is needed

	if err := fill(&objects.serverMaps, cfg, own, sizes); err != nil {
		return err
	}

	var decap, clamp, quiet []pins.Interface
	if cfg.Tunnel == XDP {
		decap = interfaces
	}

	if cfg.Tunnel == XDP && len(pins.NamesOrDefault(cfg.Interfaces)) == 0 && !choice.requested {
		if decap, err = withCardsAtXDP(folder, decap, choice.devices); err != nil {
			return err
		}
	}

	if cfg.ClampMSS {
		clamp = interfaces
	}
	if len(cfg.QuietPorts) > 0 {
		quiet = interfaces
	}

	if err := attachDecap(folder, objects.serverPrograms, decap, choice); err != nil {
		return err
	}

	if err := clampAtTC.attach(folder, objects.DroverClamp, clamp); err != nil {
		return err
	}

	if err := quietAtTC.attach(folder, objects.DroverQuiet, quiet); err != nil {
		return err
	}

	return pinMaps(folder, &objects.serverMaps)
}

// loadOver loads the programs on top of the pinned maps, if there are any, so that the counters continue.
func loadOver(folder string) (*serverObjects, error) {
	spec, err := loadServer()
	if err != nil {
		return nil, fmt.Errorf("read the real server's object: %w", err)
	}

	pinned := map[string]*ebpf.Map{}
	for name := range spec.Maps {
		m, err := ebpf.LoadPinnedMap(filepath.Join(folder, name), nil)
		if errors.Is(err, fs.ErrNotExist) || strings.HasPrefix(name, ".") {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("open the pinned map %s: %w", name, err)
		}
		defer m.Close()

		pinned[name] = m
	}

	var objects serverObjects
	err = spec.LoadAndAssign(&objects, &ebpf.CollectionOptions{MapReplacements: pinned})
	if errors.Is(err, ebpf.ErrMapIncompatible) {
		return nil, fmt.Errorf("another version of Drover is attached, run \"drover realserver down\" first: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("load the programs: %w", err)
	}

	return &objects, nil
}

// readyPin names the map that is pinned last, and so marks the load as complete.
const readyPin = "outcomes"

func isReady(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, readyPin))
	return err == nil
}

// pinMaps pins the maps that have no pin yet. An older version has pinned only some of them.
func pinMaps(folder string, maps *serverMaps) error {
	for _, m := range []struct {
		name string
		m    *ebpf.Map
	}{
		{"settings", maps.Settings},
		{"vips", maps.Vips},
		{"own", maps.Own},
		{"sources", maps.Sources},
		{"gue_ports", maps.GuePorts},
		{"clamped", maps.Clamped},
		{"quieted", maps.Quieted},
		{"quiet", maps.Quiet},
		{"more_outcomes", maps.MoreOutcomes},
		{"left_to_tc", maps.LeftToTc},
		{readyPin, maps.Outcomes},
	} {
		pin := filepath.Join(folder, m.name)
		if _, err := os.Stat(pin); err == nil {
			continue
		}

		if err := m.m.Pin(pin); err != nil {
			return fmt.Errorf("pin the map %s: %w", m.name, err)
		}
	}

	return nil
}

// Detach removes the BPF programs of the calling thread's network namespace, and leaves everything else that Up did. It
// is meant for a namespace that is about to be deleted. It succeeds if nothing is attached.
func Detach() error {
	err := pins.With(pins.RealServer, false, clearPins)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func clearPins(folder string) error {
	if err := detachDecap(folder); err != nil {
		return err
	}

	if err := errors.Join(clampAtTC.attach(folder, nil, nil), quietAtTC.attach(folder, nil, nil)); err != nil {
		return err
	}

	paths, err := filepath.Glob(filepath.Join(folder, "*"))
	if err != nil {
		return err
	}

	for _, pin := range paths {
		if err := os.Remove(pin); err != nil {
			return fmt.Errorf("unpin %s: %w", filepath.Base(pin), err)
		}
	}

	return pins.DropWitness(folder)
}

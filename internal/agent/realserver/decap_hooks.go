package realserver

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// attachDecap attaches the programs that unpack tunnels to these interfaces, and detaches them from all others. XDP is
// the better hook, because GRO then sees the inner packets. Every interface gets a program at TC first: that one can do
// all the work, so no packet is missed while the hooks change.
func attachDecap(folder string, programs serverPrograms, interfaces []pins.Interface, choice *hookChoice) error {
	links, err := xdpLinks(folder)
	if err != nil {
		return err
	}

	atXDP := map[int]bool{}
	for _, i := range interfaces {
		current, err := currentHook(folder, links, i)
		if err != nil {
			return err
		}
		atXDP[i.Index] = choice.wantsXDP(i.Index, current)
	}

	tc := decapAtTC
	tc.hook.First = !choice.hasDirector // other programs should see the inner packet
	programFor := func(i pins.Interface) *ebpf.Program {
		if atXDP[i.Index] {
			return programs.DroverDecapRest
		}
		return programs.DroverDecapTc
	}
	if err := tc.attachEach(folder, interfaces, programFor); err != nil {
		return err
	}

	wanted := map[string]bool{}
	refused := false
	for _, i := range interfaces {
		if !atXDP[i.Index] {
			continue
		}

		pin := linkPin(folder, links, i)
		attached, err := tryXDP(programs.DroverDecap, i, pin, choice.hookNotes)
		if err != nil {
			return err
		}
		wanted[pin] = attached
		atXDP[i.Index] = attached
		refused = refused || !attached
	}

	if refused { // a partner without XDP would not count the packets that it passes
		if err := tc.attachEach(folder, interfaces, programFor); err != nil {
			return err
		}
	}
	return detachOthers(folder, pins.LinkPrefix, wanted)
}

// detachDecap detaches those programs from all interfaces.
func detachDecap(folder string) error {
	return errors.Join(detachOthers(folder, pins.LinkPrefix, nil), decapAtTC.attach(folder, nil, nil))
}

// tryXDP attaches program to an interface at native XDP, and reports whether it did. It notes a driver's refusal.
func tryXDP(program *ebpf.Program, i pins.Interface, pin string, notes *hookNotes) (bool, error) {
	err := pins.AttachNative(program, i, pin)

	if refusal, ok := errors.AsType[*pins.RefusalError](err); ok {
		if notes.Refusals == nil {
			notes.Refusals = map[int]string{}
		}
		notes.Refusals[i.Index] = refusal.Said.Error()
		return false, nil
	}
	if _, taken := errors.AsType[*pins.ForeignProgramError](err); taken {
		return false, nil
	}
	return err == nil, err
}

// xdpLinks returns the pin of each interface's XDP link, by the interface's index.
func xdpLinks(folder string) (map[int]string, error) {
	attached, err := pins.Attached(folder)

	links := map[int]string{}
	for pin, i := range attached {
		if i.Index != 0 {
			links[i.Index] = pin
		}
	}
	return links, err
}

// linkPin returns the pin for an interface's XDP link. A renamed interface keeps its pin, and so its link.
func linkPin(folder string, links map[int]string, i pins.Interface) string {
	if pin, linked := links[i.Index]; linked {
		return pin
	}

	pin := filepath.Join(folder, pins.LinkName(i.Name))
	taken := slices.Collect(maps.Values(links))
	for slices.Contains(taken, pin) {
		pin += "%"
	}
	return pin
}

// currentHook returns the hook at which an interface unpacks tunnels, or "" if it does not.
func currentHook(folder string, links map[int]string, i pins.Interface) (pins.Hook, error) {
	if links[i.Index] != "" {
		return pins.XDP, nil
	}

	place, err := decapAtTC.place(folder, i)
	if err != nil {
		return "", err
	}

	// The pin of a renamed interface has the old name, so its program looks like a stranger's.
	isOurs := func(program string) bool { return strings.HasPrefix(program, "drover_decap_") }
	if place.Attached || slices.ContainsFunc(place.Before, isOurs) {
		return pins.TC, nil
	}
	return "", nil
}

// withCardsAtXDP adds the cards that are at XDP to automatically chosen interfaces. A card that has
// lost its address for a moment would otherwise be reset.
func withCardsAtXDP(folder string, chosen []pins.Interface, devices *pins.Devices) ([]pins.Interface, error) {
	links, err := xdpLinks(folder)

	all := slices.Clone(chosen)
	for _, index := range slices.Sorted(maps.Keys(links)) {
		isChosen := slices.ContainsFunc(chosen, func(i pins.Interface) bool { return i.Index == index })
		if !isChosen && devices.IsPhysical(index) {
			all = append(all, pins.Interface{Name: devices.ByIndex[index].Attrs().Name, Index: index})
		}
	}
	return all, err
}

// decapInterfaces returns the interfaces that unpack tunnels, each with its hook.
func decapInterfaces(folder string, devices *pins.Devices) ([]pins.Interface, error) {
	links, err := xdpLinks(folder)
	if err != nil {
		return nil, err
	}

	var found []pins.Interface
	for _, device := range devices.All {
		i := pins.Interface{Name: device.Attrs().Name, Index: device.Attrs().Index, Mode: pins.ModeGeneric}
		if i.Hook, err = currentHook(folder, links, i); err != nil {
			return nil, err
		}

		if i.Hook == pins.XDP {
			i.Mode = pins.XDPMode(device)
		}
		if i.Hook != "" {
			found = append(found, i)
		}
	}
	return found, nil
}

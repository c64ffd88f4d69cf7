package attach

import (
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// ResetsAtLoad names the interfaces whose links a first load may reset. It changes nothing.
func ResetsAtLoad(req Request) ([]string, error) {
	interfaces, _, err := req.Resolve()
	if err != nil {
		return nil, err
	}
	devices, err := pins.ReadDevices()
	if err != nil {
		return nil, err
	}

	hooks, _, err := req.chooseHooks(Hooks{}, interfaces, devices)
	var withLRO []int
	for _, card := range devices.CardsWithLRO(hooks.Indexes()) {
		withLRO = append(withLRO, card.Index)
	}
	return hooks.resets(withLRO, devices), err
}

// ResetsAtUnload names the interfaces whose links an unload may reset. It changes nothing.
func ResetsAtUnload(f pins.Folder) ([]string, error) {
	devices, attached, err := ReadHooks(f)
	if err != nil {
		return nil, err
	}

	notes, err := readCardNotes(f)
	cards := slices.DeleteFunc(notes.hadLRO(), devices.KernelForwards)
	return attached.resets(cards, devices), err
}

// resets returns the sorted names of the interfaces at XDP and of the given cards, as far as they have a link to lose.
func (h Hooks) resets(cards []int, devices *pins.Devices) (names []string) {
	for _, index := range slices.Concat(h.runningXDP(), cards) {
		if devices.HasLiveCard(index) {
			names = append(names, devices.ByIndex[index].Attrs().Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

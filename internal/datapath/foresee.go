package datapath

import (
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// ResetsAtLoad names the interfaces whose links a first Load may reset. It changes nothing.
func ResetsAtLoad(o Options) ([]string, error) {
	interfaces, _, err := chooseInterfaces(o)
	if err != nil {
		return nil, err
	}
	devices, err := pins.ReadDevices()
	if err != nil {
		return nil, err
	}

	hooks, _, err := o.chooseHooks(ifaceHooks{}, interfaces, devices)
	var withLRO []int
	for _, card := range devices.CardsWithLRO(hooks.indexes()) {
		withLRO = append(withLRO, card.Index)
	}
	return hooks.resets(withLRO, devices), err
}

// ResetsAtUnload names the interfaces whose links Unload may reset. It changes nothing.
func ResetsAtUnload() (names []string, err error) {
	err = withFolder(func(f folder) error {
		devices, attached, err := f.ifaceHooks()
		if err != nil {
			return err
		}

		notes, err := f.readCardNotes()
		names = attached.resets(slices.DeleteFunc(notes.hadLRO(), devices.KernelForwards), devices)
		return err
	})
	return names, err
}

// resets returns the sorted names of the interfaces at XDP and of the given cards, as far as they have a link to lose.
func (d ifaceHooks) resets(cards []int, devices *pins.Devices) (names []string) {
	atXDP := slices.DeleteFunc(d.indexes(), func(index int) bool { return !d.at(index, pins.XDP) })
	for _, index := range slices.Concat(atXDP, cards) {
		if devices.HasLiveCard(index) {
			names = append(names, devices.ByIndex[index].Attrs().Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

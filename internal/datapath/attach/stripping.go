package attach

import (
	"errors"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// StrippingSwitch is the part of pins.Devices that knows whether cards strip VLAN tags.
type StrippingSwitch interface {
	CardsThatStrip(interfaces []int) []pins.Interface
	SetStripping(card int, on bool) error
	CardIndexes(interfaces []int) []int
	Exists(index int) bool
}

// StopStripping stops the cards of these hooks' trunks from stripping tags. Call it before XDP is attached, or the first frames
// count as missed. A card that fails is no error: TC takes its frames, and status reports that.
func StopStripping(f pins.Folder, devices StrippingSwitch, hooks Hooks) (warnings []string) {
	for _, card := range devices.CardsThatStrip(hooks.Trunks()) {
		// The note comes first, so that an unload restores what a killed command has changed.
		err := editCardNotes(f, func(n cardNotes) { n.Stripped[card.Index] = true })
		if err == nil {
			err = devices.SetStripping(card.Index, false)
		}
		if err != nil {
			warnings = append(warnings, err.Error()+"; its VLANs use TC")
		}
	}

	return warnings
}

// RestoreStripping lets the cards strip tags again that did so before, unless they run XDP with these hooks. An XDP program
// that reads no tags would take a VLAN's frames for untagged ones.
func RestoreStripping(f pins.Folder, devices StrippingSwitch, hooks Hooks) error {
	except := devices.CardIndexes(hooks.runningXDP())
	notes, err := readCardNotes(f)
	if err != nil {
		return err
	}

	for _, card := range slices.Sorted(maps.Keys(notes.Stripped)) {
		if slices.Contains(except, card) {
			continue
		}

		if devices.Exists(card) {
			err = errors.Join(err, devices.SetStripping(card, true))
		}
		err = errors.Join(err, editCardNotes(f, func(n cardNotes) { delete(n.Stripped, card) }))
	}
	return err
}

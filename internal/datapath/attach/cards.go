package attach

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// cardNotes is what the data path remembers about network cards until it is unloaded. The keys are interface indexes.
type cardNotes struct {
	HadLRO   map[int]bool   `json:"had_lro,omitempty"`  // the cards whose LRO it has turned off
	Stripped map[int]bool   `json:"stripped,omitempty"` // the cards that it has stopped from stripping VLAN tags
	Refusals map[int]string `json:"refusals,omitempty"` // what a driver said when it refused XDP

	damaged bool // the file has no notes that can be read
}

func (n cardNotes) hadLRO() []int { return slices.Sorted(maps.Keys(n.HadLRO)) }

// readCardNotes returns the notes. Versions before 0.5.0 leave none, and a damaged file counts as none.
func readCardNotes(f pins.Folder) (cardNotes, error) {
	notes := cardNotes{HadLRO: map[int]bool{}, Stripped: map[int]bool{}, Refusals: map[int]string{}}
	if err := pins.RefuseShared(pins.StateFolder()); err != nil {
		return notes, err
	}

	text, err := os.ReadFile(f.CardsPath())
	if errors.Is(err, fs.ErrNotExist) {
		return notes, nil
	}
	if err != nil {
		return notes, fmt.Errorf("read the notes about cards in %s: %w", f.CardsPath(), err)
	}

	var stored cardNotes
	notes.damaged = json.Unmarshal(text, &stored) != nil
	maps.Copy(notes.HadLRO, stored.HadLRO)
	maps.Copy(notes.Stripped, stored.Stripped)
	maps.Copy(notes.Refusals, stored.Refusals)
	return notes, nil
}

// HasDamagedNotes reports whether the file of notes about cards exists, but can't be parsed.
func HasDamagedNotes(f pins.Folder) bool {
	notes, _ := readCardNotes(f) // the commands that need the notes report other errors
	return notes.damaged
}

// editCardNotes changes the notes. The caller holds the lock.
func editCardNotes(f pins.Folder, edit func(cardNotes)) error {
	notes, err := readCardNotes(f)
	if err != nil {
		return err
	}

	edit(notes)
	if err := pins.WriteState(f.CardsPath(), notes); err != nil {
		return fmt.Errorf("save the notes about cards: %w", err)
	}
	return nil
}

// lroSwitch is the part of pins.Devices that knows about LRO.
type lroSwitch interface {
	CardsWithLRO(interfaces []int) []pins.Interface
	SetLRO(card int, on bool) error
	KernelForwards(card int) bool
	Exists(index int) bool
}

// turnOffLRO turns LRO off for the cards below these interfaces, and returns those cards. A card that keeps it is no
// error: status reports it.
func turnOffLRO(f pins.Folder, devices lroSwitch, interfaces []int) (changed []int, warnings []string) {
	for _, card := range devices.CardsWithLRO(interfaces) {
		// The note comes first, so that an unload restores what a killed command has changed.
		err := editCardNotes(f, func(n cardNotes) { n.HadLRO[card.Index] = true })
		if err == nil {
			err = devices.SetLRO(card.Index, false)
		}

		if err != nil {
			warnings = append(warnings, err.Error())
			continue
		}
		changed = append(changed, card.Index)
	}

	return changed, warnings
}

// restoreLRO turns LRO on again for these cards, unless the kernel has begun to forward their
// packets. Call it when XDP is detached, because some drivers can't have both.
func restoreLRO(devices lroSwitch, cards []int) (err error) {
	for _, card := range cards {
		if devices.Exists(card) && !devices.KernelForwards(card) {
			err = errors.Join(err, devices.SetLRO(card, true))
		}
	}
	return err
}

// RestoreCards undoes all that the data path has changed about cards.
func RestoreCards(f pins.Folder) error {
	notes, err := readCardNotes(f)
	if err != nil || len(notes.HadLRO)+len(notes.Stripped) == 0 {
		return err
	}

	devices, err := pins.ReadDevices()
	if err != nil {
		return err
	}
	return errors.Join(restoreLRO(devices, notes.hadLRO()), RestoreStripping(f, devices, nil))
}

// namesWithLRO returns the names of the cards that merge packets for the attached interfaces.
func namesWithLRO(devices lroSwitch, attached Hooks) (names []string) {
	for _, card := range devices.CardsWithLRO(attached.Indexes()) {
		names = append(names, card.Name)
	}
	return names
}

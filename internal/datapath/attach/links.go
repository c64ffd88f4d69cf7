package attach

import (
	"errors"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// FindLost returns the interfaces that lack one of the BPF programs that their hook requires. It
// checks the interfaces in the given map, and lo. It also returns the links that attach the
// programs.
func FindLost(f pins.Folder, hooks Hooks) (lost []int, links Links, err error) {
	runsXDP := map[int]bool{}
	links = Links{}
	if hooks.UseXDP() {
		attached, err := pins.Attached(f.Path())
		if err != nil {
			return nil, nil, err
		}

		for pin, i := range attached {
			runsXDP[i.Index] = true
			if i.Index != 0 {
				links[pin] = i.Index
			}
		}
	}

	for _, index := range append(slices.Collect(maps.Keys(hooks)), pins.Loopback.Index) {
		whole := runsXDP[index] || !hooks.At(index, pins.XDP)
		for _, kind := range hookKinds {
			if whole && kind.wanted(hooks, index) {
				pin := f.Pin(kind.pin(index))
				if target, _, _ := pins.LinkTarget(pin); target == index { // HasTC reports an error
					links[pin] = index
					continue
				}

				var readErr error
				whole, readErr = pins.HasTC(kind.on(pins.Interface{Index: index}), pin)
				err = errors.Join(err, readErr)
			}
		}

		if !whole {
			lost = append(lost, index)
		}
	}

	return lost, links, err
}

// Links has the interface of each BPF link, by the path of its pin.
type Links map[string]int

// Attached reports whether each link is still attached to its interface.
func (links Links) Attached() bool {
	for pin, index := range links {
		if target, _, _ := pins.LinkTarget(pin); target != index { // it is 0 after an error
			return false
		}
	}
	return true
}

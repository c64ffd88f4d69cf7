package attach

import (
	"errors"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// FindLost returns the interfaces, lo included, that lack one of the programs that their hook requires. It also
// returns the links that attach the programs.
func FindLost(f pins.Folder, hooks Hooks) (lost []int, links Links, err error) {
	links = Links{}

	runsXDP := map[int]bool{}
	if hooks.UseXDP() {
		attached, err := pins.Attached(f.Path())
		if err != nil {
			return nil, nil, err
		}

		for pin, i := range attached {
			runsXDP[i.Index] = true
			if i.Index != 0 { // 0: the interface is gone
				links[pin] = i.Index
			}
		}
	}

	for _, index := range append(slices.Collect(maps.Keys(hooks)), pins.Loopback.Index) {
		complete := runsXDP[index] || !hooks[index].RunsXDP()

		for _, kind := range hookKinds {
			if !complete || !kind.wanted(hooks, index) {
				continue
			}

			pin := f.Pin(kind.pin(index))
			if target, _, _ := pins.LinkTarget(pin); target == index { // HasTC reports an error
				links[pin] = index
				continue
			}

			// Before Linux 6.6 the program is attached by a filter, which has no link.
			var readErr error
			complete, readErr = pins.HasTC(kind.on(pins.Interface{Index: index}), pin)
			err = errors.Join(err, readErr)
		}

		if !complete {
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

package attach

import (
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Repair attaches the desired hook to each interface on which the survey found it missing or wrong, and returns those
// interfaces. A failure on one interface is recorded in s.Unhooked, and does not hold up the others. Afterwards, both
// s.Desired and w.Hooks have the hooks that the interfaces got.
func (w *Wiring) Repair(s *Survey) (attached []pins.Interface) {
	for _, i := range append([]pins.Interface{pins.Loopback}, s.Desired.interfaces(s.Devices)...) {
		if s.Actual[i.Index] == s.Desired[i.Index] && !slices.Contains(s.lost, i.Index) {
			continue
		}

		why, err := w.attachOne(i, s.Desired[i.Index])
		if err == nil {
			attached = append(attached, i)
		} else {
			why = s.Actual[i.Index]
			s.addUnhooked(i, err)
		}

		s.Desired[i.Index] = why
		if why == 0 {
			delete(s.Desired, i.Index)
		}
	}

	w.Hooks = s.Desired
	return attached
}

// attachOne attaches the data path's programs to one interface, and always to lo as well. It falls back to TC if XDP
// fails, and returns the pins.Reason that says which hook the interface got, and why.
func (w *Wiring) attachOne(i pins.Interface, why pins.Reason) (pins.Reason, error) {
	if _, _, err := w.Devices.Receivers([]pins.Interface{i}); err != nil {
		return 0, err
	}

	w.Hooks = Hooks{}
	if i.Index != pins.Loopback.Index {
		w.Hooks[i.Index] = why
	}

	err := w.Connect()
	if _, taken := errors.AsType[*pins.ForeignProgramError](err); taken {
		w.Hooks[i.Index] = pins.XDPTaken
		err = w.Connect()
	}
	if err != nil {
		return 0, err
	}

	lost, _, err := FindLost(w.Folder, w.Hooks)
	if slices.Contains(lost, i.Index) && err == nil {
		err = errors.New("its program is not pinned, or was removed again at once")
	}

	return w.Hooks[i.Index], err
}

package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// AttachNative attaches an XDP program in driver mode, and pins the link in the folder. If the interface already has a
// link there, it replaces the program. The caller must hold the lock.
func (f Folder) AttachNative(program *ebpf.Program, to Interface) error {
	attached, err := Attached(f.Path())
	if err != nil {
		return err
	}

	for pin, i := range attached {
		if i.Index == to.Index {
			return AttachNative(program, to, pin)
		}
	}

	pin := f.Pin(LinkName(to.Name))
	for attached[pin].Index != 0 { // the pin belongs to an interface that had this name before
		pin += "%"
	}

	return AttachNative(program, to, pin)
}

// Detach detaches and unpins every XDP link in the folder. The caller must hold the lock.
func (f Folder) Detach() error {
	pins, err := f.LinkPins()
	if err != nil {
		return err
	}

	for _, pin := range pins {
		if err := DetachProgram(pin); err != nil {
			return err
		}
	}

	return nil
}

// DetachProgram detaches a pinned link and removes the pin. Unpinning alone would not detach it while another process
// has the link open.
func DetachProgram(pin string) error {
	l, err := link.LoadPinnedLink(pin, nil)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open the pinned link %s: %w", filepath.Base(pin), err)
	}
	defer l.Close()

	if err := detachLink(l, pin, devicesIfPhysical); err != nil && !errors.Is(err, unix.ENOLINK) { // its interface is gone
		return fmt.Errorf("detach %s: %w", filepath.Base(pin), err)
	}

	if err := errors.Join(os.Remove(pin), dropRelay(pin)); err != nil {
		return fmt.Errorf("unpin %s: %w", filepath.Base(pin), err)
	}
	return nil
}

// detachLink detaches the link of a pin. For XDP, it first announces that a card may be reset.
func detachLink(l link.Link, pin string, readDevices func(index int) (*Devices, error)) error {
	if !strings.HasPrefix(filepath.Base(pin), LinkPrefix) {
		return l.Detach()
	}

	index, _, err := LinkTarget(pin)
	if err != nil {
		return err
	}
	if index == 0 { // the interface was deleted
		return l.Detach()
	}

	devices, err := readDevices(index)
	if isGone(err) {
		return l.Detach()
	}
	if err != nil { // without the devices, we can't tell whether the driver needs a small MTU
		return err
	}

	devices.AnnounceReset(index, "detaching XDP from")
	return devices.withSmallMTU(index, l.Detach)
}

// isGone reports whether a lookup failed because the interface was deleted, or has moved to another namespace.
func isGone(err error) bool {
	return errors.As(err, new(netlink.LinkNotFoundError))
}

// devicesIfPhysical is ReadDevices, but returns no devices if this interface has no card. A host may have thousands of
// virtual interfaces, and to list them all for each one would take minutes.
func devicesIfPhysical(index int) (*Devices, error) {
	device, err := netlink.LinkByIndex(index)
	if err != nil {
		return nil, fmt.Errorf("look up interface %d: %w", index, err)
	}
	if !isCard(device) && device.Type() != "bond" {
		return newDevices(nil, nil), nil
	}

	return ReadDevices()
}

// ErrDriverRefuses means that a driver has no XDP support, or won't run the program with the device's current settings.
var ErrDriverRefuses = errors.New("the driver refuses XDP")

// A RefusalError is ErrDriverRefuses with the driver's reason.
type RefusalError struct {
	Interface string
	Said      error // an errno, followed by the driver's message if it gave one
}

// Error names the interface and quotes the driver.
func (e *RefusalError) Error() string {
	return fmt.Sprintf("%s: %v (%v)", e.Interface, ErrDriverRefuses, e.Said)
}

// Unwrap returns ErrDriverRefuses and the driver's error.
func (e *RefusalError) Unwrap() []error { return []error{ErrDriverRefuses, e.Said} }

// AttachNative attaches an XDP program in driver mode, and pins the link. That may reset a card's
// link, so it calls Announce, and waits for the carrier afterwards. If the link exists, its program
// is replaced atomically, without a reset. Errors: *ForeignProgramError, *RefusalError.
func AttachNative(program *ebpf.Program, to Interface, pin string) error {
	devices, err := devicesIfPhysical(to.Index)
	if err != nil {
		return err
	}
	return devices.attachNative(program, to, pin)
}

func (d *Devices) attachNative(program *ebpf.Program, to Interface, pin string) error {
	linked, err := isLinkOn(pin, to.Index)
	if err != nil {
		return err
	}

	attach := func(p *ebpf.Program) error {
		return d.withSmallMTU(to.Index, func() error { return UpdateLink(pin, p) })
	}
	if linked {
		if relayed, err := updateRelay(pin, program); relayed || err != nil {
			return err
		}
	} else {
		if err := refuseForeign(to.Index); err != nil {
			return err
		}
		attach = func(p *ebpf.Program) error { return newXDPLink(p, to, pin) }
	}
	attachWithReset := func(p *ebpf.Program) error {
		return d.withReset(to.Index, "attaching XDP to", func() error { return attach(p) })
	}

	switch {
	case d.needsRelay(to.Index):
		return withRelay(program, pin, attachWithReset)
	case linked:
		return attach(program)
	}
	return attachWithReset(program)
}

func newXDPLink(program *ebpf.Program, to Interface, pin string) error {
	l, err := link.AttachXDP(link.XDPOptions{Program: program, Interface: to.Index, Flags: link.XDPDriverMode})
	if err != nil {
		return &RefusalError{to.Name, refusal(program, to.Index, unix.XDP_FLAGS_DRV_MODE, err)}
	}
	defer l.Close() // the pin keeps it; without a pin this detaches

	if err := l.Pin(pin); err != nil {
		return fmt.Errorf("pin the link of %s: %w", to.Name, err)
	}
	return nil
}

// UpdateLink atomically replaces the program of a pinned link.
func UpdateLink(pin string, program *ebpf.Program) error {
	l, err := link.LoadPinnedLink(pin, nil)
	if err != nil {
		return err
	}
	defer l.Close()
	return l.Update(program)
}

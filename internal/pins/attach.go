package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"golang.org/x/sys/unix"
)

// Attach attaches a program to interfaces and pins the links: to all of them or, on an error, to none
// that had it not before. Those which have a link of this folder keep it. Where the driver has no
// native XDP, and where generic has a reason for the interface's index, the mode is generic, and a warning says why.
// It needs the lock.
func (f Folder) Attach(program *ebpf.Program, interfaces []Interface, generic map[int]string) (warnings []string, err error) {
	existing, err := f.Attachments()
	if err != nil {
		return nil, err
	}
	attached := map[int]bool{}
	for _, a := range existing {
		attached[a.Index] = true
		if a.Index == 0 { // another interface may have come under the name
			if err := os.Remove(a.pin); err != nil {
				return nil, fmt.Errorf("unpin the link of a deleted interface: %w", err)
			}
		}
	}
	generics := map[string][]string{} // reasons, and the interfaces
	var made []string
	defer func() {
		if err != nil {
			for _, pin := range made {
				err = errors.Join(err, DetachProgram(pin))
			}
		}
	}()
	for _, wanted := range interfaces {
		if attached[wanted.Index] {
			continue
		}
		why, err := attachOne(program, wanted, generic[wanted.Index], f.Pin(LinkName(wanted.Name)))
		if err != nil {
			return nil, err
		}
		made = append(made, f.Pin(LinkName(wanted.Name)))
		attached[wanted.Index] = true
		if why != "" {
			generics[why] = append(generics[why], wanted.Name)
		}
	}
	for _, why := range slices.Sorted(maps.Keys(generics)) {
		warnings = append(warnings, slower(why, generics[why]...))
	}
	return warnings, nil
}

// slower is the warning that interfaces are met in generic mode, and why.
func slower(why string, names ...string) string {
	return strings.Join(names, ", ") + ": generic mode " + why
}

// attachOne attaches to one interface that has no link of ours, and tells why if it does so in generic mode.
func attachOne(program *ebpf.Program, to Interface, whyGeneric, pin string) (why string, err error) {
	if err := refuseForeign(to.Index); err != nil {
		return "", err
	}
	l, why, err := attachInMode(program, to, whyGeneric)
	if err != nil {
		return "", fmt.Errorf("attach to %s: %w", to.Name, err)
	}
	defer l.Close() // the pin keeps it; without a pin this detaches
	if err := l.Pin(pin); err != nil {
		return "", fmt.Errorf("pin the link of %s: %w", to.Name, err)
	}
	return why, nil
}

// attachInMode attaches in native mode unless the caller gives a reason for generic mode.
func attachInMode(program *ebpf.Program, to Interface, whyGeneric string) (l link.Link, why string, err error) {
	if why = whyGeneric; why == "" {
		l, err = AttachXDP(program, to.Index, link.XDPDriverMode)
		if err == nil || errors.Is(err, unix.EBUSY) || errors.Is(err, unix.EPERM) {
			return l, "", err
		}
		why = fmt.Sprintf("as the driver refuses native XDP (%v); it is slower", err)
	}
	native := err
	if l, err = AttachXDP(program, to.Index, link.XDPGenericMode); err != nil && native != nil {
		err = fmt.Errorf("native: %w; generic: %w", native, err)
	}
	return l, why, err
}

// AttachXDP attaches in one mode. Its error has the kernel's words, if there are any.
func AttachXDP(program *ebpf.Program, index int, mode link.XDPAttachFlags) (link.Link, error) {
	l, err := link.AttachXDP(link.XDPOptions{Program: program, Interface: index, Flags: mode})
	if err != nil {
		return nil, refusal(program, index, int(mode), err)
	}
	return l, nil
}

// Detach detaches every link and unpins it. It needs the lock.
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

// DetachProgram detaches first: unpinning alone does nothing while somebody else has the link open.
func DetachProgram(pin string) error {
	l, err := link.LoadPinnedLink(pin, nil)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open the pinned link %s: %w", filepath.Base(pin), err)
	}
	defer l.Close()
	if err := l.Detach(); err != nil && !errors.Is(err, unix.ENOLINK) { // its interface is gone
		return fmt.Errorf("detach %s: %w", filepath.Base(pin), err)
	}
	if err := os.Remove(pin); err != nil {
		return fmt.Errorf("unpin %s: %w", filepath.Base(pin), err)
	}
	return nil
}

// AttachProgram makes sure that an interface runs an XDP program, and that its link is pinned in the
// folder: a link that is there gets the program without a gap. The mode is native, else generic with a
// warning. A *ForeignProgramError says that another program is there.
func AttachProgram(program *ebpf.Program, to Interface, folder string) (warning string, err error) {
	pin := filepath.Join(folder, LinkName(to.Name))
	index, _, err := LinkTarget(pin)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return "", err
	case index == to.Index:
		return "", UpdateLink(pin, program)
	default: // another interface has come under the name
		if err := DetachProgram(pin); err != nil {
			return "", err
		}
	}
	why, err := attachOne(program, to, "", pin)
	if why == "" || err != nil {
		return "", err
	}
	return slower(why, to.Name), nil
}

// ErrDriverRefuses says that a driver has no XDP, or won't run the program as the device is set up.
var ErrDriverRefuses = errors.New("the driver refuses XDP")

// AttachNative makes sure that an interface's driver runs an XDP program, and pins the link. A link that is there gets
// the program without a gap. Errors: *ForeignProgramError, ErrDriverRefuses.
func AttachNative(program *ebpf.Program, to Interface, pin string) error {
	if reused, err := reuseLink(pin, to.Index, program); reused || err != nil {
		return err
	}
	if err := refuseForeign(to.Index); err != nil {
		return err
	}
	l, err := AttachXDP(program, to.Index, link.XDPDriverMode)
	if err != nil {
		return fmt.Errorf("%s: %w (%w)", to.Name, ErrDriverRefuses, err)
	}
	defer l.Close() // the pin keeps it; without a pin this detaches
	if err := l.Pin(pin); err != nil {
		return fmt.Errorf("pin the link of %s: %w", to.Name, err)
	}
	return nil
}

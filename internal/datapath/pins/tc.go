package pins

import (
	"errors"
	"io/fs"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
)

// A TCHook describes a TC program at the ingress or egress of an interface.
type TCHook struct {
	Program *ebpf.Program
	Name    string // the filter's name, if it is attached by clsact
	To      Interface
	Ingress bool
	First   bool   // run before the programs that are already there
	After   Anchor // but right after this one, if it is there
}

// An Anchor identifies another TC program on the same side (ingress or egress) of the interface, relative to
// which a program is placed.
type Anchor struct {
	Pin  string // of its link
	Name string // of its filter
}

// AttachTC attaches a hook by TCX (Linux 6.6) and pins the link. Without TCX it adds a clsact
// filter instead, and returns true. An existing hook keeps its position, and its program is
// replaced atomically.
func AttachTC(h TCHook, pin string) (filtered bool, err error) {
	err = attachTCX(h, pin)
	if errors.Is(err, ebpf.ErrNotSupported) {
		return true, AddTCFilter(h)
	}
	return false, err
}

func (h TCHook) attachType() ebpf.AttachType {
	if h.Ingress {
		return ebpf.AttachTCXIngress
	}
	return ebpf.AttachTCXEgress
}

func attachTCX(h TCHook, pin string) error {
	linked, err := isLinkOn(pin, h.To.Index)
	if err != nil {
		return err
	}
	if linked {
		return UpdateLink(pin, h.Program)
	}

	options := link.TCXOptions{Interface: h.To.Index, Program: h.Program, Attach: h.attachType()}
	if index, _, _ := LinkTarget(h.After.Pin); index == h.To.Index {
		before, err := link.LoadPinnedLink(h.After.Pin, nil)
		if err != nil {
			return err
		}
		defer before.Close()
		options.Anchor = link.AfterLink(before)
	} else if h.First {
		options.Anchor = link.Head()
	}

	l, err := link.AttachTCX(options)
	if err != nil {
		return err
	}
	defer l.Close() // the pin keeps it; without a pin this detaches

	return l.Pin(pin)
}

// isLinkOn reports whether a pinned link is on the given interface. It removes a link that is on another.
func isLinkOn(pin string, index int) (bool, error) {
	target, _, err := LinkTarget(pin)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case target != index:
		return false, DetachProgram(pin)
	}

	return true, nil
}

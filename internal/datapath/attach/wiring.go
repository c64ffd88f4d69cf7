package attach

import (
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A Wiring attaches one set of programs to the interfaces, each at its hook. It first attaches what is missing and then
// removes what is left over, so that no packet bypasses the data path. Every step is idempotent. The caller must hold
// the lock.
type Wiring struct {
	Folder   pins.Folder
	Devices  *pins.Devices
	Hooks    Hooks // Connect changes the entry of an interface that can't have XDP
	Programs Programs
	Step     func(done string) // lets tests stop after a step; may be nil
	Warnings []string
}

// Programs are the programs that a Wiring attaches. A TC program that an older version lacks is nil.
type Programs struct {
	XDP      *ebpf.Program // the entry at XDP
	Trunk    *ebpf.Program // the entry at XDP that reads VLAN tags
	TC       *ebpf.Program // the entry at TC
	HandOver *ebpf.Program // takes the frames that XDP hands to TC
	Egress   *ebpf.Program // at the egress of each attached interface
	Segments *ebpf.Program // at the ingress of lo
	Local    *ebpf.Program // at the egress of lo
}

func (w *Wiring) reached(step string) {
	if w.Step != nil {
		w.Step(step)
	}
}

// Connect attaches or updates every program that the hooks need. It removes nothing, so the caller can still revert.
func (w *Wiring) Connect() error {
	if err := netlink.LinkSetUp(w.Devices.ByIndex[pins.Loopback.Index]); err != nil {
		return fmt.Errorf("set lo up: %w", err)
	}

	for _, kind := range hookKinds {
		// XDP is attached between the TC hooks: after the programs that it sends packets to, and before the TC
		// entry, which an interface needs instead if it refuses XDP.
		if kind.name == entryHook.name {
			if err := w.connectXDP(); err != nil {
				return err
			}
		}

		for _, i := range kind.among(w.Hooks, w.Devices) {
			if err := w.connectTC(kind, i); err != nil {
				return fmt.Errorf("attach to %s at TC: %w", i.Name, err)
			}
			w.reached("hook " + kind.name + " " + i.Name)
		}
	}

	return nil
}

func (w *Wiring) connectTC(kind hookKind, i pins.Interface) error {
	hook := kind.on(i)
	hook.Program = kind.program(w.Programs)
	if hook.Program == nil {
		return nil // an older version, which lacks this program
	}

	if kind.name == entryHook.name {
		hook.After = w.partnerOfXDP(i)
	}

	usesClsact, err := pins.AttachTC(hook, w.Folder.Pin(kind.pin(i.Index)))
	switch {
	case errors.Is(err, pins.ErrIngressQdisc):
		w.Warnings = append(w.Warnings,
			fmt.Sprintf("%s does not work for servers and clients on this host: %v", i.Name, err))
		return nil
	case usesClsact && err == nil:
		// Unlike a pinned link, a clsact filter does not show other namespaces that this namespace is alive.
		return pins.KeepWitness(w.Folder.Path())
	}

	return err
}

// partnerOfXDP returns the TC program that finishes processing the packets that XDP hands over on an
// interface. While the interface moves from XDP to TC, the TC entry program must run after it.
func (w *Wiring) partnerOfXDP(i pins.Interface) pins.Anchor {
	if legacyMode(w.Folder, i.Index) == legacyViaPair {
		return legacyIngress(w.Folder, i)
	}
	return pins.Anchor{Pin: w.Folder.Pin(handOverHook.pin(i.Index)), Name: handOverHook.filter()}
}

func (w *Wiring) connectXDP() error {
	for _, i := range w.Hooks.interfaces(w.Devices) {
		if !w.Hooks[i.Index].RunsXDP() {
			continue
		}

		program := w.Programs.XDP
		if i.ReadsTags {
			program = w.Programs.Trunk
		}

		err := w.Folder.AttachNative(program, i)
		_, taken := errors.AsType[*pins.ForeignProgramError](err)
		refusal, refused := errors.AsType[*pins.RefusalError](err)
		switch {
		case taken && !i.Asked:
			// Another program has XDP. The user did not choose that hook, so fall back to TC.
			w.Hooks[i.Index] = pins.XDPTaken
			w.Hooks.leaveTrunk(i.Index, w.Devices)

		case taken:
			return err

		case refused:
			w.Hooks[i.Index] = pins.DriverRefused
			w.Hooks.leaveTrunk(i.Index, w.Devices)
			w.Warnings = append(w.Warnings, err.Error()+"; it uses TC")

			note := func(n cardNotes) { n.Refusals[i.Index] = refusal.Said.Error() }
			if err := editCardNotes(w.Folder, note); err != nil {
				w.Warnings = append(w.Warnings, err.Error())
			}

		case err != nil:
			return fmt.Errorf("attach to %s at XDP: %w", i.Name, err)
		}

		w.reached("link " + i.Name)
	}

	return nil
}

// DetachUnused detaches the programs that the hooks no longer need. XDP goes first, because it hands frames to TC.
func (w *Wiring) DetachUnused() error {
	if err := w.dropXDP(); err != nil {
		return err
	}

	wanted := func(k hookKind) []pins.Interface { return k.among(w.Hooks, w.Devices) }
	if err := detachTCExcept(w.Folder, wanted); err != nil {
		return err
	}

	w.reached("unhook")
	return nil
}

// dropXDP detaches XDP from the interfaces that no longer use it, and waits for the packets that it has handed to TC.
func (w *Wiring) dropXDP() error {
	links, err := pins.Attached(w.Folder.Path())
	if err != nil {
		return err
	}

	dropped := false
	for pin, i := range links {
		if w.Hooks[i.Index].RunsXDP() {
			continue
		}

		if err := pins.DetachProgram(pin); err != nil {
			return err
		}

		dropped = true
		w.reached("unlink " + i.Name)
	}

	if dropped {
		pins.WaitForPrograms()
	}

	return nil
}

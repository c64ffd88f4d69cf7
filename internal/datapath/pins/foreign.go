package pins

import (
	"fmt"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"
)

// ServerProgram is the name of a real server's XDP program, as the kernel has it (see internal/agent/realserver).
const ServerProgram = "drover_decap"

// DirectorProgram is the name of the director's XDP program.
const DirectorProgram = "drover_xdp"

// trunkProgram is the name of its XDP program on a trunk.
const trunkProgram = "drover_xdp_vlan"

// A ForeignProgramError reports that an interface already runs another XDP program.
type ForeignProgramError struct {
	Interface string
	Program   string // its name, or empty
	ID        uint32 // 0 if the kernel does not say (several programs)
}

// Error names the interface and the program.
func (e *ForeignProgramError) Error() string {
	switch e.Program {
	case ServerProgram:
		return fmt.Sprintf("interface %s unpacks tunnels for a real server, and can have only one XDP program: "+
			"choose other interfaces, or \"drover realserver up --tunnel kernel\" there", e.Interface)
	case DirectorProgram, trunkProgram:
		return fmt.Sprintf("interface %s has the director's data path, and can have only one XDP program: "+
			"choose another interface, or --tunnel kernel", e.Interface)
	}

	return fmt.Sprintf("interface %s already has the XDP program %q (id %d), which is not Drover's: "+
		"remove it, or use --hook tc", e.Interface, e.Program, e.ID)
}

// refuseForeign returns a ForeignProgramError if an interface has an XDP program. It is called only for
// interfaces that have no link of ours.
func refuseForeign(index int) error {
	device, err := netlink.LinkByIndex(index)
	if err != nil {
		return fmt.Errorf("look up interface %d: %w", index, err)
	}

	xdp := device.Attrs().Xdp
	if xdp == nil || !xdp.Attached {
		return nil
	}

	foreign := &ForeignProgramError{Interface: device.Attrs().Name, ID: xdp.ProgId}
	if program, err := ebpf.NewProgramFromID(ebpf.ProgramID(xdp.ProgId)); err == nil {
		defer program.Close()
		if info, err := program.Info(); err == nil {
			foreign.Program = info.Name
		}
	}

	return foreign
}

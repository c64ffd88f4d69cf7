package realserver

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/cilium/ebpf/features"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/loader"
)

// lacksBPF reports whether the kernel is too old for our programs, or has no BPF. Other failures
// are left for the real load to report.
var lacksBPF = func() bool { return lacksFragments() || lacksHelper(features.HaveProgramHelper) }

// lacksFragments tries the newest feature that the programs use: XDP for packets of several buffers (Linux 5.18).
func lacksFragments() bool {
	program, err := ebpf.NewProgramWithOptions(&ebpf.ProgramSpec{
		Type:         ebpf.XDP,
		Flags:        unix.BPF_F_XDP_HAS_FRAGS,
		License:      "Dual BSD/GPL",
		Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, 2), asm.Return()},
	}, ebpf.ProgramOptions{LogDisabled: true})
	if err == nil {
		program.Close()
	}

	return errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOSYS) || errors.Is(err, ebpf.ErrNotSupported)
}

// lacksHelper probes each helper function that the programs call, because a distribution may have backported only some.
func lacksHelper(probe func(ebpf.ProgramType, asm.BuiltinFunc) error) bool {
	spec, err := loadServer()
	if err != nil {
		return false
	}

	for programType, helpers := range loader.Helpers(spec) {
		for _, helper := range helpers {
			if errors.Is(probe(programType, helper), ebpf.ErrNotSupported) {
				return true
			}
		}
	}
	return false
}

// A plan says how this kernel carries out a Config.
type plan struct {
	Config          // with the tunnel in use; ClampMSS and QuietPorts are set only if our programs do that
	rules    *rules // what nftables does in place of our programs, or nil
	warnings []string
}

// planFor replaces our programs with the kernel's tunnel devices and nftables where they can't
// load. It changes nothing.
func planFor(cfg Config, before devices) (plan, error) {
	p := plan{Config: cfg}
	if !cfg.needsPrograms() || !lacksBPF() {
		return p, nil
	}
	if len(cfg.Sources) > 0 {
		return p, errors.New("this kernel can't run the tunnel xdp, and its own devices accept any sender: " +
			"limit tunnels to the directors in the firewall, and leave out --source (director in drover.conf)")
	}

	p.ClampMSS, p.QuietPorts, p.rules = false, nil, &rules{
		Quiet: slices.Sorted(slices.Values(cfg.QuietPorts)),
		vips:  cfg.VIPs,
	}

	if cfg.Tunnel == XDP {
		p.Tunnel = Kernel
		p.rules.tunnels = tunnelNames(before)
		p.warnings = []string{"this kernel can't run the tunnel xdp: its own devices unpack instead, on every interface"}
	}

	if cfg.ClampMSS {
		if err := p.rules.clamp(cfg); err != nil {
			return p, fmt.Errorf("clamp the segment size: %w", err)
		}
	}

	return p, nil
}

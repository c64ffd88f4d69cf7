package realserver

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/pins"
)

const (
	clampPrefix  = "clamp_" // of pinned TCX links; the interface's name follows, without dots
	clampProgram = "drover_clamp"
)

// attachClamp attaches the program that lowers segment sizes to what leaves these interfaces, and detaches
// it from all others: by TCX (Linux 6.6), else by a filter of clsact.
func attachClamp(folder string, program *ebpf.Program, interfaces []pins.Interface) error {
	wanted := map[string]bool{}
	filtered := map[int]bool{}
	for _, i := range interfaces {
		pin := filepath.Join(folder, clampPrefix+strings.ReplaceAll(i.Name, ".", "%2e"))
		wanted[pin] = true
		byFilter, err := pins.AttachTC(pins.TCHook{Program: program, Name: clampProgram, To: i}, pin)
		filtered[i.Index] = byFilter
		if err != nil {
			return fmt.Errorf("clamp segment sizes on %s: %w", i.Name, err)
		}
	}
	paths, err := filepath.Glob(filepath.Join(folder, clampPrefix+"*"))
	if err != nil {
		return err
	}
	for _, pin := range paths {
		if !wanted[pin] {
			if err := pins.DetachProgram(pin); err != nil {
				return err
			}
		}
	}
	return pins.RemoveTCFilters(clampProgram, filtered)
}

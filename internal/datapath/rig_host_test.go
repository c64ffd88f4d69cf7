package datapath

import (
	"strconv"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// writeSettings sets sysctls, by their names.
func writeSettings(settings map[string]string) error {
	for name, value := range settings {
		if err := sysctl.Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// A hookKind names one of the data path's TC hooks. Later versions look for its pins and filters by these names.
type hookKind struct{ name string }

var (
	entryHook  = hookKind{"in"}
	egressHook = hookKind{"out"}
	localHook  = hookKind{"local"}
)

func (k hookKind) pin(index int) string { return pins.HookPrefix + k.name + "_" + strconv.Itoa(index) }

func (k hookKind) filter() string { return "drover_" + k.name }

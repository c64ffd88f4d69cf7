package view

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
)

// HookName names the hook that carries an interface's traffic.
func HookName(i datapath.Interface) string {
	return strings.ToUpper(string(cmp.Or(i.EffectiveHook, i.Hook)))
}

// HookReason says why an interface uses its hook. It is empty for an older data path, which stores no reason.
func HookReason(i datapath.Interface) string {
	why := cmp.Or(i.EffectiveWhy, i.Why)
	if i.Detail == "" {
		return why
	}
	return why + " (" + i.Detail + ")"
}

// HookText formats an interface's hook and the reason for it, as "eth0 uses TC: it carries VLANs".
func HookText(i datapath.Interface) string {
	return strings.TrimSuffix(fmt.Sprintf("%s uses %s: %s", i.Name, HookName(i), HookReason(i)), ": ")
}

// PrintRemedies prints the commands that would move each card from TC to XDP. It never folds a command.
func PrintRemedies(p *ui.Printer, interfaces []datapath.Interface) (err error) {
	for _, i := range interfaces {
		if len(i.Remedy) == 0 {
			continue
		}

		err = errors.Join(err, p.Printf("\n%s\n", p.Styled(ui.Bold, "To give "+i.Name+" XDP, which may reset its link")))
		for _, command := range i.Remedy {
			err = errors.Join(err, p.Printf("  %s\n", command))
		}
	}

	return err
}

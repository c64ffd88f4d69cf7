package datapathcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// hookFlags holds --hook, which chooses XDP or TC, and the older flags that it replaces.
type hookFlags struct {
	hook            string
	generic, native bool
}

func (h *hookFlags) addTo(flags *pflag.FlagSet) {
	flags.StringVar(&h.hook, "hook", "", "where to attach: xdp, tc or auto")
	flags.BoolVar(&h.generic, "generic", false, "same as --hook tc")
	flags.BoolVar(&h.native, "native", false, "same as --hook xdp")
}

func (h *hookFlags) chosen() (pins.Hook, error) {
	hook := pins.Hook(strings.ToLower(h.hook))
	switch {
	case h.generic && h.native, hook != "" && (h.generic || h.native):
		return "", usage.Errorf("--hook, --generic and --native: expected only one of them")
	case h.generic:
		return pins.TC, nil
	case h.native:
		return pins.XDP, nil
	case !slices.Contains([]pins.Hook{"", pins.XDP, pins.TC, pins.Auto}, hook):
		return "", usage.Errorf("--hook %q: expected xdp, tc or auto", h.hook)
	}

	return hook, nil
}

func printLoaded(p *ui.Printer, loaded *datapath.Loaded) error {
	verb := "is attached to"
	if loaded.Already && !loaded.Changed {
		verb = "was already attached to"
	}

	summary := fmt.Sprintf("The data path %s %s.", verb, cmp.Or(admin.InterfaceNames(loaded.Interfaces), "none"))
	if p.Terminal && ui.Width(summary) > ui.ScreenWidth { // the lines below name them
		summary = fmt.Sprintf("The data path %s %s.", verb, human.Count(len(loaded.Interfaces), "interface"))
	}

	err := p.Printf("%s\n", summary)
	for _, i := range loaded.Interfaces {
		if p.Terminal {
			err = errors.Join(err, p.Paragraph(ui.Plain, "  "+view.HookText(i), "  "))
		} else {
			err = errors.Join(err, p.Printf("  %s\n", view.HookText(i)))
		}
	}

	unchosen := slices.DeleteFunc(slices.Clone(loaded.Interfaces), func(i datapath.Interface) bool { return i.Asked })
	return errors.Join(err, view.PrintRemedies(p, unchosen))
}

// hookRows returns the rows of the short data path status that say which hook, XDP or TC, each interface uses.
func hookRows(interfaces []datapath.Interface) [][]ui.Cell {
	var texts []string
	for _, i := range interfaces {
		if i.Index != 0 {
			texts = append(texts, view.HookText(i))
		}
	}

	if len(texts) == 0 {
		texts = []string{"none"}
	}

	return labelledRows("interfaces", texts)
}

// noteRows returns warnings about packets that may bypass the data path or another BPF program.
func noteRows(s *datapath.Status) [][]ui.Cell {
	var notes []string
	for _, shared := range s.Shared {
		if len(shared.Before) > 0 {
			notes = append(notes, fmt.Sprintf("%s: Drover gets only packets passed on by %s",
				shared.Interface, quotedNames(shared.Before)))
		}
		if len(shared.After) > 0 {
			notes = append(notes, fmt.Sprintf("%s: packets that Drover forwards skip %s",
				shared.Interface, quotedNames(shared.After)))
		}
	}

	for _, name := range s.OtherVLANs {
		notes = append(notes, fmt.Sprintf("VLAN %s is not balanced: run drover datapath load -i %s",
			name, shell.Quote(name)))
	}

	return labelledRows("notes", notes)
}

func quotedNames(names []string) string {
	var quoted []string
	for _, name := range names {
		quoted = append(quoted, fmt.Sprintf("%q", name))
	}
	return strings.Join(quoted, ", ")
}

// labelledRows returns one row for each text. Only the first has the label.
func labelledRows(label string, texts []string) (rows [][]ui.Cell) {
	for _, text := range texts {
		rows = append(rows, []ui.Cell{{Text: label}, {Text: text}})
		label = ""
	}
	return rows
}

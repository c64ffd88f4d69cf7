package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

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
		return "", usageError("--hook, --generic and --native: expected only one of them")
	case h.generic:
		return pins.TC, nil
	case h.native:
		return pins.XDP, nil
	case !slices.Contains([]pins.Hook{"", pins.XDP, pins.TC, pins.Auto}, hook):
		return "", usageError("--hook %q: expected xdp, tc or auto", h.hook)
	}
	return hook, nil
}

func printLoaded(p *printer, loaded *datapath.Loaded) error {
	verb := "is attached to"
	if loaded.Already && !loaded.Changed {
		verb = "was already attached to"
	}

	summary := fmt.Sprintf("The data path %s %s.", verb, cmp.Or(admin.InterfaceNames(loaded.Interfaces), "none"))
	if p.terminal && columnsOf(summary) > screenWidth { // the lines below name them
		summary = fmt.Sprintf("The data path %s %s.", verb, plural(len(loaded.Interfaces), "interface"))
	}

	err := p.printf("%s\n", summary)
	for _, i := range loaded.Interfaces {
		if p.terminal {
			err = errors.Join(err, p.paragraph(plain, "  "+hookText(i), "  "))
		} else {
			err = errors.Join(err, p.printf("  %s\n", hookText(i)))
		}
	}

	unchosen := slices.DeleteFunc(slices.Clone(loaded.Interfaces), func(i datapath.Interface) bool { return i.Asked })
	return errors.Join(err, printRemedies(p, unchosen))
}

// hookName names the hook that carries an interface's traffic.
func hookName(i datapath.Interface) string {
	return strings.ToUpper(string(cmp.Or(i.EffectiveHook, i.Hook)))
}

// hookReason says why that hook carries it. It is empty if the data path is of an older version that stores no reason.
func hookReason(i datapath.Interface) string {
	why := cmp.Or(i.EffectiveWhy, i.Why)
	if i.Detail == "" {
		return why
	}
	return why + " (" + i.Detail + ")"
}

// hookText formats an interface's hook and the reason for it, as "eth0 uses TC: it carries VLANs".
func hookText(i datapath.Interface) string {
	return strings.TrimSuffix(fmt.Sprintf("%s uses %s: %s", i.Name, hookName(i), hookReason(i)), ": ")
}

// printRemedies prints the commands that would move each card from TC to XDP. It never folds a command.
func printRemedies(p *printer, interfaces []datapath.Interface) (err error) {
	for _, i := range interfaces {
		if len(i.Remedy) == 0 {
			continue
		}

		err = errors.Join(err, p.printf("\n%s\n", p.in(bold, "To give "+i.Name+" XDP, which may reset its link")))
		for _, command := range i.Remedy {
			err = errors.Join(err, p.printf("  %s\n", command))
		}
	}
	return err
}

// hookRows returns the rows of the short data path status that say which hook, XDP or TC, each interface uses.
func hookRows(interfaces []datapath.Interface) [][]cell {
	var texts []string
	for _, i := range interfaces {
		if i.Index != 0 {
			texts = append(texts, hookText(i))
		}
	}
	if len(texts) == 0 {
		texts = []string{"none"}
	}
	return labelledRows("interfaces", texts)
}

// noteRows returns warnings about packets that may bypass the data path or another BPF program.
func noteRows(s *datapath.Status) [][]cell {
	var notes []string
	for _, shared := range s.Shared {
		if len(shared.Before) > 0 {
			notes = append(notes, fmt.Sprintf("%s: Drover gets only packets passed on by %s", shared.Interface, quotedNames(shared.Before)))
		}
		if len(shared.After) > 0 {
			notes = append(notes, fmt.Sprintf("%s: packets that Drover forwards skip %s", shared.Interface, quotedNames(shared.After)))
		}
	}
	for _, name := range s.OtherVLANs {
		notes = append(notes, fmt.Sprintf("VLAN %s is not balanced: run drover datapath load -i %s", name, shell.Quote(name)))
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
func labelledRows(label string, texts []string) (rows [][]cell) {
	for _, text := range texts {
		rows, label = append(rows, []cell{{text: label}, {text: text}}), ""
	}
	return rows
}

package datapathcmd

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

// A KindFlag is --data-path. It implements pflag.Value.
type KindFlag struct{ active.Kind }

// AddTo adds --data-path to flags.
func (f *KindFlag) AddTo(flags *pflag.FlagSet) {
	flags.Var(f, "data-path", "what forwards the packets: auto, bpf or ip_vs")
}

func (f *KindFlag) String() string { return string(cmp.Or(f.Kind, "auto")) }
func (*KindFlag) Type() string     { return "string" }

func (f *KindFlag) Set(text string) (err error) {
	f.Kind, err = active.ParseKind(text)
	return err
}

// choose returns the data path to load. It fails if the flag names one and the other is running.
func (f *KindFlag) choose() (active.Choice, error) {
	c, err := active.Choose(active.Preference{Kind: f.Kind})
	if err == nil && f.Kind != active.Auto && f.Kind != c.Kind {
		err = fmt.Errorf(`--data-path %s: %s is running; "drover datapath unload" ends it, with its connections`,
			f.Kind, c.Kind.Name())
	}
	return c, err
}

// printHooklessStatus prints the status of ip_vs, which has no hooks, programs or packet counters.
func printHooklessStatus(p *ui.Printer, s *datapath.Status) error {
	return errors.Join(printVerdict(p, s), p.Table(ui.FoldLastCells([][]ui.Cell{
		{{Text: "forwards"}, {Text: active.Choice{Kind: active.Kind(s.Kind), Why: s.Why}.String()}},
		{{Text: "connections"}, {Text: human.Number(uint64(s.Connections))}},
		{
			{Text: "needs BPF"},
			{Text: "access and mark rules, timeouts of one service, explain, trace, capture, incidents, audit, and counters of drops"},
		},
	})))
}

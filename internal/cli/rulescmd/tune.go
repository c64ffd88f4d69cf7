package rulescmd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newTuneCommand returns `drover tune`, which shows and sets the data path's parameters, named like ip_vs's sysctls
// net.ipv4.vs.*.
func newTuneCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tune",
		Short: "Show and set parameters, as ip_vs has them in sysctls",
		Long: `Show and set the data path's parameters. They have the names of the sysctls
net.ipv4.vs.* of ip_vs.

The defences drop_entry, drop_packet and secure_tcp wait in mode 1 until memory
is scarce: until the connection table has fewer free entries than amemthresh.
Then the data path sets them to 2, and later back to 1.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newTuneList(env), newTuneGet(env), newTuneSet(env))
	return cmd
}

func newTuneList(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show all parameters with value, default, range and meaning",
		Args:  usage.NoArgs,
	}
	return operation.WithListing(env, cmd, api.ListTunes, printTunes)
}

// printTunes prints the parameters, each with its meaning on a line of its own so that all fits 80 columns.
func printTunes(p *ui.Printer, list rules.TuneList) error {
	rows := [][]ui.Cell{ui.Header("name", "#value", "#default", "range")}
	notes := []string{""}
	for _, tune := range list.Tunes {
		value := ui.Cell{Text: strconv.Itoa(int(tune.Value)), Right: true}
		if tune.Value != tune.Default {
			value.Style = ui.Yellow
		}

		rows = append(rows, []ui.Cell{
			{Text: tune.Name},
			value,
			{Text: strconv.Itoa(int(tune.Default)), Right: true},
			{Text: tune.Range()},
		})

		notes = append(notes, tune.Meaning)
	}

	if err := printWithNotes(p, rows, notes); err != nil {
		return err
	}

	if err := p.Printf("\n%s\n", p.Styled(ui.Bold, "Parameters of ip_vs that cannot be set")); err != nil {
		return err
	}

	rows = nil
	notes = nil
	for _, none := range list.Refused {
		rows = append(rows, []ui.Cell{{Text: none.Name}})
		notes = append(notes, none.Reason)
	}

	return printWithNotes(p, rows, notes)
}

func newTuneGet(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "get NAME",
		Short: "Print one value",
		Args:  usage.ExactArgs("NAME", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			tune, err := datapath.FindTune(args[0])
			if err := cmp.Or(active.CheckTune(args[0]), err); err != nil {
				return badTune(err)
			}

			list, err := operation.Call(cmd, env, api.ListTunes, control.None{})
			if err != nil {
				return err
			}

			i := slices.IndexFunc(list.Tunes, func(each datapath.Tune) bool { return each.Name == tune.Name })
			if i < 0 {
				return fmt.Errorf("%s: this kernel's ip_vs has no such setting", tune.Name)
			}

			tune = list.Tunes[i]
			if asJSON {
				return ui.WriteJSON(env.Stdout, tune)
			}

			return ui.NewPrinter(env).Printf("%d\n", tune.Value)
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

func newTuneSet(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "set NAME VALUE",
		Short: "Set one value; it applies from the next packet on",
		Args:  usage.ExactArgs("NAME VALUE", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			tune, err := datapath.ParseTune(args[0], args[1])
			if err := cmp.Or(active.CheckTune(args[0]), err); err != nil {
				return badTune(err)
			}

			if err := operation.Change(cmd, env, api.SetTune, rules.TuneValue{Name: tune.Name, Value: tune.Value}); err != nil {
				return err
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, tune)
			}

			return ui.NewPrinter(env).Printf("%s is %d\n", tune.Name, tune.Value)
		},
	}

	cmd.Flags().SetInterspersed(false) // a value may be below 0
	return operation.WithReasonFlag(ui.WithJSONFlag(cmd, &asJSON))
}

// badTune makes an error about a parameter's name or value exit with status 2.
func badTune(err error) error { return &exit.Error{Status: 2, Err: err} }

// printWithNotes prints a table, and notes[i] as a paragraph below row i.
func printWithNotes(p *ui.Printer, rows [][]ui.Cell, notes []string) error {
	for i, line := range p.FormatTable(rows) {
		if err := p.Printf("%s\n", line); err != nil {
			return err
		}

		if notes[i] == "" {
			continue
		}
		if err := p.Paragraph(ui.Faint, "      "+notes[i], ""); err != nil {
			return err
		}
	}

	return nil
}

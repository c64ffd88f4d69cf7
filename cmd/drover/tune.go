package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newTuneCommand returns `drover tune`, which shows and sets the data path's parameters, named like ip_vs's sysctls
// net.ipv4.vs.*.
func newTuneCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tune",
		Short: "Show and set parameters, as ip_vs has them in sysctls",
		Long: `Show and set the data path's parameters. They have the names of the sysctls
net.ipv4.vs.* of ip_vs.

The defences drop_entry, drop_packet and secure_tcp wait in mode 1 until memory
is scarce: until the connection table has fewer free entries than amemthresh.
Then the data path sets them to 2, and later back to 1.`,
		Args: noSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newTuneList(env), newTuneGet(env), newTuneSet(env))
	return cmd
}

func newTuneList(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show all parameters with value, default, range and meaning",
		Args:  noArgs,
	}
	return withListing(env, cmd, api.ListTunes, printTunes)
}

// printTunes prints the parameters, each with its meaning on a line of its own so that all fits 80 columns.
func printTunes(p *printer, list rules.TuneList) error {
	rows := [][]cell{header("name", "#value", "#default", "range")}
	notes := []string{""}
	for _, tune := range list.Tunes {
		value := cell{text: strconv.Itoa(int(tune.Value)), right: true}
		if tune.Value != tune.Default {
			value.style = yellow
		}
		rows = append(rows, []cell{{text: tune.Name}, value, {text: strconv.Itoa(int(tune.Default)), right: true}, {text: tune.Range()}})
		notes = append(notes, tune.Meaning)
	}
	if err := p.tableWithNotes(rows, notes); err != nil {
		return err
	}
	if err := p.printf("\n%s\n", p.in(bold, "Parameters of ip_vs that cannot be set")); err != nil {
		return err
	}
	rows, notes = nil, nil
	for _, none := range list.Refused {
		rows, notes = append(rows, []cell{{text: none.Name}}), append(notes, none.Reason)
	}
	return p.tableWithNotes(rows, notes)
}

func newTuneGet(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "get NAME",
		Short: "Print one value",
		Args:  exactArgs("NAME", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			tune, err := datapath.FindTune(args[0])
			if err := cmp.Or(active.CheckTune(args[0]), err); err != nil {
				return badTune(err)
			}
			list, err := call(cmd, env, api.ListTunes, control.None{})
			if err != nil {
				return err
			}
			i := slices.IndexFunc(list.Tunes, func(each datapath.Tune) bool { return each.Name == tune.Name })
			if i < 0 {
				return fmt.Errorf("%s: this kernel's ip_vs has no such setting", tune.Name)
			}
			tune = list.Tunes[i]
			if asJSON {
				return writeJSON(env.stdout, tune)
			}
			return newPrinter(env).printf("%d\n", tune.Value)
		},
	}
	return withJSONFlag(cmd, &asJSON)
}

func newTuneSet(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "set NAME VALUE",
		Short: "Set one value; it applies from the next packet on",
		Args:  exactArgs("NAME VALUE", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			tune, err := datapath.ParseTune(args[0], args[1])
			if err := cmp.Or(active.CheckTune(args[0]), err); err != nil {
				return badTune(err)
			}
			if err := change(cmd, env, api.SetTune, rules.TuneValue{Name: tune.Name, Value: tune.Value}); err != nil {
				return err
			}
			if asJSON {
				return writeJSON(env.stdout, tune)
			}
			return newPrinter(env).printf("%s is %d\n", tune.Name, tune.Value)
		},
	}
	cmd.Flags().SetInterspersed(false) // a value may be below 0
	return withReasonFlag(withJSONFlag(cmd, &asJSON))
}

// badTune makes an error about a parameter's name or value exit with status 2.
func badTune(err error) error { return &exitError{status: 2, err: err} }

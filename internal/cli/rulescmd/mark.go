package rulescmd

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newMarkCommand returns `drover mark`, which manages the rules that mark packets for firewall-mark services (ipvsadm
// -f).
func newMarkCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "mark",
		Short: "Mark packets for services of firewall marks (ipvsadm -f)",
		Long: `Mark packets for services that use firewall marks (ipvsadm -f).

Drover precedes netfilter, so the MARK rules of the mangle table do not apply to
the packets that Drover forwards. These rules take their place and work alike:
they run in order, each rule that matches sets the packet's mark, and later
rules can change it.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newMarkAdd(env), newMarkDel(env), newMarkFlush(env), newMarkList(env), newMarkImport(env))
	return cmd
}

func newMarkAdd(env *ui.Env) *cobra.Command {
	var f rules.MarkFlags
	at := 0
	cmd := &cobra.Command{
		Use:   "add --mark N[/MASK]",
		Short: "Add a rule after the others, or with --at among them",
		Example: "  drover mark add --mark 1 --proto tcp --dst 192.0.2.10 --dport 80\n" +
			"  drover mark add --mark 1 --proto tcp --dst 192.0.2.10 --dport 443",
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := f.Rule()
			if err != nil {
				return operation.WithExitStatus(err)
			}
			return operation.AsFlag("at", operation.ChangeOrLoad(cmd, env, api.AddMarks, rules.NewMarksOf(at, r)))
		},
	}

	f.AddTo(cmd.Flags())
	cmd.Flags().IntVar(&at, "at", 0, "number of the new rule (default: after the last)")
	return operation.WithReasonFlag(cmd)
}

func newMarkDel(env *ui.Env) *cobra.Command {
	return operation.WithReasonFlag(&cobra.Command{
		Use:   "del NUMBER",
		Short: "Delete a rule by its number in the list",
		Args:  usage.ExactArgs("NUMBER", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[0])
			if err != nil || n < 1 {
				return usage.Errorf("mark del %s: expected the number of a rule, from 1", args[0])
			}

			err = operation.Change(cmd, env, api.DeleteMark, rules.MarkNumber{Number: n})
			if operation.RefusalOf(err).Status == http.StatusNotFound {
				return fmt.Errorf("mark del %d: %w: see drover mark list", n, err)
			}

			return err
		},
	})
}

func newMarkFlush(env *ui.Env) *cobra.Command {
	return operation.WithReasonFlag(&cobra.Command{
		Use:   "flush",
		Short: "Delete all rules",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return operation.Change(cmd, env, api.FlushMarks, control.None{})
		},
	})
}

func newMarkList(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the rules, and how many packets each matched",
		Args:  usage.NoArgs,
	}
	return operation.WithListing(env, cmd, api.ListMarks, printMarks)
}

func printMarks(out *ui.Printer, list []rules.MarkRule) error {
	rows := [][]ui.Cell{ui.Header("#", "mark", "protocol", "destination", "ports", "source", "ports",
		"interface", "#packets")}
	for _, r := range list {
		rows = append(rows, []ui.Cell{
			{Text: strconv.Itoa(r.Number), Right: true},
			{Text: rules.MarkText(*r.Mark, *r.Mask), Style: ui.Green},
			{Text: orAny(r.Protocol)},
			{Text: orAny(r.Destination)},
			{Text: orAny(r.Ports)},
			{Text: orAny(r.Source)},
			{Text: orAny(r.SourcePorts)},
			{Text: orAny(r.Interface)},
			{Text: human.Number(r.Packets), Right: true},
		})
	}

	return out.Table(rows)
}

func orAny(text string) string {
	if text == "" {
		return "any"
	}
	return text
}

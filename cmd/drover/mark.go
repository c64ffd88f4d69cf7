package main

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newMarkCommand returns `drover mark`, which manages the rules that mark packets for firewall-mark services (ipvsadm
// -f).
func newMarkCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "mark",
		Short: "Mark packets for services of firewall marks (ipvsadm -f)",
		Long: `Mark packets for services that use firewall marks (ipvsadm -f).

Drover precedes netfilter, so the MARK rules of the mangle table do not apply to
the packets that Drover forwards. These rules take their place and work alike:
they run in order, each rule that matches sets the packet's mark, and later
rules can change it.`,
		Args: noSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newMarkAdd(env), newMarkDel(env), newMarkFlush(env), newMarkList(env), newMarkImport(env))
	return cmd
}

func newMarkAdd(env *environment) *cobra.Command {
	var f rules.MarkFlags
	at := 0
	cmd := &cobra.Command{
		Use:     "add --mark N[/MASK]",
		Short:   "Add a rule after the others, or with --at among them",
		Example: "  drover mark add --mark 1 --proto tcp --dst 192.0.2.10 --dport 80\n  drover mark add --mark 1 --proto tcp --dst 192.0.2.10 --dport 443",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := f.Rule()
			if err != nil {
				return withStatus(err)
			}
			return asFlag("at", changeOrLoad(cmd, env, api.AddMarks, rules.NewMarksOf(at, r)))
		},
	}
	f.AddTo(cmd.Flags())
	cmd.Flags().IntVar(&at, "at", 0, "number of the new rule (default: after the last)")
	return withReasonFlag(cmd)
}

func newMarkDel(env *environment) *cobra.Command {
	return withReasonFlag(&cobra.Command{
		Use:   "del NUMBER",
		Short: "Delete a rule by its number in the list",
		Args:  exactArgs("NUMBER", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[0])
			if err != nil || n < 1 {
				return usageError("mark del %s: expected the number of a rule, from 1", args[0])
			}
			err = change(cmd, env, api.DeleteMark, rules.MarkNumber{Number: n})
			if refusalOf(err).Status == http.StatusNotFound {
				return fmt.Errorf("mark del %d: %w: see drover mark list", n, err)
			}
			return err
		},
	})
}

func newMarkFlush(env *environment) *cobra.Command {
	return withReasonFlag(&cobra.Command{
		Use:   "flush",
		Short: "Delete all rules",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return change(cmd, env, api.FlushMarks, control.None{})
		},
	})
}

func newMarkList(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the rules, and how many packets each matched",
		Args:  noArgs,
	}
	return withListing(env, cmd, api.ListMarks, printMarks)
}

func printMarks(out *printer, list []rules.MarkRule) error {
	rows := [][]cell{header("#", "mark", "protocol", "destination", "ports", "source", "ports", "interface", "#packets")}
	for _, r := range list {
		rows = append(rows, []cell{
			{text: strconv.Itoa(r.Number), right: true},
			{text: rules.MarkText(*r.Mark, *r.Mask), style: green},
			{text: orAny(r.Protocol)},
			{text: orAny(r.Destination)},
			{text: orAny(r.Ports)},
			{text: orAny(r.Source)},
			{text: orAny(r.SourcePorts)},
			{text: orAny(r.Interface)},
			{text: countText(r.Packets), right: true},
		})
	}
	return out.table(rows)
}

func orAny(text string) string {
	if text == "" {
		return "any"
	}
	return text
}

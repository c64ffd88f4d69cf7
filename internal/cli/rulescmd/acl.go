package rulescmd

import (
	"fmt"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newACLCommand returns `drover acl`, which allows or denies clients by address and limits their connections.
func newACLCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "acl",
		Short: "Allow or deny clients by address, and limit their connections",
		Long: `Set which client addresses may reach the services.

Drover precedes netfilter, so the rules of iptables and nftables do not apply to
packets that Drover forwards. These rules do. They apply to every packet of a
client, also on connections that are already open.

If several rules cover a client, the longest prefix wins. Of rules for the same
prefix, the one with the most specific destination wins: a port, then a VIP,
then an interface. A client without a rule is allowed.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newACLAdd(env), newACLDel(env), newACLFlush(env), newACLList(env), newACLLimit(env), newACLImport(env))
	return cmd
}

func newACLAdd(env *ui.Env) *cobra.Command {
	var f rules.AccessFlags
	file := ""
	cmd := &cobra.Command{
		Use:   "add allow|deny SOURCE",
		Short: "Add a rule, or all rules of a file",
		Long: `Add a rule. It replaces an existing rule for the same packets.

With --file, all rules of the file are added, or none if one of them is wrong.
Each line has the arguments of this command, such as "deny 203.0.113.0/24".
Empty lines and lines that begin with # are skipped. The file - is the standard
input.`,
		Example: "  drover acl add deny 203.0.113.0/24 --reason scanner --expires 24h\n" +
			"  drover acl add allow 203.0.113.7 --service tcp/192.0.2.10:80",
		Args: func(_ *cobra.Command, args []string) error {
			want := 2
			if file != "" {
				want = 0
			}

			if len(args) != want {
				return usage.Errorf("acl add: expected allow or deny and a source, or only --file")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var err error
			added := make([]lvs.AccessRule, 1)
			if file != "" {
				added, err = readAccessFile(env, file)
			} else {
				added[0], err = f.Rule(args[0], args[1], time.Now())
			}
			if err != nil {
				return operation.WithExitStatus(err)
			}

			return operation.ChangeOrLoad(cmd, env, api.AddAccess, rules.NewAccessOf(added))
		},
	}

	f.AddTo(cmd.Flags())
	cmd.Flags().StringVar(&file, "file", "", "read rules from this file")
	return cmd
}

func readAccessFile(env *ui.Env, name string) ([]lvs.AccessRule, error) {
	text := env.Stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, &exit.Error{Status: 2, Err: err}
		}
		defer file.Close()
		text = file
	}

	return rules.ReadAccess(name, text)
}

func newACLDel(env *ui.Env) *cobra.Command {
	return operation.WithReasonFlag(&cobra.Command{
		Use:   "del NUMBER|SOURCE",
		Short: "Delete a rule by its number in the list, or all rules of a source",
		Args:  usage.ExactArgs("NUMBER or SOURCE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			choice := rules.AccessChoice{Source: args[0]}
			if n, err := strconv.Atoi(args[0]); err == nil {
				choice = rules.AccessChoice{Number: &n}
			}

			err := operation.Change(cmd, env, api.DeleteAccess, choice)
			switch operation.RefusalOf(err).Status {
			case http.StatusBadRequest:
				return usage.Errorf("acl del %s: %v", args[0], err)
			case http.StatusNotFound:
				return fmt.Errorf("acl del %s: %w: see drover acl list", args[0], err)
			}

			return err
		},
	})
}

func newACLFlush(env *ui.Env) *cobra.Command {
	return operation.WithReasonFlag(&cobra.Command{
		Use:   "flush",
		Short: "Delete all rules, but keep the limit and the allow lines",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return operation.Change(cmd, env, api.FlushAccess, control.None{})
		},
	})
}

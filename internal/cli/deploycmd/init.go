package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// parsedInto returns the function of a flag that stores its parsed value.
func parsedInto[T any](at *T, parse func(string) (T, error)) func(string) error {
	return func(text string) (err error) {
		*at, err = parse(text)
		return err
	}
}

// parsedOnto is parsedInto for a flag that may be repeated.
func parsedOnto[T any](list *[]T, parse func(string) (T, error)) func(string) error {
	return func(text string) error {
		v, err := parse(text)
		*list = append(*list, v)
		return err
	}
}

func newInitCommand(env *ui.Env, f *deployFlags) *cobra.Command {
	var r deploy.Request
	var yes bool
	cmd := &cobra.Command{
		Use:   "init [flags] [USER@]MACHINE...",
		Short: "Look at the machines, and write the site's file",
		Long: `Look at the machines without changing them, and write site.conf. Each machine
becomes a web and database server, and the first two are the directors too.

init asks for what it can't know. Each question has a flag. Without a terminal,
or with --yes, it takes the answers that it would suggest.`,
		Example: `  drover deploy init --vip 192.0.2.100 --app wordpress 192.0.2.11 192.0.2.12
  drover deploy init --vip 192.0.2.100 --app existing old-server new-server
  drover deploy init --vip 192.0.2.100 --app none --server 192.0.2.11 lvs1 lvs2`,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				if err := parsedOnto(&r.Servers, site.ParseDestination)(arg); err != nil {
					return usage.Errorf("%w", err)
				}
			}

			if len(r.Servers)+len(r.Directors) == 0 {
				return usage.Errorf("%s: expected the machines, as ssh reaches them", cmd.CommandPath())
			}

			if _, err := os.Lstat(f.file); !errors.Is(err, fs.ErrNotExist) {
				return cmp.Or(err, fmt.Errorf("%s exists: edit it, or choose another with --file", f.file))
			}

			user := newDialogue(env)
			return f.connect(cmd, user, func(ctx context.Context, d *host.Dialer) error {
				r.Ask = func(q deploy.Question) error { return user.answer(ctx, q, yes) }
				return initSite(ctx, env, f, d, r)
			})
		},
	}

	addSiteFlags(cmd.Flags(), &r)
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "take the suggested answers")

	return cmd
}

// addSiteFlags adds the flags that describe the new site.
func addSiteFlags(flags *pflag.FlagSet, r *deploy.Request) {
	s := &r.Site

	flags.Func("vip", "an unused `ADDRESS` for visitors", parsedInto(&s.VIP, site.ParseAddress))
	flags.Func("app", "the `APP`: wordpress, shop, a folder such as ./site, existing for a LAMP server that runs, or none", func(v string) error {
		return deploy.SetApp(s, v)
	})
	flags.Func("writer-vip", "an unused `ADDRESS` for database writes", parsedInto(&s.WriterVIP, site.ParseAddress))
	flags.Func("reader-vip", "an unused `ADDRESS` for database reads", parsedInto(&s.ReaderVIP, site.ParseAddress))
	flags.StringVar(&s.Backups, "backups", "", "the `PLACE` for backups: one of the machines, or a repository")
	flags.Func("director", "a `MACHINE` that is only a director (may be repeated)",
		parsedOnto(&r.Directors, site.ParseDestination))

	flags.Func("domain", "the site's `NAME` in DNS", parsedInto(&s.Domain, site.ParseDomain))
	flags.Func("https", "serve HTTPS, with certificates of this `KIND`: acme or self-signed",
		parsedInto(&s.HTTPS, site.ParseHTTPS))
	flags.Func("email", "the contact `ADDRESS` for the ACME authority", parsedInto(&s.Email, site.ParseEmail))
	flags.Func("web-server", "the web server's `NAME`: apache, nginx or drover (default: the one that runs, or apache)",
		parsedInto(&s.WebServer, site.ParseWebServer))

	flags.Func("from", "with --app existing: the `ADDRESS` of the server that runs the site",
		parsedInto(&s.From, site.ParseAddress))
	flags.Func("folder", "with --app existing: the `PATH` of its files there", parsedInto(&s.Folder, site.ParsePath))

	flags.Func("server", "with --app none: the `ADDRESS` of a real server to leave alone (may be repeated)",
		parsedOnto(&s.Servers, site.ParseAddress))
	flags.Func("port", "with --app none: a TCP `PORT` to balance (default 80; may be repeated)",
		parsedOnto(&s.Ports, site.ParsePort))

	flags.Func("package", "a .deb `FILE` to install in place of this program (one for each architecture)",
		parsedOnto(&s.Packages, site.ParsePath))
	flags.Func("router-id", "VRRP's virtual router `ID` (default: the VIP's last byte)",
		parsedInto(&s.RouterID, parseRouterID))
}

func parseRouterID(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 8)
	if err != nil || n == 0 {
		return 0, errors.New("expected a number from 1 to 255")
	}
	return int(n), nil
}

// A machineReport is a machine in the JSON of init and apply.
type machineReport struct {
	Name    string      `json:"name"`
	Address netip.Addr  `json:"address"`
	Roles   []site.Role `json:"roles"`
	System  string      `json:"system"`
	Kernel  string      `json:"kernel"`
	Arch    string      `json:"arch"`
}

func machineReports(s site.Site, facts survey.Machines) []machineReport {
	machines := []machineReport{}
	for _, m := range s.Machines {
		if f, ok := facts[m.Name]; ok {
			machines = append(machines, machineReport{
				Name:    m.Name,
				Address: m.Address,
				Roles:   m.Roles,
				System:  f.System + " " + f.Release,
				Kernel:  f.Kernel,
				Arch:    f.Arch,
			})
		}
	}

	return machines
}

// initSite writes the site's file even if a check fails: the user mends the machine or the file, and applies.
func initSite(ctx context.Context, env *ui.Env, f *deployFlags, d *host.Dialer, r deploy.Request) (err error) {
	if r.Folder, err = os.Getwd(); err != nil {
		return err
	}

	s, facts, err := deploy.Init(ctx, d, r)
	if err != nil {
		return err
	}

	if err := s.Create(f.file); err != nil {
		return err
	}

	findings := append([]survey.Finding{}, survey.Check(s, facts)...)
	next := "drover deploy apply"
	if f.file != "site.conf" {
		next += " " + shell.Quote("-f", f.file)
	}
	if f.sshConfig != "" {
		next += " " + shell.Quote("-F", f.sshConfig)
	}
	if slices.ContainsFunc(findings, func(f survey.Finding) bool { return f.Stops }) {
		err = fmt.Errorf("wrote %s; solve the problems, and then: %s", f.file, next)
	}

	if f.json {
		return cmp.Or(ui.WriteJSON(env.Stdout, map[string]any{
			"file":     f.file,
			"machines": machineReports(s, facts),
			"findings": findings,
		}), err)
	}

	p := ui.NewPrinter(env)
	rows := [][]ui.Cell{ui.Header("machine", "address", "system", "roles")}
	for i, m := range machineReports(s, facts) {
		rows = append(rows, []ui.Cell{
			{Text: m.Name},
			{Text: m.Address.String()},
			{Text: m.System},
			{Text: s.Machines[i].RolesText()},
		})
	}

	_ = p.Printf("\n")
	_ = p.Table(rows)
	printFindings(p, findings, false)
	if err != nil {
		return err
	}

	return p.Printf("\nWrote %s. Read it, and then: %s\n", f.file, next)
}

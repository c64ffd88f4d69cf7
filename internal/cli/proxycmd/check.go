package proxycmd

import (
	"context"
	"errors"
	"fmt"
	"os/user"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

func newCheckCommand(env *ui.Env) *cobra.Command {
	var file, id string
	var strict, asJSON bool
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Check the proxy's configuration for errors",
		Long: `Check the proxy, pool and site blocks of a file, and read the certificates and
pages that they name. Each problem is printed as FILE:LINE: KEYWORD: REASON. It
opens no port, and contacts no server. If you run it as root, it also warns of a
firewall rule on a socket's owner that can stop the proxy.

Exit status, as with "drover config check": 0 if the proxy accepts the file, 4
if it can't be read, 5 for any error, and with --strict for any warning.`,
		Args: conffile.OptionalArg,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return checkProxy(cmd.Context(), env, file, id, strict, asJSON)
		},
	}

	conffile.AddFlags(cmd, &file, &id)
	cmd.Flags().BoolVar(&strict, "strict", false, "warnings also change the exit status")
	return ui.WithJSONFlag(cmd, &asJSON)
}

const proxyOwnerAdvice = "the connections of a proxy that root starts belong to nobody (65534): allow that user too, or add --user root"

func checkProxy(ctx context.Context, env *ui.Env, file, id string, strict, asJSON bool) error {
	c, findings, invalid := proxyconf.Load(file, syntax.Options{ID: id})
	if invalid != nil && !errors.Is(invalid, proxyconf.ErrInvalid) {
		return &exit.Error{Status: config.StatusUnreadable, Err: invalid}
	}

	if c != nil {
		for _, f := range proxy.CheckFiles(file, c) {
			findings = append(findings, f)
			if !f.Advice {
				invalid = proxyconf.ErrInvalid
			}
		}

		if table, err := route.Compile(c); err == nil { // CheckFiles reports the error
			findings = slices.Concat(findings, static.Survey(table), proxy.CheckWithoutRoot(file, c))
		}

		// The package creates this user along with the unit.
		if account, err := user.Lookup("drover-proxy"); err == nil {
			findings = append(findings, proxy.CheckUnit(c, account)...)
		}

		findings = append(findings,
			doctor.AdviseOwner(ctx, syntax.Position{File: file, Line: 1}, privsep.Nobody, proxyOwnerAdvice)...)
	}

	var err error
	if asJSON {
		err = ui.WriteJSON(env.Stdout, api.Findings(findings))
	} else {
		err = drawFindings(ui.NewPrinter(env), file, c, findings)
	}

	warned := slices.ContainsFunc(findings, func(f syntax.Finding) bool { return f.Severity != syntax.Note })
	misread := slices.ContainsFunc(findings, func(f syntax.Finding) bool { return f.Misread })
	if err == nil && (invalid != nil || misread || strict && warned) {
		return &exit.Error{Status: config.StatusFindings}
	}

	return err
}

// drawFindings prints the findings and a summary. c is nil if the file has errors.
func drawFindings(p *ui.Printer, file string, c *model.Config, findings []syntax.Finding) error {
	counts := map[syntax.Severity]int{}
	for _, f := range findings {
		counts[f.Severity]++
	}

	for _, f := range syntax.Shown(findings) {
		if err := conffile.PrintFinding(p, f); err != nil {
			return err
		}
	}

	content := ""
	if c != nil {
		content = human.Count(len(c.Sites), "site") + ", " + human.Count(len(c.Pools), "pool") + "; "
	}

	return p.Printf("%s: %s%s, %s\n",
		file, content, human.Count(counts[syntax.Error], "error"), human.Count(counts[syntax.Warning], "warning"))
}

// warningLines leaves out the notes, which only a check shows.
func warningLines(findings []syntax.Finding) (lines []string) {
	warnings := slices.DeleteFunc(slices.Clone(findings), func(f syntax.Finding) bool { return f.Severity == syntax.Note })
	for _, w := range syntax.Shown(warnings) {
		lines = append(lines, w.String())
	}
	return lines
}

func printWarnings(env *ui.Env, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(env.Stderr, "warning:", line)
	}
}

func newKeywordsCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "keywords",
		Short: "List the keywords of the proxy's configuration",
		Args:  usage.NoArgs,
		RunE:  func(*cobra.Command, []string) error { return proxyconf.WriteKeywords(env.Stdout) },
	}
}

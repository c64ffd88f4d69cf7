package proxycmd

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/internal/proxy/convert/nginx"
	"github.com/drover-lvs/drover/internal/proxy/htpasswd"
)

// newImportCommand returns `drover proxy import`.
func newImportCommand(env *ui.Env) *cobra.Command {
	var asJSON, all bool
	cmd := &cobra.Command{
		Use:   "import haproxy|nginx FILE",
		Short: "Translate a file of HAProxy or nginx",
		Long: `Print the sites and pools that do what the file does. Each of its lines is
translated, ignored with a reason, or refused; the report goes to standard
error. Where a refused line may be a guard, the result answers 403. A block
is refused too if a page or certificate that it names can't be used.

Exit status: 0 if no line was refused, 1 if one was, 2 for wrong usage or a file
that can't be read, such as one whose syntax HAProxy or nginx refuses.`,
		Example: "  drover proxy import nginx /etc/nginx/nginx.conf > sites.conf",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 || args[0] != "haproxy" && args[0] != "nginx" {
				return usage.Errorf("expected haproxy or nginx, and a file")
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			result, err := importFile(env, args[0], args[1])
			if err != nil {
				return &exit.Error{Status: 2, Err: err}
			}

			text, failed := result.Text()
			if failed == nil {
				refuseUnusable(args[1], result)
			}

			if err := printConversion(env, text, &result.Report, asJSON, all); err != nil || failed != nil {
				return cmp.Or(err, failed)
			}

			return refusedStatus(&result.Report)
		},
	}

	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result and the report as JSON")
	cmd.Flags().BoolVar(&all, "all", false, "also list the lines that were translated exactly")
	return cmd
}

func importFile(env *ui.Env, kind, file string) (*convert.Result, error) {
	text, err := convert.ReadText(file)
	if err != nil {
		return nil, err
	}

	if kind == "nginx" {
		return nginx.Import(file, text)
	}

	return haproxy.Import(file, text, env.LookupEnv)
}

// refuseUnusable refuses each block that names a page or certificate with which `drover proxy check` would fail.
func refuseUnusable(file string, result *convert.Result) {
	for _, f := range proxy.CheckFiles(file, result.Config) {
		// The other program may know a hash that Drover does not.
		if !f.Advice || strings.Contains(f.Reason, htpasswd.ErrUnsupported.Error()) {
			result.At(f.At).Refuse("%s", f.Reason)
		}
	}
}

func refusedStatus(report *convert.Report) error {
	if report.Whole() {
		return nil
	}
	return &exit.Error{Status: 1}
}

// printConversion prints the result of an import or export, and its report.
func printConversion(env *ui.Env, text string, report *convert.Report, asJSON, all bool) error {
	if asJSON {
		return ui.WriteJSON(env.Stdout, struct {
			Whole  bool            `json:"whole"`
			Config string          `json:"config"`
			Lines  []*convert.Line `json:"lines"`
		}{report.Whole() && text != "", text, append([]*convert.Line{}, report.Lines...)})
	}

	if _, err := io.WriteString(env.Stdout, text); err != nil {
		return err
	}

	counts := map[convert.Outcome]int{}
	for _, outcome := range []convert.Outcome{convert.Ignored, convert.Translated, convert.Refused} {
		for _, l := range report.Lines {
			if l.Outcome != outcome {
				continue
			}

			counts[outcome]++
			if all || l.Reason != "" {
				printConvertedLine(env.Stderr, l)
			}
		}
	}

	if counts[convert.Translated] > 0 {
		fmt.Fprintf(env.Stderr, "%d translated, %d ignored, %d refused\n",
			counts[convert.Translated], counts[convert.Ignored], counts[convert.Refused])
	}

	return nil
}

// printConvertedLine prints a line's outcome, and the reason beside it or wrapped below it.
func printConvertedLine(w io.Writer, l *convert.Line) {
	line := fmt.Sprintf("%s: %s", l.Outcome, strings.Trim(strconv.Quote(l.Keyword), `"`))
	if l.File != "" {
		line = fmt.Sprintf("%s:%d: %s", l.File, l.Line, line)
	}

	reason := l.Reason
	if l.Closed {
		reason += "; its requests get 403"
	}
	if reason != "" {
		line += ":"
	}

	for word := range strings.FieldsSeq(reason) {
		if len(line)+1+len(word) > 80 {
			fmt.Fprintln(w, line)
			line = "   "
		}
		line += " " + word
	}

	fmt.Fprintln(w, line)
}

package deploycmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
)

func newStatusCommand(env *ui.Env, f *deployFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show how the site is doing",
		Long: `Show the directors' problems, the machines, releases, jobs and newest backup.
Each web server also fetches the first page of each site, and each database
server must list the backups within a minute.

Exit status: 0 if all is well, and 1 otherwise.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.visit(cmd, env, func(ctx context.Context, v *deploy.Session) (err error) {
				s := v.Status(ctx)
				if len(s.Problems) > 0 {
					err = &exit.Error{Status: 1}
				}

				if f.json {
					return cmp.Or(ui.WriteJSON(env.Stdout, s), err)
				}

				printStatus(ui.NewPrinter(env), s, time.Now())
				return err
			})
		},
	}
}

func printStatus(p *ui.Printer, s deploy.Status, now time.Time) {
	if len(s.Problems) == 0 {
		_ = p.Paragraph(ui.Green, "All is well.", "")
	}

	for _, text := range s.Problems {
		_ = p.Paragraph(ui.Red, text, "  ")
	}

	for _, text := range s.Notices {
		_ = p.Paragraph(ui.Plain, text, "  ")
	}

	ago := func(t time.Time) string { return human.Duration(max(now.Sub(t), 0)) + " ago" }
	row := func(texts ...string) (cells []ui.Cell) {
		for _, text := range texts {
			cells = append(cells, ui.Cell{Text: cmp.Or(text, "-")})
		}
		return cells
	}

	machines := [][]ui.Cell{ui.Header("machine", "address", "director", "database", "drover")}
	releases := [][]ui.Cell{ui.Header("site", "release", "kept")}
	sources := [][]ui.Cell{ui.Header("site", "number", "uploaded", "commit")}
	jobs := [][]ui.Cell{ui.Header("job", "last run", "on", "status")}

	for _, m := range s.Machines {
		if !m.Answers {
			m.Version = "no answer"
		}
		machines = append(machines, row(m.Name, m.Address.String(), m.Director, m.Database, m.Version))
	}

	for _, r := range s.Releases {
		releases = append(releases, row(r.Host, fmt.Sprint(r.Current), strings.Trim(fmt.Sprint(r.Kept), "[]")))

		for _, source := range slices.Backward(r.Sources) {
			var uploaded string
			if !source.Uploaded.IsZero() {
				uploaded = source.Uploaded.Local().Format("2006-01-02 15:04")
			}

			sources = append(sources, row(r.Host, fmt.Sprint(source.Number), uploaded, source.Commit))
		}
	}

	for _, j := range s.Jobs {
		if j.Ended.IsZero() {
			jobs = append(jobs, row(j.Name, "none yet", "", ""))
		} else {
			jobs = append(jobs, row(j.Name, ago(j.Ended), j.Machine, fmt.Sprint(j.Status)))
		}
	}

	for _, rows := range [][][]ui.Cell{machines, releases, sources, jobs} {
		if len(rows) > 1 {
			_ = p.Printf("\n")
			_ = p.Table(rows)
		}
	}

	if !s.Backup.IsZero() {
		_ = p.Printf("\nThe newest backup was taken %s.\n", ago(s.Backup))
	}
}

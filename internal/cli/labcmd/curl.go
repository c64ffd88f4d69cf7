package labcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
)

func newCurlCommand(env *ui.Env) *cobra.Command {
	var name, family string
	var count int
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "curl [PATH]",
		Short: "Send requests to the VIP, and count which server answers",
		Long: `Request a page of the VIP from the client with curl, and count which real server
answers.

Paths of the servers: / names the server that answers, /bytes/N sends N bytes.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage.Errorf("lab curl: expected at most one path, got %q", strings.Join(args, " "))
			}
			if count < 1 {
				return usage.Errorf("--count %d: expected 1 or more", count)
			}

			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			l, err := lab.Open(name)
			if err != nil {
				return labError(err)
			}

			url, err := l.URL(lab.Family(family), strings.Join(args, ""))
			if err != nil {
				return labError(err)
			}

			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()

			return labCurl(ctx, env, l, url, count, asJSON)
		},
	}

	nameFlag(cmd, &name)
	cmd.Flags().StringVar(&family, "family", "", "v4 or v6 (default v4, if the lab has it)")
	cmd.Flags().IntVar(&count, "count", 1, "number of requests")

	return ui.WithJSONFlag(cmd, &asJSON)
}

// labCurl sends count requests, and prints each answer and then the totals. It exits with 1 if a request failed.
func labCurl(ctx context.Context, env *ui.Env, l *lab.Lab, url string, count int, asJSON bool) error {
	var answers []lab.Answer
	failed := 0
	for i := 0; i < count && ctx.Err() == nil; i++ {
		answer, err := l.Curl(ctx, url)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return labError(err)
		}
		if answer.Failed() {
			failed++
		}

		answers = append(answers, answer)
		if !asJSON {
			printAnswer(env.Stdout, url, answer)
		}
	}

	if asJSON {
		if err := ui.WriteJSON(env.Stdout, map[string]any{
			"url": url, "requests": answers, "servers": lab.Count(answers), "failed": failed,
		}); err != nil {
			return err
		}
	} else if err := printTally(env.Stdout, lab.Count(answers), failed); err != nil {
		return err
	}

	if failed > 0 || ctx.Err() != nil {
		return &exit.Error{Status: 1}
	}

	return nil
}

func printAnswer(w io.Writer, url string, a lab.Answer) {
	switch {
	case a.Error != "":
		fmt.Fprintf(w, "%s  failed: %s\n", url, a.Error)
	default:
		fmt.Fprintf(w, "%s  %s  HTTP %s, %s bytes, %s s\n", url, a.Server, a.Code, a.Bytes, a.Seconds)
	}
}

func printTally(w io.Writer, tallies []lab.Tally, failed int) error {
	row := func(server string, answers int) []ui.Cell {
		return []ui.Cell{{Text: server, Right: true}, {Text: strconv.Itoa(answers), Right: true}}
	}

	rows := [][]ui.Cell{ui.Header("#server", "#answers")}
	for _, t := range tallies {
		rows = append(rows, row(t.Server, t.Answers))
	}
	if failed > 0 {
		rows = append(rows, row("failed", failed))
	}

	fmt.Fprintln(w)
	plain := &ui.Printer{Out: w}
	return plain.Table(rows)
}

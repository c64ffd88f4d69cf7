package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

func newFetchCommand(env *ui.Env, f *deployFlags) *cobra.Command {
	var onlyPrint bool
	cmd := &cobra.Command{
		Use:   "fetch [MACHINE]",
		Short: "Get the site's file that was last applied",
		Long: `Replace the site's file with the one that was last applied, and keep yours
beside it. Without a file, name one MACHINE as you would for ssh.

The machines keep that file without its comments. It names the secret files,
and you have to get those from whoever has them.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := f.siteToFetchFrom(args)
			if err != nil {
				return err
			}

			return f.connect(cmd, newDialogue(env), func(ctx context.Context, d *host.Dialer) error {
				v, err := deploy.Visit(ctx, d, s)
				if err != nil {
					return err
				}

				fetched, err := v.Fetch()
				switch {
				case err != nil:
					return err
				case f.json:
					return ui.WriteJSON(env.Stdout, fetched)
				case onlyPrint:
					return ui.NewPrinter(env).Printf("%s", fetched.Text)
				}

				return replaceFile(ui.NewPrinter(env), f.file, fetched)
			})
		},
	}

	cmd.Flags().BoolVar(&onlyPrint, "print", false, "print the file, and keep yours; so does --json")
	return cmd
}

func (f *deployFlags) siteToFetchFrom(args []string) (site.Site, error) {
	if len(args) == 0 {
		s, err := site.Read(f.file)
		if errors.Is(err, fs.ErrNotExist) {
			return s, usage.Errorf("there is no %s: expected one of the site's machines", f.file)
		}
		if err != nil {
			return s, fmt.Errorf("%w\nTo fetch without that file, name one of the site's machines", err)
		}

		return s, nil
	}

	destination, err := site.ParseDestination(args[0])
	if err != nil {
		return site.Site{}, usage.Errorf("%v", err)
	}

	return site.Site{Machines: []site.Machine{{Name: destination, SSH: destination}}}, nil
}

// replaceFile writes the fetched file. The former one gets the first free name of NAME.1, NAME.2 and so on.
func replaceFile(p *ui.Printer, name string, fetched deploy.Fetched) error {
	summary := fmt.Sprintf("%s is the file that was applied at %s, from %s.", name, walltime.Format(fetched.Applied), fetched.From)

	old, err := os.ReadFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = atomicfile.Write(name, []byte(fetched.Text), 0o644)
	case err == nil && string(old) != fetched.Text:
		kept := freeName(name)
		summary += " Yours is in " + kept + "."

		err = atomicfile.WriteLike(kept, old, name)
		if err == nil {
			err = atomicfile.Update(name, []byte(fetched.Text))
		}
	}
	if err != nil {
		return err
	}

	return p.Paragraph(ui.Plain, summary, "")
}

func freeName(name string) string {
	for n := 1; ; n++ {
		candidate := fmt.Sprint(name, ".", n)
		if _, err := os.Lstat(candidate); err != nil {
			return candidate
		}
	}
}

package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/served"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// These commands run on the machine that stores a repository. They read no drover.conf.

func newServeCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "serve FOLDER",
		Short: "On the store: confine an SSH key to one repository",
		Long: `Serve the repository in FOLDER by SFTP, and nothing else. sshd runs this if the
key's line in authorized_keys begins with:

  restrict,command="/usr/sbin/drover backup serve FOLDER"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" {
				return usage.Errorf("expected the repository's folder")
			}

			return backup.Serve(cmd.Context(), absolutePath(args[0]), struct {
				io.ReadCloser
				io.Writer
			}{io.NopCloser(env.Stdin), env.Stdout})
		},
	}
}

func newAppendOnlyCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "append-only FOLDER [DAYS|off]",
		Short: "On the store: keep the servers from erasing their backups",
		Long: `Show or set whether the repository in FOLDER is append-only. A server whose SSH
key is confined to "drover backup serve" can't change or remove a backup in an
append-only repository. This machine removes the old backups instead. It keeps
every backup that is needed to go back DAYS, such as 30d.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) < 1 || len(args) > 2 || args[0] == "" {
				return usage.Errorf("expected the repository's folder, and maybe days such as 30d, or off")
			}

			f, err := served.Open(args[0])
			if err != nil {
				return err
			}
			defer f.Close()

			if len(args) == 2 {
				if err := setAppendOnly(f, args[1]); err != nil {
					return err
				}
			}

			return showAppendOnly(env, f, args[0], asJSON)
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

func setAppendOnly(f *served.Folder, text string) error {
	days, err := served.ParseDays(text)
	if err != nil {
		return usage.Errorf("%q: %v", text, err)
	}
	return f.SetDays(days)
}

func showAppendOnly(env *ui.Env, f *served.Folder, folder string, asJSON bool) error {
	switch p, err := f.Policy(); {
	case err != nil:
		return fmt.Errorf("%w: set the days again", err)
	case asJSON:
		return ui.WriteJSON(env.Stdout, p)
	case p.Days == 0:
		fmt.Fprintf(env.Stdout, "%s is not append-only.\n", folder)
	default:
		fmt.Fprintf(env.Stdout, "%s is append-only, and keeps %s.\n", folder, human.Count(p.Days, "day"))
	}

	return nil
}

func newRewindCommand(env *ui.Env) *cobra.Command {
	var to, into string
	cmd := &cobra.Command{
		Use:   "rewind FOLDER --to TIME --into NEW",
		Short: "On the store: copy a repository as it was before a break-in",
		Long: `Copy the append-only repository in FOLDER as it was at TIME, or up to five
minutes before. The copy has nothing that a server wrote later. It consists of
hard links, so NEW must be on the same file system. FOLDER stays as it is.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" || to == "" || into == "" {
				return usage.Errorf("expected the repository's folder, --to TIME and --into NEW")
			}
			if strings.HasPrefix(absolutePath(into), absolutePath(args[0])+"/") {
				return usage.Errorf("--into: expected a folder outside the repository")
			}

			at, err := walltime.ParsePast(to, time.Now())
			if err != nil {
				return usage.Errorf("--to %v", err)
			}

			return rewindRepository(env, args[0], at.Truncate(served.Interval), into)
		},
	}

	cmd.Flags().StringVar(&to, "to", "", "a `TIME` before the break-in")
	cmd.Flags().StringVar(&into, "into", "", "the `NEW` folder")
	return cmd
}

func rewindRepository(env *ui.Env, folder string, at time.Time, into string) error {
	f, err := served.Open(folder)
	if err != nil {
		return err
	}
	defer f.Close()

	p, err := f.Policy()
	if err != nil {
		return err
	}
	if p.Days == 0 {
		return errors.New(folder + " is not append-only, so it has no history")
	}

	if err := f.Rewind(at, into); err != nil {
		return err
	}

	fmt.Fprintf(env.Stdout, "%s has the files from before %s.\n", into, walltime.Format(at))
	if at.Before(p.Reach()) {
		fmt.Fprintf(env.Stdout, "Some may be missing: the history begins at %s.\n", walltime.Format(p.Reach()))
	}

	return nil
}

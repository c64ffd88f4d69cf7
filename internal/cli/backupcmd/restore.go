package backupcmd

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

func newRestoreCommand(f *backupFlags) *cobra.Command {
	var q backup.Request
	var to string
	var all bool
	cmd := &cobra.Command{
		Use:   "restore [ID]",
		Short: "Bring back everything, a database, a table or a folder",
		Long: `Restore from the newest backup, from the one with an ID, or to a time.

Drover unpacks into an empty place and compares the result with what it noted
during the backup. Only then does it replace anything, and it keeps what it
replaces. A running MariaDB or MySQL gets its tables through SQL, so replicas
follow. If it is stopped, --all and --mariadb replace its data directory.

With --to, the database comes back as it was at the end of that second. Files
come from the last backup before it.

A folder goes back with all synced trees inside it. --dry-run names them, and
what the backup lacks.`,
		Example: `  drover backup restore --table shop.orders --to 14:03
  drover backup restore --table shop.orders --beside
  drover backup restore --folder /var/www/uploads
  drover backup restore --all --to end
  drover backup restore 20261220 --into /srv/look`,
		Args: optionalArg("ID", &q.ID),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := completeRequest(&q, to, all); err != nil {
				return err
			}

			return runJob(cmd, f, func(ctx context.Context, s *backup.Site) (backup.Restored, error) {
				result, err := s.Restore(ctx, q)
				if err != nil && len(result.Items) > 0 {
					result.Problems = append(result.Problems, "the rest was not restored: "+err.Error())
					err = nil
				}
				return result, err
			}, func(r *backupReport, result backup.Restored) { drawRestored(r, result, q.DryRun) })
		},
	}

	flags := cmd.Flags()
	flags.BoolVar(&all, "all", false, "restore all folders and databases")
	flags.BoolVar(&q.Databases, "mariadb", false, "restore all databases, and no files")
	flags.BoolVar(&q.Databases, "mysql", false, "the same as --mariadb")
	flags.Var((*onceFlag)(&q.Folder), "folder", "restore the folder or file at this `PATH`")
	flags.Var((*onceFlag)(&q.Database), "database", "restore the database with this `NAME`")
	flags.Var((*onceFlag)(&q.Table), "table", "restore one table, named as `DB.TABLE`")
	flags.Var((*onceFlag)(&to), "to",
		"the local `TIME` to go back to: 14:03, 14:03:59, \"2026-12-24 14:03\", or end for all binary logs")
	flags.Var((*onceFlag)(&q.Into), "into", "leave the result in this empty `FOLDER`, and replace nothing")
	flags.BoolVar(&q.Beside, "beside", false, "leave a copy in a new database or folder, and replace nothing")
	flags.BoolVarP(&q.DryRun, "dry-run", "n", false, "only show what would be restored")
	f.addIdentity(cmd)

	return cmd
}

// A onceFlag is a string flag that refuses a second or an empty value: --into "$UNSET" must not replace the live site.
type onceFlag string

func (o *onceFlag) String() string { return string(*o) }
func (o *onceFlag) Type() string   { return "string" }

func (o *onceFlag) Set(text string) error {
	if text == "" || *o != "" {
		return errors.New("expected one value that is not empty")
	}
	*o = onceFlag(text)
	return nil
}

var quotedTableName = lazy.Compile("(?s)^((?:`[^`]*`)+|[^.]*)\\.(.*)$")

// splitTableName splits DB.TABLE at the first dot. As in SQL, backticks may quote either part.
func splitTableName(name string) (database, table string) {
	parts := quotedTableName.FindStringSubmatch(name)
	if parts == nil {
		return name, ""
	}

	unquote := func(part string) string {
		if len(part) < 2 || part[0] != '`' || part[len(part)-1] != '`' {
			return part
		}
		return strings.ReplaceAll(part[1:len(part)-1], "``", "`")
	}

	return unquote(parts[1]), unquote(parts[2])
}

// completeRequest checks the flags of a restore, and parses them into q. Its errors exit with status 2.
func completeRequest(q *backup.Request, to string, all bool) error {
	if name := q.Table; name != "" && q.Database == "" {
		q.Database, q.Table = splitTableName(name)
		if q.Database == "" || q.Table == "" {
			return usage.Errorf("--table %q: expected DB.TABLE, such as shop.orders", name)
		}
	}

	if err := checkSelection(q, all); err != nil {
		return err
	}

	q.Folder = absolutePath(q.Folder)
	q.Into = absolutePath(q.Into)

	q.End = to == "end"
	if to == "" || q.End {
		return nil
	}

	var err error
	q.To, err = walltime.ParsePast(to, time.Now())
	if errors.Is(err, walltime.ErrForm) {
		return usage.Errorf("--to %v, or end", err)
	}
	if err != nil {
		return usage.Errorf("--to %v", err)
	}

	return nil
}

// checkSelection refuses flags that contradict each other, or that don't say what to restore.
func checkSelection(q *backup.Request, all bool) error {
	hasFolder := q.Folder != ""
	hasDatabase := q.Database != ""
	selectsSome := hasFolder || hasDatabase || q.Databases
	selectsOne := hasFolder != hasDatabase && !q.Databases

	switch {
	case q.Databases && hasDatabase:
		return usage.Errorf("--mariadb does not go with --database or --table")
	case q.Beside && (!selectsOne || q.Into != ""):
		return usage.Errorf("--beside needs one of --folder, --database and --table, and no --into")
	case all && selectsSome:
		return usage.Errorf("--all does not go with --folder, --mariadb, --database or --table")
	case !all && !selectsSome && q.Into == "":
		return usage.Errorf("say what to restore: --all, --folder, --mariadb, --database or --table")
	}

	return nil
}

func drawRestored(r *backupReport, result backup.Restored, dry bool) {
	if dry {
		r.line(ui.Bold, "Would restore from %s", result.ID)
	} else {
		r.line(ui.Bold, "Restored from %s in %s", result.ID, elapsed(result.Seconds))
	}

	r.compared(result.Compared)
	if result.Transactions > 0 {
		r.line(ui.Plain, "  replayed: %s", human.Count(result.Transactions, "transaction"))
	}

	for _, item := range result.Items {
		r.line(ui.Green, "%s %s, as of %s", item.Kind, item.Name, walltime.Format(item.Time))
		if item.Aside != "" {
			r.line(ui.Plain, "  the old one is kept in %s", item.Aside)
		}

		if rows := item.Rows; rows != nil {
			r.line(ui.Plain, "  this copy has %s, the live %s has %d",
				human.Count(int(rows.Copy), "row"), item.Kind, rows.Live)
		}
	}

	for _, t := range result.Nested {
		r.line(ui.Yellow, "note: this also rolls back the synced tree %s in %s", t.Name, t.Path)
	}

	r.lacks(result.Lacks)
	r.remarks(result.Notes, result.Problems)
}

package recipe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

const (
	// restoreFolder has a copy of the backups during a restore. So nothing writes to their place.
	restoreFolder = plan.State + "/restore"
	restoredFile  = plan.State + "/restored.json"
)

// A Restore says which backup a site is built from.
type Restore struct {
	From   string    // a place as the keyword copy has it: a repository, or the folder above one
	To     time.Time // zero for the latest moment
	Backup string    // the ID of a backup to take as it is, in place of To
}

// Flags returns the request as the flags of deploy restore.
func (q Restore) Flags() string {
	if q.Backup != "" {
		return shell.Quote("--from", q.From, "--backup", q.Backup)
	}
	if !q.To.IsZero() {
		return shell.Quote("--from", q.From, "--to", q.To.UTC().Format(time.RFC3339))
	}

	return shell.Quote("--from", q.From)
}

// moment returns the arguments of drover backup restore that choose the state.
func (q Restore) moment() []string {
	switch {
	case q.Backup != "":
		return []string{q.Backup}
	case q.To.IsZero():
		return []string{"--to", "end"}
	}

	return []string{"--to", q.To.Format(time.RFC3339)}
}

// Restorer returns the machine that reads the backups. That is the store if it can be, whose root has the way to their
// second place.
func Restorer(s site.Site) site.Machine {
	return prefer(s.With(site.Database), func(m site.Machine) bool { return m.Has(site.Backup) })
}

// RestoreData returns the plan that brings a site's files and databases to one bare machine. Build then makes the site from it.
func RestoreData(s site.Site, facts survey.Machines, q Restore) plan.Plan {
	r := newRecipe(s, facts)

	var folders []string
	for _, a := range r.Apps {
		folders = append(folders, a.paths()...)
	}

	// The folder marks what an earlier attempt has left as ours.
	isBare := "[ ! -d " + restoreFolder + " ] || exit 0\n" +
		arguments(append(folders, "/var/www/releases")...) + vars{"hint": ""}.script("stock.sh", "folders-guard.sh", "bare-guard.sh")

	tasks := on(Restorer(s),
		plan.Task{
			Title:  "fetch the backups from " + q.From,
			Guard:  "(\n" + isBare + ")\n" + placeGuard(q.From),
			Func:   fetchBackups(q.From),
			Manual: shell.Quote(slices.Concat([]string{"rsync", "-rt"}, rsyncPlace(q.From, "SUBFOLDER/"), []string{restoreFolder + "/repository"})...),
		},
		plan.Task{
			Title:  "restore the files and the databases",
			Show:   true,
			Func:   r.restoreData(q),
			Manual: "drover backup restore --all " + shell.Quote(q.moment()...),
		})

	return compact(r.hold(), r.packages(), r.backupKeys(), plan.Plan{{Title: "Restore the data", Tasks: tasks}})
}

// restoreData returns the code that restores the fetched backups, and fits the apps to the site's addresses. After an
// interruption, it begins anew.
func (r *recipe) restoreData(q Restore) plan.Func {
	flags := q.moment()
	if len(r.Identities) > 0 {
		flags = append(flags, "--identity", identityFile)
	}

	return func(ctx context.Context, m plan.Remote) error {
		text, err := m.Change(ctx, arguments(flags...)+vars{"work": restoreFolder, "engine": r.Engine()}.script("restore-data.sh"))
		if failure, ok := errors.AsType[*host.ScriptError](err); ok {
			failure.Output = withLocalTimes(failure.Output)
		}
		if err != nil {
			return err
		}

		var result wire.Restored
		if err := json.Unmarshal([]byte(text), &result); err != nil {
			return fmt.Errorf("read the result of the restore: %w", err)
		}

		for _, lack := range result.Lacks {
			m.Printf("The backup is incomplete: %s.\n", withLocalTimes(lack))
		}

		for _, a := range r.Apps {
			notes, err := m.Change(ctx, r.fitScript(a, result.ID))
			if err != nil {
				return err
			}

			m.Printf("%s", notes)
		}

		record, _ := json.Marshal(recordOf(q, result)) // these types can't fail
		script := fmt.Sprintf("printf '%%s\\n' %s >%s.new\nsync\nmv %[2]s.new %[2]s\nrm -rf %s\n", quote(string(record)), restoredFile, restoreFolder)

		return change(script)(ctx, m)
	}
}

var dateAndTime = lazy.Compile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d`)

// withLocalTimes changes the times in a message from UTC to the owner's zone, in which --to is read.
func withLocalTimes(message string) string {
	return dateAndTime.ReplaceAllStringFunc(message, func(text string) string {
		at, err := time.Parse(time.DateTime, text)
		if err != nil {
			return text
		}

		return walltime.Format(at)
	})
}

// fitScript returns the script that gives a restored app the site's database VIPs. It fails if the backup lacks the app.
func (r *recipe) fitScript(a app, backup string) string {
	lack := fmt.Sprintf("The backup %s has no %s. Is it of this site?", backup, a.settings)
	if a.Extra {
		lack = fmt.Sprintf("The backup %s has no site %s. Delete that block, restore, and add it again.", backup, a.Host)
	}

	return "[ -s " + a.settings + " ] || { echo " + quote(lack) + "; exit 1; }\n" +
		"password=$(" + a.password + " " + a.settings + ")\n" +
		arguments(append(a.paths(), a.ReleaseTree().Path)...) +
		vars{"settings": a.settings, "writer": r.WriterVIP, "reader": r.ReaderVIP}.script("restore-addresses.sh")
}

func recordOf(q Restore, result wire.Restored) survey.Restored {
	record := survey.Restored{Request: q.Flags(), Backup: result.ID}
	for _, item := range result.Items {
		if item.Kind == "folder" {
			record.Files = item.Time
		} else {
			record.Database = item.Time
		}
	}

	return record
}

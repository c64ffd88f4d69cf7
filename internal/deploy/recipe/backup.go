package recipe

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/served"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

const (
	backupKey   = "/etc/drover/backup.ssh"
	backupHosts = "/etc/drover/backup.known_hosts"

	storeFolder = "/srv/backups/site"
	// storeOptions are the options in authorized_keys that confine a key to the repository.
	storeOptions = `restrict,command="/usr/sbin/drover backup serve ` + storeFolder + `"`
)

// A repository is the place of the backups, with the lines of its block in drover.conf.
type repository struct {
	Place string
	Lines []string
}

// Repository returns where the site's backups go.
func (r *recipe) Repository() repository {
	switch {
	case r.Backups == "":
		place := "ssh://backups@" + r.SSH(r.With(site.Backup)[0]) + storeFolder
		return repository{place, []string{"key " + backupKey, "known_hosts " + backupHosts}}
	case strings.HasPrefix(r.Backups, "s3://"):
		return repository{r.Backups, []string{"endpoint " + r.S3Endpoint, "credentials /etc/drover/s3"}}
	}

	return repository{Place: r.Backups}
}

// backupStore prepares the place of the backups, before any drover.conf names it.
func (r *recipe) backupStore() plan.Plan {
	if len(r.Databases) == 0 {
		return nil
	}

	const title = "Prepare the place for backups"
	if r.Backups != "" {
		return plan.Plan{{Title: title, Tasks: each(r.Databases, plan.Task{
			Title:   "check the way to the backups",
			Version: r.Backups,
			Guard:   r.repositoryGuard(),
			Script:  "true\n",
		})}}
	}

	store := r.With(site.Backup)[0]
	holder := prefer(r.Databases, r.isOld)

	host := store.Address.String()
	if port := r.sshPort(store); port != 22 {
		host = fmt.Sprintf("[%s]:%d", host, port)
	}

	tasks := on(holder, plan.Task{
		Title:  "make the key for backups",
		Done:   "[ -s " + backupKey + " ]",
		Script: "ssh-keygen -q -t ed25519 -N '' -f " + backupKey + "\n",
	})

	tasks = append(tasks, on(store, r.acceptBackups(store))...)
	if r.AppendOnly != nil {
		tasks = append(tasks, on(store, r.setAppendOnly())...)
	}

	// The cluster brings the key to the other database servers.
	trust := each(r.Databases,
		plan.Task{
			Title: "pin the host key of the backups' machine",
			File:  &plan.File{Path: backupHosts, Content: host + " " + r.facts[store.Name].HostKey + "\n"},
		},
		plan.Task{
			Title:  "wait for the key for backups",
			Check:  true,
			Retry:  settleTime,
			Script: "ls " + backupKey + "\n",
		},
	)

	return plan.Plan{{Title: title, Rolling: true, Tasks: tasks}, {Title: "Hand out the key for backups", Undoable: SameMachines(r.Site, r.facts), Tasks: trust}}
}

// acceptBackups returns the task that makes the store accept the database servers' keys, and no other.
func (r *recipe) acceptBackups(store site.Machine) plan.Task {
	task := plan.Task{Title: "accept backups by SFTP"}
	var keys, inUse, variables []string
	for i, m := range r.Databases {
		name := fmt.Sprint("keys", i+1)
		task.Inputs = append(task.Inputs, plan.Input{Name: name, Machine: m.Name, Script: survey.BackupKeysScript})
		keys = append(keys, r.facts[m.Name].BackupKeys...)
		variables = append(variables, "$"+name)

		if found := r.facts[m.Name].BackupKeys; len(found) > 0 { // a second one is the next key of a rotation
			inUse = append(inUse, found[0])
		}
	}

	known := vars{"keys": strings.Join(keys, "\n"), "options": storeOptions}
	task.Done = known.script("store-done.sh")
	task.Guard = sshdGuard("backups", "the agents store backups", r.Databases)
	if r.wasStore(store) {
		task.Guard = "(\n" + vars{"keys": strings.Join(inUse, "\n")}.script("store-revoked.sh") + ")\n" + task.Guard
	} else {
		task.Guard = known.script("store-guard.sh") + task.Guard
	}

	task.Script = `keys="` + strings.Join(variables, "\n") + "\"\n" + vars{"options": storeOptions}.script("store.sh")
	return task
}

const appendOnlyCommand = "/usr/sbin/drover backup append-only " + storeFolder

// setAppendOnly returns the task that gives the repository the site's policy, unless that is in force.
func (r *recipe) setAppendOnly() plan.Task {
	days := *r.AppendOnly

	title := "end append-only, and delete its history"
	if days > 0 {
		title = "make the backups append-only for " + r.AppendOnlyText()
	}

	return plan.Task{
		Title:  title,
		Script: appendOnlyCommand + " " + r.AppendOnlyText() + "\n",
		Skip: func(ctx context.Context, m plan.Remote) (bool, error) {
			return hasPolicy(ctx, m, days), nil
		},
	}
}

// hasPolicy reports whether the store is known to keep its history for this many days.
func hasPolicy(ctx context.Context, m plan.Remote, days int) bool {
	if policy, err := plan.Fetch[served.Policy](ctx, m, appendOnlyCommand); err == nil {
		return policy.Days == days
	}

	// Drover 0.4.0 has no --json here, and writes 3,650.
	state := fmt.Sprintf(" keeps %d day", days)
	if days == 0 {
		state = " is not append-only"
	}

	text, err := m.Output(ctx, appendOnlyCommand)
	return err == nil && strings.Contains(strings.ReplaceAll(text, ",", ""), state)
}

// wasStore reports whether the machine stored the backups after the last complete run.
func (r *recipe) wasStore(m site.Machine) bool {
	return r.isOld(m) &&
		slices.ContainsFunc(r.facts[m.Name].Applied.With(site.Backup), func(old site.Machine) bool {
			return old.Name == m.Name
		})
}

// repositoryGuard returns a script that fails if a database server has no way to a repository of the user's own.
func (r *recipe) repositoryGuard() string {
	fail := func(problem, cure string) string {
		return " || {\n    echo " + quote(problem) + "\n    echo " + quote(cure) + "\n    exit 1\n}\n"
	}
	place, err := url.Parse(r.Backups)
	switch {
	case err == nil && place.Scheme == "s3":
		return "[ -s /etc/drover/s3 ]" + fail("The credentials for S3 are missing.", "Put them into /etc/drover/s3, in the form of ~/.aws/credentials.")
	case err == nil && place.Scheme == "ssh":
		place.Scheme = "sftp"
		place.Path = ""
		return "sftp -b /dev/null -o ConnectTimeout=10 " + quote(place) + fail("root can't log in to "+place.Host+", for the backups.", "Give root a key for it, and accept its host key.")
	}

	return "[ -d " + quote(r.Backups) + " ]" + fail("The folder "+r.Backups+" for the backups is missing.", "Mount the same folder on each database server.")
}

// findBackup fails unless the repository has a backup, which the site's key opens if it has one.
func (r *recipe) findBackup(ctx context.Context, m plan.Remote) error {
	backups, err := plan.Fetch[[]catalog.Backup](ctx, m, "drover backup list")
	if err != nil {
		return err
	}

	fits := func(b catalog.Backup) bool {
		return r.Recipient == "" || slices.Contains(strings.Fields(b.Recipients), r.Recipient)
	}
	if !slices.ContainsFunc(backups, fits) {
		return errors.New("there is no backup")
	}

	return nil
}

// backups takes the first backup by hand, and then leaves them to the agents.
func (r *recipe) backups() plan.Plan {
	if len(r.Databases) == 0 {
		return nil
	}

	first := plan.Phase{Title: "Take the first backup", Tasks: on(prefer(without(r.Databases, r.primary), r.isOld), plan.Task{
		Title:  "take a full backup",
		Retry:  settleTime,
		Skip:   succeeds(r.findBackup),
		Script: "drover backup run full\n",
	})}

	if r.applied { // the backups may have a new place or key
		return plan.Plan{first}
	}

	configure := plan.Phase{Title: "Configure the backups"}
	for _, m := range r.Databases {
		configure.Tasks = append(configure.Tasks, on(m, plan.Task{
			Title: "add the backups to drover.conf",
			File:  r.agentConfig(m, true),
		})...)
	}

	schedule := plan.Phase{
		Title: "Schedule the backups",
		Tasks: each(r.Databases, plan.Task{Title: "let the agent take the backups", Script: reloadAgent}),
	}

	return plan.Plan{configure, first, schedule}
}

package recipe

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const (
	identityFile = "/etc/drover/backup.age"
	copyScript   = "/usr/local/share/drover/copy-backups"
	// CopyUnit is the service and timer that copy the backups to their second place.
	CopyUnit = wire.CopyUnit
)

// IdentityFile returns the file with the backups' secret keys, or "" if the site has never had one.
func (r *recipe) IdentityFile() string {
	if r.Recipient == "" && !slices.ContainsFunc(r.Databases, r.has("backup.age")) {
		return ""
	}
	return identityFile
}

// backupKeys stores the secret keys on each database server. It only adds, because older backups need the older keys.
func (r *recipe) backupKeys() plan.Plan {
	if r.IdentityFile() == "" {
		return nil
	}

	keys := "file=" + identityFile + " keys=" + quote(strings.Join(r.Identities, "\n")) + "\n"
	return plan.Plan{{Title: "Hand out the backups' secret key", Tasks: each(r.Databases, plan.Task{
		Title:  "store the backups' secret key",
		Manual: "# Add the lines of your key file to " + identityFile + ", with mode 600.",
		Inputs: []plan.Input{{Name: "older", Machine: prefer(r.Databases, r.has("backup.age")).Name, Script: "cat " + identityFile + " || true"}},
		Done:   keys + "[ $(stat -c %a $file) = 600 ]\n[ -z \"$(echo \"$keys\" | grep -vxFf $file)\" ]",
		Script: keys + "umask 077\ntouch $file\nprintf '%s\\n' \"$keys\" \"$older\" | sort -u - $file >$file.new\nsync $file.new\nmv $file.new $file\n",
	})}}
}

// CopyCommand returns the command that copies the backups, as a unit has it. Each store has a subfolder, so a new and empty
// one erases nothing.
func (r *recipe) CopyCommand(m site.Machine) string {
	contents := "all"
	if r.KeyFile != "" {
		contents = "encrypted"
	}

	folder := fmt.Sprintf("%s-%.4x", m.Name, sha256.Sum256([]byte(r.facts[m.Name].ID)))
	return shell.Quote(append([]string{copyScript, contents}, rsyncPlace(r.BackupCopy, folder)...)...)
}

// rsyncPlace returns rsync's arguments for a name below a place that site.ParsePlace has checked.
func rsyncPlace(text, name string) []string {
	place, _ := url.Parse(text)
	target := path.Join(place.Path, name) // rrsync refuses /./
	if strings.HasSuffix(name, "/") {
		target = strings.TrimSuffix(target, "/") + "/"
	}

	if place.Scheme == "" {
		return []string{target}
	}

	return []string{"--rsh", sshTo(place), place.Hostname() + ":" + target}
}

// sshTo returns the command that logs in to a place's host, without the host.
func sshTo(place *url.URL) string {
	ssh := "ssh -o BatchMode=yes -o ConnectTimeout=30"
	if place.Port() != "" {
		ssh += " -p " + place.Port()
	}
	if place.User != nil {
		ssh += " -l " + place.User.Username()
	}

	return ssh
}

func (r *recipe) copiesBackups(m site.Machine) bool { return r.BackupCopy != "" && m.Has(site.Backup) }

// backupCopy makes the first copy at once, so a place that does not work fails the run.
func (r *recipe) backupCopy() plan.Plan {
	const reload = "systemctl daemon-reload\n"
	phase := plan.Phase{Title: "Copy the backups", Undoable: r.undoable}
	for _, m := range r.Machines {
		wanted := r.copiesBackups(m)
		script := &plan.File{
			Path:    copyScript,
			Mode:    0o755,
			Content: scriptHeader + vars{"repository": storeFolder, "stamp": wire.CopyStamp}.script("copy.sh"),
		}
		service := &plan.File{
			Path:    wire.CopyService,
			Content: r.render("copy.service", m),
			Gone:    reload + "systemctl reset-failed " + CopyUnit + " || true\n",
			Then:    reload + "systemctl start " + CopyUnit + " || { journalctl -n 8 -o cat -u " + CopyUnit + "; exit 1; }\n",
		}

		phase.Tasks = append(phase.Tasks, on(m,
			optional("the copy's script", wanted, plan.Task{File: script}),
			optional("the copy's service", wanted, plan.Task{File: service}),
			optional("the copy's timer", wanted, ownUnit(CopyUnit+".timer", r.render("copy.timer", m))),
		)...)
	}

	return plan.Plan{phase}
}

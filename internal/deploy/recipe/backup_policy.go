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
)

const (
	identityFile = "/etc/drover/backup.age"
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

// CopyTarget returns rsync's arguments for the second place. Each store has a subfolder, so a new
// and empty one erases nothing.
func (r *recipe) CopyTarget(m site.Machine) string {
	place, _ := url.Parse(r.BackupCopy) // site.Read has checked it
	folder := fmt.Sprintf("%s-%.4x", m.Name, sha256.Sum256([]byte(r.facts[m.Name].ID)))
	if place.Scheme == "" {
		return path.Join(r.BackupCopy, folder)
	}

	ssh := "ssh -o BatchMode=yes -o ConnectTimeout=30"
	if place.Port() != "" {
		ssh += " -p " + place.Port()
	}
	if place.User != nil {
		ssh += " -l " + place.User.Username()
	}

	return fmt.Sprintf("%s:%s --rsh %q", place.Hostname(), path.Join(place.Path, folder), ssh)
}

// CopyStamp returns the file that has the time of the last complete copy.
func (*recipe) CopyStamp() string { return wire.CopyStamp }

func (r *recipe) copiesBackups(m site.Machine) bool { return r.BackupCopy != "" && m.Has(site.Backup) }

// backupCopy makes the first copy at once, so a place that does not work fails the run.
func (r *recipe) backupCopy() plan.Plan {
	const reload = "systemctl daemon-reload\n"
	phase := plan.Phase{Title: "Copy the backups", Undoable: r.undoable}
	for _, m := range r.Machines {
		wanted := r.copiesBackups(m)
		phase.Tasks = append(phase.Tasks, on(m, optional("the copy's service", wanted, plan.Task{File: &plan.File{
			Path:    wire.CopyService,
			Content: r.render("copy.service", m),
			Gone:    reload + "systemctl reset-failed " + CopyUnit + " || true\n",
			Then:    reload + "systemctl start " + CopyUnit + " || { journalctl -n 8 -o cat -u " + CopyUnit + "; exit 1; }\n",
		}}), optional("the copy's timer", wanted, ownUnit(CopyUnit+".timer", r.render("copy.timer", m))))...)
	}

	return plan.Plan{phase}
}

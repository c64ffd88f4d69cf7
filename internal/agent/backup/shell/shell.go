// Package shell writes a script that makes and restores backups on a machine without Drover.
package shell

import (
	_ "embed" // the script
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

//go:embed backup.sh
var script string

// Folder is the repository path that the generated script gets if the configured repository is on SSH or S3. The script
// supports only local folders.
const Folder = "/var/backups/site"

// Script returns the script with the settings of c at its top. It contains no secret.
func Script(c backup.Config) string {
	repository := c.Repository.Path
	if c.Repository.Scheme != "" {
		repository = Folder
	}

	var db backup.MariaDB
	if c.MariaDB != nil {
		db = *c.MariaDB
	}

	settings := fmt.Sprintf(`repository=%s
identity=%s # the file with the secret age key, for restoring
recipients=(%s) # public age keys; none: no encryption
folders=(%s)
exclude=(%s) # options of tar
socket=%s # MariaDB's or MySQL's; empty: no database
user=%s
password_file=%s
clone_folder=%s # where MySQL may write a copy of its data; empty: the script chooses
`, quote(repository), quote(c.Identity), quote(c.Recipients...), quote(c.Folders...), quote(tree.Excludes(c.Exclude).Arguments()...),
		quote(db.Socket), quote(db.User), quote(db.PasswordFile), quote(db.CloneFolder))

	return strings.Replace(script, "#SETTINGS", settings, 1)
}

// quote quotes each word for the shell and joins the words with spaces.
func quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}

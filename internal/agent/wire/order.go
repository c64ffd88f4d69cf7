package wire

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Kind is a type of order that a director can send to an agent, such as a switchover. The keyword
// allow in drover.conf lists the kinds that the agent accepts.
type Kind string

// The kinds of orders.
const (
	KindSwitchover    Kind = "switchover"
	KindFailover      Kind = "failover"
	KindRestoreBeside Kind = "restore_beside"
	KindRestoreOver   Kind = "restore_over"
	KindFilesHeal     Kind = "files_heal"
	KindFilesConfirm  Kind = "files_confirm"
)

// Kinds lists all kinds of orders.
var Kinds = []Kind{KindSwitchover, KindFailover, KindRestoreBeside, KindRestoreOver, KindFilesHeal, KindFilesConfirm}

// Role returns the lowest API role that a user needs to send an order of this kind.
func (k Kind) Role() control.Role {
	if k == KindSwitchover || k == KindFailover {
		return control.Operator
	}
	return control.Administrator
}

// An Order asks an agent to run a database switchover, a failover or a restore, or to end a pause of deletions. Exactly
// one of its fields is set.
type Order struct {
	Switchover *Switchover `json:"switchover,omitempty"`
	Failover   *Failover   `json:"failover,omitempty"`
	Restore    *Restore    `json:"restore,omitempty"`
	Deletions  *Deletions  `json:"deletions,omitempty"`
}

// Deletions says what happens to the deletions that file sync has paused on the agent's machine.
type Deletions struct {
	Tree    string `json:"tree"`
	Confirm bool   `json:"confirm,omitempty"` // delete the files on all servers; default: bring them back
}

// A Switchover moves the database's primary away from the agent's machine.
type Switchover struct {
	To string `json:"to"` // a server of the mariadb block
}

// A Failover replaces a database's dead primary, but only if that loses no acknowledged commit.
type Failover struct {
	To string `json:"to,omitempty"` // a server of the mariadb block; default: the one that has received the most
}

// A Restore brings back one database, table or folder.
type Restore struct {
	Database string    `json:"database,omitempty"`
	Table    string    `json:"table,omitempty"`  // in that database
	Folder   string    `json:"folder,omitempty"` // one of those that the agent offers
	Backup   string    `json:"backup,omitempty"` // an ID; default: the newest backup that fits
	Time     time.Time `json:"time,omitzero"`    // the last second to include; default: the backup as it is
	Over     bool      `json:"over,omitempty"`   // replace the live data; default: leave a copy beside it
}

// Kind returns the kind of a valid order.
func (o Order) Kind() Kind {
	switch {
	case o.Switchover != nil:
		return KindSwitchover
	case o.Failover != nil:
		return KindFailover
	case o.Deletions != nil && o.Deletions.Confirm:
		return KindFilesConfirm
	case o.Deletions != nil:
		return KindFilesHeal
	case o.Restore.Over:
		return KindRestoreOver
	}

	return KindRestoreBeside
}

// String describes a valid order in full, as a verb phrase such as "switch the database over to db2".
func (o Order) String() string {
	if o.Switchover != nil {
		return "switch the database over to " + o.Switchover.To
	}
	if o.Failover != nil {
		return "fail the database over to " + cmp.Or(o.Failover.To, "the best replica")
	}

	if d := o.Deletions; d != nil && d.Confirm {
		return fmt.Sprintf("confirm the deletions in %q", d.Tree)
	} else if d != nil {
		return fmt.Sprintf("bring back the deleted files of %q", d.Tree)
	}

	r := o.Restore
	text := fmt.Sprintf("restore database %q", r.Database)
	if r.Folder != "" {
		text = fmt.Sprintf("restore folder %q", r.Folder)
	} else if r.Table != "" {
		text = fmt.Sprintf("restore table %q of %q", r.Table, r.Database)
	}

	if r.Backup != "" {
		text += ", from backup " + r.Backup
	}
	if !r.Time.IsZero() {
		text += ", as of " + r.Time.UTC().Format(time.RFC3339)
	}
	if r.Over {
		return text + ", over the live one"
	}

	return text + ", beside the live one"
}

// Validate checks the form of an order. Its error is a *control.Error.
func (o Order) Validate() error {
	deletionsOrFailover := o.Deletions != nil || o.Failover != nil
	switchoverOrRestore := o.Switchover != nil || o.Restore != nil
	switch {
	case o.Deletions != nil && o.Failover != nil, deletionsOrFailover && switchoverOrRestore:
		return control.Invalid("", "expected only one order")
	case o.Failover != nil:
		return validName("to", o.Failover.To)
	case o.Deletions != nil && o.Deletions.Tree == "":
		return control.Invalid("tree", "tree: expected the name of a tree")
	case o.Deletions != nil:
		return validName("tree", o.Deletions.Tree)
	case (o.Switchover == nil) == (o.Restore == nil):
		return control.Invalid("", "expected either a switchover or a restore")
	case o.Restore != nil:
		return o.Restore.validate()
	case o.Switchover.To == "":
		return control.Invalid("to", "to: expected the name of the new primary")
	}

	return validName("to", o.Switchover.To)
}

func (r *Restore) validate() error {
	switch {
	case (r.Database == "") == (r.Folder == "") || r.Table != "" && r.Database == "":
		return control.Invalid("database", "expected a folder, a database, or a database and a table")
	case IsDroverDatabase(strings.ToLower(r.Database)):
		return control.Invalid("database", "%.64q belongs to Drover: expected a database of the site", r.Database)
	case r.Backup != "" && !validID.MatchString(r.Backup):
		return control.Invalid("backup", "backup: expected an ID from drover backup list")
	}

	return cmp.Or(validName("database", r.Database), validName("table", r.Table), validName("folder", r.Folder))
}

var validID = lazy.Compile(`^\w[\w-]{0,63}$`)

// longestName is the maximum length of a name in an order, in bytes.
const longestName = 512

func validName(field, name string) error {
	if len(name) > longestName ||
		name != strings.TrimSpace(name) ||
		strings.ContainsFunc(name, func(c rune) bool { return !unicode.IsGraphic(c) }) {
		return control.Invalid(field, "%s: expected printable text of up to %d bytes, without spaces at its ends",
			field, longestName)
	}

	return nil
}

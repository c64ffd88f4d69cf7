package binlog

import (
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// An Unrepeatable is a statement that was logged as text, and that writes other values when it is replayed.
type Unrepeatable struct {
	Database string // the session's default
	Text     string
	Function string
}

// Touches reports whether the statement may have written to a database, or to any if that is "".
func (u Unrepeatable) Touches(database string) bool {
	return database == "" ||
		u.Database == database ||
		strings.Contains(strings.ReplaceAll(u.Text, "`", ""), database+".")
}

// definition matches CREATE and ALTER statements. A nondeterministic function in them, as in a
// trigger's body or a column's default, is only stored to run later.
var definition = lazy.Compile(`(?is)^\s*(/\*.*?\*/\s*)*(/\*M?!\d*\s*)?(set statement .*? for\s+)?(create|alter)\b`)

// unrepeatable returns the event's statement, and whether it calls a nondeterministic function. The format is in
// MariaDB's documentation, "QUERY_EVENT".
func (e event) unrepeatable() (u Unrepeatable, found bool) {
	const fixed = 13 // thread, duration, length of the database, error, length of the variables
	if e.kind != queryEvent || len(e.body) < fixed {
		return u, false
	}

	start := fixed + int(little.Uint16(e.body[11:]))
	end := start + int(e.body[8])
	if end >= len(e.body) {
		return u, false
	}

	u = Unrepeatable{Database: string(e.body[start:end]), Text: string(e.body[end+1:])}
	u.Function = mariadb.Unrepeatable(u.Text)
	return u, u.Function != "" && !definition.MatchString(u.Text)
}

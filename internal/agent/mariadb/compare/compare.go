// Package compare finds the differences between the data of two MariaDB or MySQL servers. A
// Manifest checks a copy that stands still, and a Live compares running replicas with their
// primary. Both only read. docs/design/database.md#comparing-copies has the reasons.
package compare

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Session is one connection to a server. It must not reconnect, and must have run Settings.
type Session interface {
	Query(ctx context.Context, query string, args ...any) ([]sqlconn.Row, error)
	Exec(ctx context.Context, statements string, args ...any) error
}

// Settings makes all servers print the same values and definitions, whatever their defaults are.
const Settings = `SET NAMES utf8mb4; SET time_zone='+00:00', character_set_results=binary, sql_mode='ALLOW_INVALID_DATES',
	sql_quote_show_create=1, completion_type=0 /*M! , max_statement_time=0, system_versioning_asof=DEFAULT */ /*!80000 , max_execution_time=0 */;
	SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ`

// A Scope says what to compare.
type Scope struct {
	MySQL   bool
	Mixed   bool              // the servers are of different series, which know different privileges
	Schemas string            // an SQL condition on a database's name, without its left side
	Login   string            // USER@HOST of an account that may differ between the machines
	Start   time.Time         // events that drop themselves soon after this are left out
	Skip    func(Object) bool // leaves an object out
}

// An Object is a database, table, view, trigger, routine, event or account.
type Object struct {
	Kind     string `json:"kind"`
	Database string `json:"database,omitempty"`
	Name     string `json:"name"`
}

// KindTable is the kind of tables and sequences.
const KindTable = "table"

// Path returns DATABASE.NAME, or the name of a database or an account.
func (o Object) Path() string {
	if o.Database == "" {
		return o.Name
	}
	return o.Database + "." + o.Name
}

func (o Object) String() string { return o.Kind + " " + printable(o.Path()) }

// printable quotes text unless it is one plain word.
func printable(text string) string {
	quoted := strconv.Quote(text)
	if len(quoted) != len(text)+2 || text == "" || strings.ContainsFunc(text, unicode.IsSpace) {
		return quoted
	}
	return text
}

func sorted[V any](objects map[Object]V) []Object {
	return slices.SortedFunc(maps.Keys(objects), func(a, b Object) int {
		return cmp.Or(cmp.Compare(a.Path(), b.Path()), cmp.Compare(a.Kind, b.Kind))
	})
}

// A Finding says how the copy of an object differs, or why it was not compared.
type Finding struct {
	Object
	Text string `json:"text"`          // continues a sentence whose subject is the object
	Key  string `json:"key,omitempty"` // of the row that Text is about
}

func (f Finding) String() string {
	if f.Key != "" {
		return f.Object.String() + " " + f.Text + ": " + f.Key
	}
	return f.Object.String() + " " + f.Text
}

// A pair has what the source and the copy say about one thing. The zero value of V means that it does not exist.
type pair[V comparable] struct{ source, copied V }

func mismatches[K, V comparable](source, copied map[K]V) map[K]pair[V] {
	found := map[K]pair[V]{}
	for _, side := range []map[K]V{source, copied} {
		for k := range side {
			if source[k] != copied[k] {
				found[k] = pair[V]{source[k], copied[k]}
			}
		}
	}

	return found
}

func (o Object) sql() string { return sqlconn.QuoteName(o.Database, o.Name) }

// Summarize names the first of total findings.
func Summarize(found []Finding, total int) string {
	var texts []string
	for _, f := range found[:min(len(found), 3)] {
		texts = append(texts, f.String())
	}

	if more := total - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}

	return strings.Join(texts, "; ")
}

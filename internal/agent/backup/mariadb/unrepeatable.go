package mariadb

import (
	"context"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// unrepeatable matches the calls whose result a binary log in the format STATEMENT does not record.
	unrepeatable = lazy.Compile(`\b(?:(sysdate|random_bytes|load_file)\s*\(|(uuid(?:_short|_v4|_v7)?|sys_guid|(?:session_|system_)?user|found_rows|row_count)\s*\(\s*\))`)
	// A text that has none of these words needs no closer look.
	unrepeatableWords = []string{
		"uuid", "sys_guid", "sysdate", "random_bytes", "load_file", "user", "found_rows", "row_count",
	}
	// notCode matches strings, also one that is cut short, quoted names and comments.
	notCode = lazy.Compile(`(?s)'(?:[^'\\]|\\.)*(?:'|\\?$)|"(?:[^"\\]|\\.)*(?:"|\\?$)|/\*[^!].*?\*/|` + "`[^`]*`")
)

// Unrepeatable returns the name of a function in sql that will return a different value when it runs again, or "".
func Unrepeatable(sql string) string {
	sql = strings.ToLower(sql)
	if !slices.ContainsFunc(unrepeatableWords, func(word string) bool { return strings.Contains(sql, word) }) {
		return ""
	}

	match := unrepeatable.FindStringSubmatch(notCode.ReplaceAllString(sql, " "))
	if match == nil {
		return ""
	}

	return strings.ToUpper(match[1]+match[2]) + "()"
}

// Unrepeatable returns the name of a nondeterministic function that a column default, trigger or stored function calls,
// or "". It searches database, or all of the site's databases if that is "".
func (c *Conn) Unrepeatable(ctx context.Context, database string) (string, error) {
	where := siteData
	if database != "" {
		where = "=" + sqlconn.QuoteString(database)
	}

	rows, err := c.rows(ctx, "SELECT column_default text FROM information_schema.columns"+
		" WHERE column_default LIKE '%(%' AND table_schema"+where+
		" UNION SELECT action_statement FROM information_schema.triggers WHERE event_object_schema"+where+
		" UNION SELECT routine_definition FROM information_schema.routines"+
		" WHERE routine_type='FUNCTION' AND routine_schema"+where)
	for _, r := range rows {
		if name := Unrepeatable(r["text"]); name != "" {
			return name, nil
		}
	}

	return "", err
}

package sqlconn

import "strings"

// QuoteName returns a quoted identifier, with dots between its parts.
func QuoteName(parts ...string) string {
	quoted := make([]string, len(parts))
	for i, part := range parts {
		quoted[i] = "`" + strings.ReplaceAll(part, "`", "``") + "`"
	}
	return strings.Join(quoted, ".")
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`)

// QuoteString returns text as a string literal. The session's sql_mode must not have NO_BACKSLASH_ESCAPES.
func QuoteString(text string) string {
	return "'" + escapes.Replace(text) + "'"
}

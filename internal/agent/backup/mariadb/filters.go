package mariadb

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Filters say which changes a server leaves out of its binary logs, and which of its primary's it does not apply.
type Filters struct {
	Log       LogFilter           `json:"log,omitzero"`
	Replicate map[string][]string `json:"replicate,omitempty"` // by variable, such as replicate_do_db
}

// Any reports whether there is a filter.
func (f Filters) Any() bool { return f.Log.Name() != "" || len(f.Replicate) > 0 }

// A LogFilter is binlog_do_db and binlog_ignore_db.
type LogFilter struct {
	Do     []string `json:"do,omitempty"`
	Ignore []string `json:"ignore,omitempty"`
	// Statements is true unless binlog_format is ROW. The filter then goes by a session's default
	// database, not by the table's.
	Statements bool `json:"statements,omitempty"`
}

// Name returns the variable that filters the binary log, or "" if there is no filter.
func (f LogFilter) Name() string {
	switch {
	case len(f.Do) > 0:
		return "binlog_do_db"
	case len(f.Ignore) > 0:
		return "binlog_ignore_db"
	}

	return ""
}

// Logs reports whether the changes to a database reach the binary logs.
func (f LogFilter) Logs(database string) bool { return passes(database, f.Do, f.Ignore) }

func passes(database string, do, ignore []string) bool {
	if len(do) > 0 {
		return slices.Contains(do, database)
	}
	return !slices.Contains(ignore, database)
}

func list(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
}

// LogFilter reads the filter of the server's binary logs.
func (c *Conn) LogFilter(ctx context.Context) (LogFilter, error) {
	r, err := c.row(ctx, c.sql.logStatus)
	f := LogFilter{Do: list(r["binlog_do_db"]), Ignore: list(r["binlog_ignore_db"])}
	if err != nil || f.Name() == "" {
		return LogFilter{}, err
	}

	r, err = c.row(ctx, "SELECT @@global.binlog_format format")
	f.Statements = r["format"] != "ROW"
	return f, err
}

// filters reads the server's filters. The replicate_* variables count only on a replica.
func (c *Conn) filters(ctx context.Context) (f Filters, err error) {
	if f.Log, err = c.LogFilter(ctx); err != nil {
		return f, fmt.Errorf("read the filter of the binary logs: %w", err)
	}

	sources, err := c.sources(ctx)
	if err != nil || len(sources) == 0 {
		return f, err
	}

	for _, source := range sources {
		for name, value := range source {
			namesObjects := strings.HasSuffix(name, "_db") || strings.HasSuffix(name, "_table")
			if strings.HasPrefix(name, "replicate_") && namesObjects && value != "" {
				if f.Replicate == nil {
					f.Replicate = map[string][]string{}
				}
				f.Replicate[name] = append(f.Replicate[name], list(value)...)
			}
		}
	}

	return f, nil
}

// Skips returns the replicate_* variable that keeps the primary's changes to a table from this replica, or "". If table
// is "", it checks every table that the database could have.
func (f Filters) Skips(database, table string) string {
	rules := f.Replicate
	for _, rule := range rules["replicate_rewrite_db"] {
		from, to, _ := strings.Cut(rule, "->")
		if strings.TrimSpace(from) == database || strings.TrimSpace(to) == database {
			return "replicate_rewrite_db"
		}
	}

	if do := rules["replicate_do_db"]; !passes(database, do, rules["replicate_ignore_db"]) {
		if len(do) > 0 {
			return "replicate_do_db"
		}
		return "replicate_ignore_db"
	}

	// The server tries the rules in this order, and the first that matches decides.
	for _, name := range []string{"replicate_do_table", "replicate_ignore_table", "replicate_wild_do_table", "replicate_wild_ignore_table"} {
		wild := strings.Contains(name, "wild")
		ignore := strings.Contains(name, "ignore")
		for _, rule := range rules[name] {
			db, tables, _ := strings.Cut(rule, ".")
			switch {
			case !matches(db, database, wild), table != "" && !matches(tables, table, wild):
			case ignore:
				return name
			case table != "" || wild && tables == "%":
				return ""
			}
		}
	}

	for _, name := range []string{"replicate_do_table", "replicate_wild_do_table"} {
		if len(rules[name]) > 0 {
			return name
		}
	}

	return ""
}

var wildcards = strings.NewReplacer(`\\_`, "_", `\\%`, "%", "_", ".", "%", ".*")

// matches reports whether a name matches a rule of a replication filter. If wild is set, the rule is a LIKE pattern.
func matches(rule, name string, wild bool) bool {
	if !wild {
		return rule == name
	}
	matched, _ := regexp.MatchString("(?is)^"+wildcards.Replace(regexp.QuoteMeta(rule))+"$", name) // a quoted pattern always compiles
	return matched
}

package schemas

import (
	"database/sql"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func open(t *testing.T, db *sql.DB) *sql.Conn {
	t.Helper()

	db.SetMaxIdleConns(0) // or a session's settings would reach the next

	conn, err := db.Conn(t.Context())
	if err == nil {
		_, err = conn.ExecContext(t.Context(), session)
	}
	if err != nil {
		t.Fatal(err)
	}

	return conn
}

const separator = "\x1f"

func query(t *testing.T, conn *sql.Conn, text string) []string {
	t.Helper()
	lines, err := tryQuery(t, conn, text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return lines
}

// tryQuery returns a line for each row. A prepared statement gets floating-point numbers as their bits.
func tryQuery(t *testing.T, conn *sql.Conn, text string) (lines []string, err error) {
	statement, err := conn.PrepareContext(t.Context(), text)
	if err != nil {
		return nil, err
	}
	defer statement.Close()

	rows, err := statement.Query()
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	names, _ := rows.Columns()
	for rows.Next() {
		values := make([]any, len(names))
		fields := make([]string, len(names))

		for i := range values {
			values[i] = new(sql.NullString)
		}

		if err := rows.Scan(values...); err != nil {
			return nil, err
		}

		for i, v := range values {
			fields[i] = v.(*sql.NullString).String
			if !v.(*sql.NullString).Valid {
				fields[i] = "<null>"
			}
		}

		lines = append(lines, strings.Join(fields, separator))
	}

	return lines, rows.Err()
}

// MariaDB's series print a default of bytes in different ways. Read compares its value.
const printedDefault = "IF(IFNULL(collation_name, 'binary')='binary' AND CONVERT(column_default USING latin1) RLIKE '^x?''', 'bytes', column_default)"

// A restore may spell out the row format that a table had by default.
const printedOptions = "IF(engine='Aria', '', TRIM(REPLACE(REPLACE(create_options, 'row_format=DYNAMIC', ''), '  ', ' ')))"

// views are tables of information_schema, with the columns for the database, the object's name, and its properties.
var views = map[string]string{
	"schemata":   "schema_name, '', default_collation_name",
	"tables":     "table_schema, table_name, table_type, engine, table_collation, table_comment, " + printedOptions,
	"columns":    "table_schema, table_name, ordinal_position, column_name, column_type, is_nullable, " + printedDefault + ", collation_name, extra, column_comment, generation_expression",
	"statistics": "table_schema, table_name, index_name, seq_in_index, column_name, non_unique, collation, sub_part, index_type IN ('BTREE', 'HASH'), index_comment /*M! , ignored */ /*!80000 , is_visible, expression */",
	"partitions": "table_schema, table_name, partition_name, subpartition_name, partition_method, partition_expression, partition_description",
	"views":      "table_schema, table_name, check_option, definer, security_type",
	"triggers":   "trigger_schema, trigger_name, event_object_table, event_manipulation, action_timing, action_order, action_statement, sql_mode, definer",
	"routines":   "routine_schema, routine_name, dtd_identifier, routine_definition, is_deterministic, routine_comment, sql_mode, definer",
	"parameters": "specific_schema, specific_name, ordinal_position, parameter_mode, parameter_name, dtd_identifier, collation_name",
	"events":     "event_schema, event_name, event_definition, time_zone, execute_at, interval_value, interval_field, starts, on_completion, sql_mode",

	"check_constraints":       "constraint_schema, constraint_name, check_clause",
	"referential_constraints": "constraint_schema, table_name, constraint_name, referenced_table_name, update_rule, delete_rule",
	"column_privileges":       "table_schema, table_name, grantee, column_name, privilege_type",
}

// A State has sorted lines for each object of the generated databases: its properties, and all its values.
type State map[string][]string

var endOfTime = regexp.MustCompile(`(2038-01-19 03:14:07|2106-02-07 06:28:15)\.999999`)

// Read returns the state of a server. Without memory, it leaves out the rows of MEMORY tables, which no backup has.
func Read(t *testing.T, db *sql.DB, memory bool) State {
	t.Helper()

	conn := open(t, db)
	state := State{}
	defer conn.Close()

	columns := map[string][]string{}
	var tables [][]string
	for view, selected := range views {
		database, _, _ := strings.Cut(selected, ",")
		for _, line := range query(t, conn, fmt.Sprintf("SELECT %s FROM information_schema.%s WHERE %s LIKE 'gen%%' ORDER BY 3", selected, view, database)) {
			f := strings.Split(line, separator)
			if view == "columns" {
				f[6] = strings.ReplaceAll(f[6], "\t", `\t`) // as MariaDB 11.8 prints a default
			}

			name := quote(f[0]) + "." + quote(f[1])
			state[name] = append(state[name], view+" "+strings.Join(f[2:], separator))

			switch {
			case view == "tables" && (memory || f[3] != "MEMORY"):
				tables = append(tables, []string{name, f[2]})
			case view == "columns":
				if slices.Contains([]string{"a", "r"}, f[3]) { // of a view
					f[6] = "NULL"
				}
				columns[name] = append(columns[name], expressions(quote(f[3]), f[4], f[6])...)
			}
		}
	}

	state["accounts"] = query(t, conn, "SELECT User, Host, plugin, HEX(authentication_string), max_user_connections FROM mysql.user WHERE User LIKE 'gen%'")
	query(t, conn, "SET character_set_results=binary")

	for _, table := range tables {
		name := table[0]
		read := "SELECT " + strings.Join(columns[name], ", ") + " FROM " + name
		reads := []string{read}
		if table[1] == "SYSTEM VERSIONED" {
			reads = append(reads, read+" FOR SYSTEM_TIME ALL", "SELECT id, row_start, row_end FROM "+name+" FOR SYSTEM_TIME ALL")
		}

		for i, text := range reads {
			lines, err := tryQuery(t, conn, text)
			if err != nil && i < 2 { // the last fails if the period has names of its own
				t.Errorf("%s: %v", text, err)
			}

			for _, line := range lines {
				state[name] = append(state[name], fmt.Sprintf("row%d %q", i, endOfTime.ReplaceAllString(line, "end")))
			}
		}
	}

	for _, lines := range state {
		slices.Sort(lines)
	}

	return state
}

// expressions returns what shows a column's value and its default exactly.
func expressions(name, dataType, byDefault string) []string {
	all := []string{name}
	if strings.HasPrefix(dataType, "enum") || strings.HasPrefix(dataType, "set") {
		all = append(all, name+"+0")
	}
	if dataType == "json" { // the paths of the generator's documents
		for _, path := range []string{"$[0]", "$[1]", "$.d", "$.n", "$.all[0].t", "$.all[1]", "$.all[2]"} {
			all = append(all, "JSON_TYPE(JSON_EXTRACT("+name+", '"+path+"'))")
		}
	}
	if byDefault != "<null>" && byDefault != "NULL" && !strings.Contains(byDefault, "(") {
		all = append(all, "DEFAULT("+name+")")
	}

	return all
}

// Expect reports each object in which got differs from s.
func (s State) Expect(t *testing.T, what string, got State) {
	t.Helper()

	all := maps.Clone(s)
	maps.Copy(all, got)

	for _, name := range slices.Sorted(maps.Keys(all)) {
		if diff := cmp.Diff(s[name], got[name]); diff != "" {
			t.Errorf("%s: %s (-source +copy):\n%.1500s\nthe source: %.1500q",
				what, name, diff, strings.Join(s[name], "\n"))
		}
	}
}

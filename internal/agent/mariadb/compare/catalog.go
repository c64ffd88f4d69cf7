package compare

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A catalog has a description of each object. Equal objects have equal descriptions.
type catalog = map[Object]string

// A reader returns a part of a server's catalog.
type reader func(context.Context, Session) (catalog, error)

// readers returns the readers for all but the definitions of tables. In their queries, kind, db and
// name identify an object, and the other columns describe it. They leave out what replication does
// not keep equal, such as the status of an event.
func (sc *Scope) readers() []reader {
	return slices.Concat(sc.schemaReaders(), []reader{sc.triggers("trigger_schema " + sc.Schemas)}, sc.objectReaders())
}

func (sc *Scope) triggers(where string) reader {
	return sc.list(`SELECT 'trigger' kind, trigger_schema db, trigger_name name, event_manipulation, event_object_table, action_order, action_timing,
		action_statement body, definer, sql_mode FROM information_schema.triggers WHERE ` + where)
}

// schemaReaders returns the readers for the databases and the views.
func (sc *Scope) schemaReaders() []reader {
	return []reader{
		sc.list(`SELECT 'database' kind, schema_name name, default_collation_name FROM information_schema.schemata WHERE schema_name ` + sc.Schemas),
		sc.list(`SELECT 'view' kind, table_schema db, table_name name, check_option, definer, security_type
			FROM information_schema.views WHERE table_schema ` + sc.Schemas),
	}
}

// objectReaders returns the readers for the events, the routines and the accounts.
func (sc *Scope) objectReaders() []reader {
	soon := sc.Start.Add(48 * time.Hour).Format(time.DateOnly)
	return []reader{
		sc.list(`SELECT 'event' kind, event_schema db, event_name name, event_definition body, definer, sql_mode, time_zone, execute_at,
			interval_value, interval_field, starts, ends, on_completion FROM information_schema.events
			WHERE (on_completion='PRESERVE' OR IFNULL(COALESCE(execute_at, ends) > '` + soon + `', 1)) AND event_schema ` + sc.Schemas),
		sc.list(sc.routines()...),
		sc.list(sc.accounts()...),
	}
}

// readAll adds what the readers return to a catalog.
func readAll(ctx context.Context, s Session, into catalog, readers ...reader) error {
	for _, read := range readers {
		part, err := read(ctx, s)
		if err != nil {
			return fmt.Errorf("read the definitions: %w", err)
		}
		maps.Copy(into, part)
	}

	return nil
}

func (sc *Scope) routines() []string {
	if !sc.MySQL {
		return []string{`SELECT LOWER(type) kind, db, name, body, param_list, returns, definer, sql_mode, security_type, is_deterministic,
			sql_data_access, aggregate FROM mysql.proc WHERE db ` + sc.Schemas}
	}

	return []string{
		`SELECT LOWER(routine_type) kind, routine_schema db, routine_name name, routine_definition body, definer, sql_mode, security_type,
			is_deterministic, sql_data_access FROM information_schema.routines WHERE routine_schema ` + sc.Schemas,
		`SELECT LOWER(routine_type) kind, specific_schema db, specific_name name, ordinal_position, parameter_mode, parameter_name, data_type,
			numeric_precision, numeric_scale FROM information_schema.parameters WHERE specific_schema ` + sc.Schemas,
	}
}

// sharedAccounts leaves out the accounts that Drover or a package creates on each machine.
const sharedAccounts = ` WHERE User NOT LIKE 'drover\_%' AND NOT (INSTR(Host, '%')=0 AND
	User IN ('root', 'mysql', 'debian-sys-maint', 'mariadb.sys', 'mysql.sys', 'mysql.session', 'mysql.infoschema'))`

func (sc *Scope) accounts() (queries []string) {
	tables := []string{"mysql.user", "mysql.db", "mysql.tables_priv", "mysql.columns_priv", "mysql.procs_priv", "mysql.proxies_priv"}
	global := "mysql.global_grants"
	if sc.MySQL {
		tables = append(tables, "mysql.default_roles", "(SELECT to_user User, to_host Host, from_user, from_host, with_admin_option FROM mysql.role_edges)")
	} else {
		tables = append(tables, "mysql.roles_mapping", `(SELECT User, Host, Priv RLIKE '"account_locked": ?true' locked,
			IFNULL(JSON_VALUE(Priv, '$.password_lifetime'), -1) lifetime FROM mysql.global_priv)`)
		global = "(SELECT User, Host, CAST(JSON_VALUE(Priv, '$.access') AS UNSIGNED) % (1<<39) access FROM mysql.global_priv)" // those of 10.11
	}

	if !sc.Mixed {
		tables = append(tables, global)
	}

	for _, table := range tables {
		queries = append(queries, "SELECT 'account' kind, CONCAT(User, '@', Host) name, t.* FROM "+table+" t"+sharedAccounts)
	}

	return queries
}

// localColumns are the columns of the grant tables that each server fills by itself.
var localColumns = []string{"Timestamp", "Grantor", "password_last_changed", "Show_create_routine_priv"}

func (sc *Scope) list(queries ...string) reader {
	return func(ctx context.Context, s Session) (catalog, error) {
		lines := map[Object][]string{}
		for _, query := range queries {
			rows, err := s.Query(ctx, query)
			if err != nil {
				return nil, err
			}

			for _, r := range rows {
				o := (Object{r["kind"], r["db"], r["name"]})
				if !sc.Skip(o) && o != (Object{Kind: "account", Name: sc.Login}) {
					lines[o] = append(lines[o], describeRow(r))
				}
			}
		}

		all := catalog{}
		for o, list := range lines {
			slices.Sort(list)
			all[o] = strings.Join(list, "\n")
		}

		return all, nil
	}
}

func describeRow(r sqlconn.Row) string {
	maps.DeleteFunc(r, func(name, _ string) bool { return slices.Contains(localColumns, name) })
	if r["plugin"] == "parsec" { // each server picks a salt
		delete(r, "authentication_string")
	}
	r["body"] = strings.Trim(r["body"], "; \t\r\n")
	return fmt.Sprintf("%q", r)
}

// tableNames finds many missing tables faster than their definitions would.
func (sc *Scope) tableNames() reader {
	return sc.list(`SELECT 'table' kind, table_schema db, table_name name FROM information_schema.tables WHERE table_type<>'VIEW' AND table_schema ` + sc.Schemas)
}

// viewTexts reads the queries of the views. A server rewrites a query when it loads it, so equal
// views may have other texts.
func (sc *Scope) viewTexts() reader {
	return sc.list(`SELECT 'view' kind, table_schema db, table_name name, view_definition body FROM information_schema.views WHERE table_schema ` + sc.Schemas)
}

// explain returns the differences between two catalogs. It shows only parts of tables: the other
// objects may hold passwords.
func explain(found map[Object]pair[string]) (list []Finding) {
	for _, o := range sorted(found) {
		text := "has another definition"
		switch p := found[o]; {
		case p.copied == "":
			text = "is missing"
		case p.source == "":
			text = "is not on the primary"
		case o.Kind == KindTable:
			text = explainDefinition(p.source, p.copied)
		case o.Kind == "account":
			text = "has another password or other privileges"
		}

		list = append(list, Finding{Object: o, Text: text})
	}

	return list
}

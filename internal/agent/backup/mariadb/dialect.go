package mariadb

import (
	"context"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A dialect is all that differs between MariaDB and MySQL.
type dialect interface {
	phrases() phrases

	// pack writes the archive of a running server.
	pack(ctx context.Context, j Job, c *Conn, w io.Writer, p *Packed) error
	// unpack and prepare do the work of Unpack and Prepare.
	unpack(ctx context.Context, r io.Reader, data, increment string) error
	prepare(ctx context.Context, data, increment string) error

	// scratch says how to start a throw-away server on a data directory.
	scratch(ctx context.Context, data, work string, l Layout) (launch, error)
	// client returns the command-line client, which stops at the first error in its input.
	client(ctx context.Context, l sqlconn.Login) *tool.Cmd
	// logReader returns the program that prints binary logs as SQL.
	logReader(ctx context.Context, arguments ...string) *tool.Cmd

	// planRefill plans a restore that refills the tables in place. It sets l.Fill and l.Close, and
	// returns further clauses for the RENAME TABLE that takes the live tables away. live and
	// objects are the tables, triggers, routines, views and events to replace.
	planRefill(
		ctx context.Context, c *Conn, l *Load, live []Table, objects []object, keys []foreignKey,
	) (renames []string, err error)
	// run runs a script, and returns the errors of s.after as problem.
	run(ctx context.Context, c *Conn, s script) (problem string, err error)
	// runSwitch runs the script of a switch so that it reaches its end even if this process is killed.
	runSwitch(ctx context.Context, t *Transfer, l *Load, s script) (problem string, err error)
}

func dialectOf(v flavor.Version) dialect {
	if v.Flavor == flavor.MySQL {
		return mysqlDialect{v}
	}
	return mariaDialect{}
}

// phrases holds the pieces of SQL that differ between the dialects.
type phrases struct {
	session   string                     // begins each session, so that every server prints and parses values alike
	loading   string                     // more settings for a session that restores tables
	timeLimit func(time.Duration) string // limits the time of the session's queries; 0 lifts the limit

	sources     string // lists the servers that this one follows
	replicas    string // lists the connected replicas
	logStatus   string // returns the end and the filter of the binary logs
	gtids       string // returns executed_gtid_set
	options     string // returns the options of the throw-away server: as word, or as variable_name and value
	damagedKeys string // the table of InnoDB's foreign keys

	// Expressions.
	encryptedLogs string
	connected     string // the number of connected replicas
	everConnected string // above 0 if there is a sign of a replica
	fileOf        string // the path of the files of a row in information_schema.tables, without an extension; "" if it is not known

	lenient       string // before CREATE TABLE: accepts any definition that the backed-up server has accepted
	orReplace     string // after CREATE
	ifExists      string // after ALTER TABLE and DROP FOREIGN KEY
	defaultAction string // of a foreign key
	rawResults    bool   // SHOW CREATE TABLE is exact only with character_set_results=binary
}

// commonSession is the part of phrases.session that both dialects have.
const commonSession = `SET NAMES utf8mb4, ` + exactValues + `,
	autocommit=1, completion_type=0, wait_timeout=604800, net_write_timeout=3600, sql_quote_show_create=1, lock_wait_timeout=10,
	sql_select_limit=18446744073709551615, max_join_size=18446744073709551615, sql_safe_updates=0, group_concat_max_len=1048576`

const exactValues = `time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION'`

// A launch says how to run a throw-away server.
type launch struct {
	command func(ctx context.Context, arguments ...string) *tool.Cmd
	first   []string // options that the backup's and the user's may override
	last    []string // options that they may not
	account string   // creates scratchUser; %s is the password
	leave   []string // removes the account's traces before a shutdown
}

// A script is the statements of a switch, or of the clean-up after a switch.
type script struct {
	stages []stage     // the first stage that fails ends the script
	after  []statement // a statement that fails does not stop the others
	last   []statement // only if nothing has failed
}

// A stage runs the statements do. At the first failure it runs all of undo.
type stage struct{ do, undo []statement }

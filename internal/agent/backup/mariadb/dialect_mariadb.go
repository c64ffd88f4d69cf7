package mariadb

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// mariaDialect backs up with mariadb-backup, and sends a script as one compound statement.
type mariaDialect struct{}

func status(name string) string {
	return "(SELECT variable_value FROM information_schema.global_status WHERE variable_name='" + name + "')"
}

func (mariaDialect) phrases() phrases {
	return phrases{
		session: commonSession +
			", max_statement_time=0, idle_transaction_timeout=0, idle_readonly_transaction_timeout=0",
		loading:   "check_constraint_checks=0, system_versioning_alter_history=KEEP, enforce_storage_engine=NULL",
		timeLimit: func(d time.Duration) string { return fmt.Sprintf("SET max_statement_time=%.3f", d.Seconds()) },

		sources:   "SHOW ALL SLAVES STATUS",
		replicas:  "SHOW SLAVE HOSTS",
		logStatus: "SHOW MASTER STATUS",
		gtids:     "SELECT @@gtid_binlog_pos executed_gtid_set",
		options: `SELECT CONCAT('--loose-', REPLACE(LOWER(variable_name), '_', '-'), '=', global_value) word
			FROM information_schema.system_variables WHERE variable_name IN (` + replayed + `)
			UNION SELECT CONCAT('--plugin-load-add=', plugin_library) FROM information_schema.plugins WHERE plugin_status='ACTIVE'
			AND plugin_library RLIKE '^(provider_|auth_ed25519|auth_parsec|auth_pam|ha_archive|ha_blackhole|type_)' ORDER BY 1`,
		damagedKeys: "information_schema.innodb_sys_foreign",

		encryptedLogs: "@@encrypt_binlog",
		connected:     status("SLAVES_CONNECTED"),
		everConnected: status("SLAVE_CONNECTIONS"),
		fileOf: "CONCAT(CAST(CONVERT(table_schema USING filename) AS BINARY), '/', " +
			"CAST(CONVERT(table_name USING filename) AS BINARY))",

		// Unlike a session variable, SET STATEMENT also reaches the replicas.
		lenient:       "SET STATEMENT innodb_strict_mode=0, explicit_defaults_for_timestamp=1 FOR ",
		orReplace:     "OR REPLACE ",
		ifExists:      "IF EXISTS ",
		defaultAction: "RESTRICT",
	}
}

func (mariaDialect) scratch(_ context.Context, data, work string, l Layout) (launch, error) {
	// These options may hold the keys' password, so they go into a file and not on the command line.
	encryption, err := encryptionOptions(data)
	if err != nil {
		return launch{}, err
	}

	file := filepath.Join(work, "scratch.cnf")
	if err := os.WriteFile(file, encryption, 0o600); err != nil {
		return launch{}, err
	}

	return launch{
		command: func(ctx context.Context, arguments ...string) *tool.Cmd {
			return tool.Command(ctx, "mariadbd", arguments...)
		},
		first: []string{
			"--defaults-file=" + file,
			"--innodb-log-file-size=16M",
			"--aria-pagecache-buffer-size=16M",
			fmt.Sprint("--innodb-undo-tablespaces=", l.Undo),
			"--system-versioning-alter-history=KEEP",
			"--loose-skip-ssl",
		},
		last: []string{"--skip-slave-start"},
		// The account exists in the server's memory only, so restored data has no trace of it.
		account: `CREATE OR REPLACE USER drover_scratch@localhost IDENTIFIED BY '%s';
GRANT ALL ON *.* TO drover_scratch@localhost WITH GRANT OPTION;
DELETE FROM mysql.global_priv WHERE User='drover_scratch';
`,
	}, nil
}

func (mariaDialect) client(ctx context.Context, l sqlconn.Login) *tool.Cmd {
	cmd := tool.Command(ctx, "mariadb", "--no-defaults", "--binary-mode", "--comments", "--max-allowed-packet=1G",
		"--skip-ssl", "--skip-ssl-verify-server-cert")
	cmd.Args = append(cmd.Args, clientArguments(l)...)
	cmd.Env = append(cmd.Env, "MYSQL_PWD="+l.Password)
	return cmd
}

func (mariaDialect) logReader(ctx context.Context, arguments ...string) *tool.Cmd {
	arguments = append([]string{"--no-defaults", "--loose-skip-gtid-strict-mode"}, arguments...)
	return tool.Command(ctx, "mariadb-binlog", arguments...)
}

// runSwitch needs nothing special: the server finishes a compound statement without the client.
func (d mariaDialect) runSwitch(ctx context.Context, t *Transfer, _ *Load, s script) (string, error) {
	return d.run(ctx, t.Live, s)
}

func (mariaDialect) run(ctx context.Context, c *Conn, s script) (problem string, err error) {
	text := "BEGIN NOT ATOMIC "
	for _, stage := range s.stages {
		// At the first error the handler undoes the stage, and RESIGNAL then ends the whole script.
		handler := "DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN " + tolerantBlock(stage.undo) + " RESIGNAL; END; "
		text += "BEGIN " + handler + block(stage.do) + " END; "
	}

	text += tolerantBlock(s.after)
	if len(s.last) > 0 {
		text += " IF @problem IS NULL THEN " + block(s.last) + "END IF;"
	}

	if err := c.exec(ctx, "SET @problem=NULL", text+" END", c.sql.session); err != nil {
		return "", err
	}

	r, err := c.row(ctx, "SELECT @problem problem")
	return r["problem"], err
}

// block returns statements as a part of a compound statement.
func block(statements []statement) string {
	var b strings.Builder
	for _, s := range statements {
		// The text is sent as bytes, or the server would first convert it to the connection's character set.
		fmt.Fprintf(&b, "%s; EXECUTE IMMEDIATE X'%x'; ", s.set(), s.Text)
	}
	return b.String()
}

// tolerantBlock returns a block in which a failed statement does not stop the others. Each error is appended to
// @problem.
func tolerantBlock(statements []statement) string {
	return `BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN GET DIAGNOSTICS CONDITION 1 @text=MESSAGE_TEXT;
		SET @problem=CONCAT_WS('; ', @problem, @text); END; ` + block(statements) + " END;"
}

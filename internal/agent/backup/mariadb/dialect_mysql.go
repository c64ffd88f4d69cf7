package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/blocks"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// mysqlDialect backs up with the clone plugin, and has the client program send a switch.
type mysqlDialect struct{ version flavor.Version }

func (d mysqlDialect) phrases() phrases {
	logStatus := "SHOW BINARY LOG STATUS"
	if !d.version.AtLeast(8, 2, 0) {
		logStatus = "SHOW MASTER STATUS"
	}

	const connected = "(SELECT COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%')"
	return phrases{
		session: commonSession + ", max_execution_time=0 /*!80030 , show_gipk_in_create_table_and_information_schema=1 */",
		loading: "explicit_defaults_for_timestamp=1, sql_require_primary_key=0 /*!80030 , sql_generate_invisible_primary_key=0 */" +
			" /*!80400 , restrict_fk_on_non_standard_key=0 */",
		timeLimit: func(d time.Duration) string { return fmt.Sprint("SET max_execution_time=", d.Milliseconds()) },

		sources:   "SHOW REPLICA STATUS",
		replicas:  "SHOW REPLICAS",
		logStatus: logStatus,
		gtids:     logStatus,
		options: "SHOW GLOBAL VARIABLES WHERE variable_name IN (" + replayed +
			", 'CTE_MAX_RECURSION_DEPTH', 'NGRAM_TOKEN_SIZE', 'PARTIAL_REVOKES')",
		damagedKeys: "information_schema.innodb_foreign",

		encryptedLogs: "@@binlog_encryption",
		connected:     connected,
		everConnected: connected,
		fileOf:        "''",

		defaultAction: "NO ACTION",
		rawResults:    true,
	}
}

func (mysqlDialect) unpack(_ context.Context, r io.Reader, data, increment string) error {
	if increment == data {
		return blocks.Unpack(r, data, "")
	}
	return blocks.Unpack(r, increment, data)
}

// prepare only moves an increment's result into place: the archive is of a server that was shut down.
func (mysqlDialect) prepare(_ context.Context, data, increment string) error {
	if increment == data {
		return nil
	}

	if err := os.RemoveAll(data); err != nil {
		return err
	}

	return os.Rename(increment, data)
}

func mysqld(ctx context.Context, arguments ...string) *tool.Cmd {
	return tool.Command(ctx, "mysqld", arguments...)
}

// serverVersion matches the version in the output of mysqld --version.
var serverVersion = lazy.Compile(`\bVer (\S+)`)

// CheckProgram returns an error unless the mysqld in PATH can open a backup of the given server as
// it is. A later series would upgrade the data, and there is no way back from that. MariaDB's
// programs report such trouble themselves.
func CheckProgram(ctx context.Context, v flavor.Version) error {
	if v.Flavor != flavor.MySQL {
		return nil
	}

	out, err := mysqld(ctx, "--no-defaults", "--version").Output()
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("the data is of %s, and mysqld is not in PATH: install MySQL %s", v, v.Series())
	}

	match := serverVersion.FindSubmatch(out)
	if match == nil {
		return fmt.Errorf("mysqld --version printed %.80q (%v): expected a version", out, err)
	}

	found, err := flavor.Parse(string(match[1]))
	if err == nil && (found.Flavor != v.Flavor || found.Series() != v.Series()) {
		return fmt.Errorf("the data is of %s, but the mysqld in PATH is %s: use MySQL %s", v, found, v.Series())
	}

	return cmp.Or(err, found.CheckMySQL())
}

func (d mysqlDialect) scratch(ctx context.Context, _, work string, _ Layout) (launch, error) {
	return launch{
		command: mysqld,
		first: []string{
			"--no-defaults", "--loose-innodb-redo-log-capacity=16M", "--innodb-log-buffer-size=8M", "--innodb-use-native-aio=0", "--innodb-log-writer-threads=OFF",
			"--innodb-buffer-pool-dump-at-shutdown=0", "--performance-schema=OFF", "--local-infile=1", "--loose-mysql-native-password=ON",
			"--loose-restrict-fk-on-non-standard-key=OFF", "--tls-version=", "--auto-generate-certs=OFF",
			"--caching-sha2-password-auto-generate-rsa-keys=OFF", "--sha256-password-auto-generate-rsa-keys=OFF",
		},
		// This gtid_mode takes transactions with and without a GTID, and gives none to the server's own.
		last: []string{
			"--skip-replica-start", "--relay-log=" + filepath.Join(work, "relay"), "--loose-mysqlx=OFF", "--persisted-globals-load=OFF", "--gtid-mode=OFF_PERMISSIVE",
		},
		// The account has to be in the tables: a FLUSH PRIVILEGES in the logs would take its dynamic privileges away.
		account: `DROP USER IF EXISTS drover_scratch@localhost;
CREATE USER drover_scratch@localhost IDENTIFIED BY '%s';
GRANT ALL ON *.* TO drover_scratch@localhost WITH GRANT OPTION;
`,
		leave: []string{"DROP USER drover_scratch@localhost"},
	}, CheckProgram(ctx, d.version)
}

// noLoginFile keeps a program from reading ~/.mylogin.cnf, which it does in spite of --no-defaults.
const noLoginFile = "MYSQL_TEST_LOGIN_FILE=/nonexistent"

func (mysqlDialect) client(ctx context.Context, l sqlconn.Login) *tool.Cmd {
	cmd := tool.Command(ctx, "mysql", "--no-defaults", "--binary-mode", "--comments", "--max-allowed-packet=1G", "--skip-reconnect",
		"--default-character-set=utf8mb4")
	cmd.Args = append(cmd.Args, clientArguments(l)...)
	cmd.Env = append(cmd.Env, "MYSQL_PWD="+l.Password, noLoginFile)
	return cmd
}

func (mysqlDialect) logReader(ctx context.Context, arguments ...string) *tool.Cmd {
	cmd := tool.Command(ctx, "mysqlbinlog", append([]string{"--no-defaults"}, arguments...)...)
	cmd.Env = append(cmd.Env, noLoginFile)
	return cmd
}

package mariadb_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/database"
)

// onMySQL is set if DROVER_TEST_MYSQL names a MySQL. The tests then use the names drover mysql and mysql { }.
var onMySQL = database.MySQL() != ""

// either returns the value for the flavor under test.
func either[T any](mariaDB, mySQL T) T {
	if onMySQL {
		return mySQL
	}
	return mariaDB
}

// alias is the command, and the block of drover.conf.
var alias = either("mariadb", "mysql")

func onlyMariaDB(t *testing.T, why string) {
	if onMySQL {
		t.Skip(why)
	}
}

var mysqlCnf = "[mysqld]\nuser=root\ndatadir=DIR/data\ntmpdir=DIR/\nsocket=DIR/socket\npid-file=DIR/pid\nlog-error=DIR/log.err\n" +
	"bind-address=127.0.0.1\nskip-name-resolve\nperformance-schema=OFF\n" + strings.ReplaceAll(strings.Join(database.SmallMySQL, "\n"), "--", "") + "\n!includedir DIR/conf.d\n"

// MySQL refuses to start while the process in its lock file exists, even as a zombie. systemd would have reaped that.
var mysqlRestartScript = strings.Replace(restartScript, "setsid mariadbd", "rm -f DIR/socket.lock\nsetsid mysqld", 1)

var (
	mysqlWords = strings.NewReplacer(
		"START SLAVE", "START REPLICA", "STOP SLAVE", "STOP REPLICA", "CHANGE MASTER", "CHANGE REPLICATION SOURCE",
		"semi_sync_master", "semi_sync_source", "semi_sync_slave", "semi_sync_replica", "slave_skip_errors", "replica_skip_errors",
		"master_use_gtid=no", "source_auto_position=0", "master_password", "source_ssl=1, source_password", "master_info", "master_info", "master_", "source_",
		"MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET", "@@gtid_binlog_pos", "@@gtid_executed", "@@gtid_slave_pos", "@@gtid_executed",
		"mysql.global_priv", "mysql.user", "@@extra_port", "IF(@@admin_address<>'', @@admin_port, 0)",
	)
	grantWithPassword = regexp.MustCompile(`(GRANT [^;]* TO (\w+)) (IDENTIFIED BY '[^']*')`)
)

// spell translates the tests' statements, which are written for MariaDB.
func spell(statements string) string {
	if !onMySQL {
		return statements
	}
	return grantWithPassword.ReplaceAllString(mysqlWords.Replace(statements), "CREATE USER IF NOT EXISTS $2 $3; $1")
}

// force runs statements as root on a server that may be read-only. On MySQL, root first has to turn
// super_read_only off.
func (n *node) force(statements string) {
	n.t.Helper()
	n.sql(either(statements, "DO GET_LOCK('drover', 60); SET @was=@@super_read_only, GLOBAL super_read_only=0; "+statements+"; SET GLOBAL super_read_only=@was"))
}

// insertOrders inserts orders with one commit each.
func (n *node) insertOrders(first, last int) {
	n.t.Helper()
	var statements []string
	for id := first; id <= last; id++ {
		statements = append(statements, fmt.Sprintf("INSERT INTO shop.orders VALUES (%d)", id))
	}
	n.sql(strings.Join(statements, ";"))
}

// resetBinlog returns the statement that empties the node's binary log and history.
func (n *node) resetBinlog() string {
	if strings.HasPrefix(n.sql("SELECT @@version"), "8.4.") {
		return "RESET BINARY LOGS AND GTIDS"
	}
	return "RESET MASTER"
}

package session

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/flavor"
)

// mysqlWords are pairs of MariaDB's spelling and MySQL's.
var mysqlWords = []string{
	"START SLAVE", "START REPLICA", "STOP SLAVE", "STOP REPLICA", "RESET SLAVE", "RESET REPLICA",
	"SHOW SLAVE STATUS", "SHOW REPLICA STATUS", "SHOW SLAVE HOSTS", "SHOW REPLICAS", "Server_id", "Server_Id",
	"semi_sync_master", "semi_sync_source", "semi_sync_slave", "semi_sync_replica", "slave_skip_errors", "replica_skip_errors",
	"GLOBAL read_only=1", "GLOBAL super_read_only=1", "@@read_only IN ('0', 'OFF')", "@@read_only=0",
	"mysql.global_priv", "mysql.user", "information_schema.global_status", "performance_schema.global_status",
	"max_statement_time", "max_execution_time", "time_ms", "time*1000", "MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET",
}

var (
	mysql80 = strings.NewReplacer(mysqlWords...)
	mysql84 = strings.NewReplacer(slices.Concat(mysqlWords, []string{
		"RESET MASTER", "RESET BINARY LOGS AND GTIDS",
		"SHOW MASTER STATUS", "SHOW BINARY LOG STATUS",
		"DISABLE ON SLAVE", "DISABLE ON REPLICA",
	})...)
)

// ParseVersion reads a server's @@version. It returns an UnsupportedError unless Drover can manage the server.
func ParseVersion(text string) (flavor.Version, error) {
	v, err := flavor.Parse(text)
	if err == nil {
		err = v.CheckMySQL()
	}
	if err != nil {
		return v, UnsupportedError{err}
	}

	if v.Flavor == flavor.MariaDB && !v.AtLeast(10, 11, 0) {
		return v, UnsupportedError{fmt.Errorf("this is version %s: drover mariadb needs MariaDB 10.11 or later", text)}
	}
	return v, nil
}

// Spell translates a statement or a variable's name from MariaDB's words to the words of the version v. The text must
// hold no name or value of the user's.
func Spell(v flavor.Version, text string) string {
	switch {
	case v.Flavor != flavor.MySQL:
		return text
	case v.AtLeast(8, 4, 0):
		return mysql84.Replace(text)
	default:
		return mysql80.Replace(text)
	}
}

// Spell is the function Spell for the session's server.
func (s *Session) Spell(text string) string { return Spell(s.Version, text) }

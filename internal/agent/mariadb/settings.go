package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A setting is a line of the server's option file. Its value is spelled as SHOW VARIABLES prints it.
type setting struct{ name, value, why string }

// atStart holds the startup values of the settings that Drover changes at run time, according to the server's role.
var atStart = []setting{
	{"read_only", "ON", "Every server starts read-only. Drover opens the primary when that is safe."},
	{"rpl_semi_sync_master_enabled", "OFF", "Drover turns this on for the primary only."},
	{"rpl_semi_sync_slave_enabled", "OFF", "Drover turns this on once a replica has caught up. Failover relies on that."},
}

// purgeSetting lets a server without replicas purge its binary logs. MariaDB has it from 11.4 on,
// and needs no restart for it. With the prefix loose, older servers ignore it until their upgrade.
var purgeSetting = setting{"loose_slave_connections_needed_for_purge", "0", "Let binary logs expire on replicas too, although no server replicates from them."}

func (s *server) letLogsExpire(ctx context.Context) error {
	err := s.Do(ctx, "let its binary logs expire", "SET GLOBAL slave_connections_needed_for_purge=0")
	if sqlconn.IsError(err, sqlconn.CodeUnknownVariable) {
		return nil
	}
	return err
}

// settingsInForce returns the local server's global variables. If skip_slave_start is not among them, it derives
// that value from the server's startup options.
func (s *server) settingsInForce(ctx context.Context) (sqlconn.Row, error) {
	now, err := s.Variables(ctx, "SHOW GLOBAL VARIABLES")
	if err != nil {
		return nil, err
	}

	if _, known := now["skip_slave_start"]; !known && now["skip_replica_start"] == "" {
		// A server in a container hides its options. Init writes this setting anyway, and the next start applies it.
		options, _ := startOptions(ctx, now["pid_file"], "--mysqld")
		now["skip_slave_start"] = skipsSlaveStart(options)
	}

	return now, nil
}

func (mariaDB) startup() (string, []setting) {
	return "mariadbd", append([]setting{purgeSetting}, atStart...)
}

func (mariaDB) overridden(context.Context, *server) ([]string, error) { return nil, nil }

func (mariaDB) safety() []setting {
	return []setting{
		{"binlog_format", "ROW", "Replicate rows, so that every server gets the same result."},
		{"log_slave_updates", "ON", "Replicas keep a binary log too, so that any of them can take over."},
		{"gtid_strict_mode", "ON", "Stop replication when histories differ, instead of mixing them."},
		{"sync_binlog", "1", "Flush the binary log to disk at each commit."},
		{"innodb_flush_log_at_trx_commit", "1", "Flush InnoDB's log to disk at each commit."},
		{"rpl_semi_sync_master_wait_point", "AFTER_SYNC", "Nobody sees a commit before a replica has it."},
		{"rpl_semi_sync_master_timeout", "1000000000000", "Wait for a replica for ever (31 years). A primary that gives up loses commits."},
		{"rpl_semi_sync_master_wait_no_slave", "ON", "Wait even when no replica is connected."},
		{"slave_skip_errors", "OFF", "A replica that skips a transaction has acknowledged a commit that it lacks."},
	}
}

// settings returns the settings that the local server needs, given its current variables (now). It keeps the server
// ID and log names of a server that replicates already.
func (c *Cluster) settings(now sqlconn.Row, skipNames bool) []setting {
	id := now["server_id"]
	if id == "1" && !c.self.Source.Exists() && len(c.self.History) == 0 {
		id = fmt.Sprint(c.freeID())
	}

	list := append([]setting{{"server_id", id, "Differs on every server."}}, c.self.dialect.settings(c, now)...)
	if skipNames {
		list = append(list, setting{"skip_name_resolve", "ON", "Logins do not wait for DNS. Accounts name addresses, not host names."})
	}

	return list
}

func (m mariaDB) settings(c *Cluster, now sqlconn.Row) []setting {
	// With another name, replication would not start again if init has to restore the old settings.
	relayLog := strings.TrimSuffix(c.self.Source.RelayFile, filepath.Ext(c.self.Source.RelayFile))
	return append([]setting{
		{"bind_address", "*", "Listen on this server's address and on the VIPs."},
		{"extra_port", strconv.Itoa(c.config.AdminPort), "Replicas and Drover connect here, even when clients use up max_connections."},
		{"extra_max_connections", "64", "Room for all of them."},
		{"log_bin", cmp.Or(current(now, "log_bin"), "mariadb-bin"), "The binary log, under a name that does not change with the host's."},
		{"relay_log", cmp.Or(current(now, "relay_log"), relayLog, "mariadb-relay"), "The same for the relay log."},
		{"relay_log_recovery", "ON", "After a crash, fetch the relay log again."},
		{"skip_slave_start", "OFF", "A replica that restarts goes on replicating without a command."},
		{"slave_parallel_threads", fmt.Sprint(max(8, now.Uint("slave_parallel_threads"))), "Apply transactions in parallel. Lag makes a failover slow."},
		{"slave_net_timeout", "5", "Reconnect to a primary that is silent for this many seconds."},
		{"rpl_semi_sync_slave_kill_conn_timeout", "1", "Do not wait long for a dead primary when replication stops."},
		{"tcp_keepalive_time", "30", "End the sessions of clients that a director has reset."},
		{"max_connect_errors", "4294967295", "Never block a director or a web server because of broken connections."},
	}, m.safety()...)
}

// freeID returns a server_id that no server uses, derived from the last two bytes of the local address.
func (c *Cluster) freeID() uint32 {
	a := c.self.Address.As16()
	id := max(2, uint32(a[14])<<8|uint32(a[15]))
	for slices.ContainsFunc(c.servers, func(s *server) bool { return s.ID == id }) {
		id += 1 << 16
	}
	return id
}

// current returns the value of the named setting from a server's variables (now), spelled as in an option file.
func current(now sqlconn.Row, name string) string {
	switch name {
	case "log_bin", "relay_log":
		return strings.TrimPrefix(now[name+"_basename"], now["datadir"])
	case "bind_address":
		return cmp.Or(now[name], "*")
	}

	return now[name]
}

// A Change is a setting of the server that is not what it has to be.
type Change struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
}

func changes(now sqlconn.Row, wanted []setting) (list []Change) {
	for _, s := range wanted {
		if is := current(now, s.name); is != s.value {
			list = append(list, Change{s.name, is, s.value})
		}
	}
	return list
}

const optionFileHead = "# Written by drover mariadb init, which overwrites it. Put your own settings\n# into another file.\n"

func optionFile(d dialect, list []setting) string {
	group, startup := d.startup()
	var b strings.Builder
	b.WriteString(optionFileHead + "[" + group + "]\n")

	for _, s := range slices.Concat(list, startup) {
		if strings.ContainsAny(s.value, " #\\\"'") {
			s.value = strconv.Quote(s.value)
		}
		fmt.Fprintf(&b, "\n# %s\n%s = %s\n", s.why, s.name, s.value)
	}

	return b.String()
}

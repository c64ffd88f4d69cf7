package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func (m mySQL) settings(c *Cluster, now sqlconn.Row) []setting {
	return append([]setting{
		{"bind_address", "*", "Listen on this server's address and on the VIPs."},
		{"admin_address", c.self.Address.String(), "Replicas and Drover connect here, even when clients use up max_connections."},
		{"admin_port", strconv.Itoa(c.config.AdminPort), "The port at that address."},
		{"log_bin", cmp.Or(current(now, "log_bin"), "binlog"), "The binary log, under a name that does not change with the host's."},
		{"relay_log", cmp.Or(current(now, "relay_log"), "relay"), "The same for the relay log."},
		{"relay_log_recovery", "ON", "After a crash, fetch the relay log again."},
		{"skip_replica_start", "OFF", "A replica that restarts goes on replicating without a command."},
		{"replica_parallel_workers", fmt.Sprint(max(8, now.Uint("replica_parallel_workers"))), "Apply transactions in parallel. Lag makes a failover slow."},
		{"replica_parallel_type", "LOGICAL_CLOCK", "Do that within one database too."},
		{"replica_net_timeout", "5", "Reconnect to a primary that is silent for this many seconds."},
		{"rpl_semi_sync_source_wait_for_replica_count", "1", "One replica's acknowledgement completes a commit."},
		{"max_connect_errors", "4294967295", "Never block a director or a web server because of broken connections."},
	}, m.safety()...)
}

func (mySQL) safety() []setting {
	return []setting{
		{"binlog_format", "ROW", "Replicate rows, so that every server gets the same result."},
		{"log_replica_updates", "ON", "Replicas keep a binary log too, so that any of them can take over."},
		{"gtid_mode", "ON", "Name every transaction, so that servers can be compared."},
		{"enforce_gtid_consistency", "ON", "Refuse statements that can't be one transaction."},
		{"replica_preserve_commit_order", "ON", "A replica that has a commit has all earlier ones."},
		{"sync_binlog", "1", "Flush the binary log to disk at each commit."},
		{"innodb_flush_log_at_trx_commit", "1", "Flush InnoDB's log to disk at each commit."},
		{"rpl_semi_sync_source_wait_point", "AFTER_SYNC", "Nobody sees a commit before a replica has it."},
		{"rpl_semi_sync_source_timeout", "1000000000000", "Wait for a replica for ever (31 years). A primary that gives up loses commits."},
		{"rpl_semi_sync_source_wait_no_replica", "ON", "Wait even when no replica is connected."},
		{"replica_skip_errors", "OFF", "A replica that skips a transaction has acknowledged a commit that it lacks."},
		{"replica_exec_mode", "STRICT", "The same goes for a replica that skips a row."},
		{"binlog_error_action", "ABORT_SERVER", "A server that goes on without its binary log commits what no replica gets."},
	}
}

func (mySQL) startup() (string, []setting) {
	return "mysqld", []setting{
		{"plugin_load_add", "semisync_source.so;semisync_replica.so;mysql_clone.so", "Semi-sync, and the plugin with which Drover takes backups."},
		{"loose_mysql_native_password", "ON", "Drover's accounts prove their passwords without ever sending them."},
		{"super_read_only", "ON", "Every server starts read-only, also for root. Drover opens the primary when that is safe."},
		{"rpl_semi_sync_source_enabled", "OFF", "Drover turns this on for the primary only."},
		{"rpl_semi_sync_replica_enabled", "OFF", "Drover turns this on once a replica has caught up. Failover relies on that."},
	}
}

func (mySQL) hazards() []hazard {
	return []hazard{
		{"These tables are not safe in a crash, and with GTIDs no transaction may change both them and others; convert them to InnoDB", unsafeTables},
		memoryHazard,
	}
}

func (m mySQL) checkServer(ctx context.Context, s *server, now sqlconn.Row) error {
	for _, plugin := range []string{"rpl_semi_sync_master", "rpl_semi_sync_slave"} {
		if _, loaded := now[plugin+"_enabled"]; loaded {
			return fmt.Errorf("the old plugin %s is loaded: uninstall it and remove its settings; init loads %s",
				plugin, s.Spell(plugin))
		}
	}

	if now["group_replication_group_name"] != "" {
		return fmt.Errorf("%s is in a replication group: expected a server with ordinary replication, or none", s.Name)
	}

	persisted, err := m.overridden(ctx, s)
	if err != nil {
		return fmt.Errorf("%s: read its settings: %w", s.Name, err)
	}
	if len(persisted) > 0 {
		return fmt.Errorf("SET PERSIST overrides Drover's setting: run RESET PERSIST %s", persisted[0])
	}

	return s.checkChannels(ctx, now)
}

func (mySQL) overridden(ctx context.Context, s *server) ([]string, error) {
	return s.Column(ctx, "name", `SELECT variable_name name FROM performance_schema.persisted_variables
		WHERE variable_name IN ('read_only', 'super_read_only', 'rpl_semi_sync_source_enabled', 'rpl_semi_sync_replica_enabled', 'event_scheduler')`)
}

// checkChannels returns an error if the MySQL server s has a named channel or a replication filter.
// Only a replica shows its filters, so the options count too.
func (s *server) checkChannels(ctx context.Context, now sqlconn.Row) error {
	var channels []sqlconn.Row
	if err := s.Each(ctx, func(r sqlconn.Row) { channels = append(channels, r) }, "SHOW REPLICA STATUS"); err != nil {
		return fmt.Errorf("%s: list its channels: %w", s.Name, err)
	}

	if i := slices.IndexFunc(channels, func(r sqlconn.Row) bool { return r["Channel_Name"] != "" }); i >= 0 {
		return fmt.Errorf("this server has the replication channel %q: expected only the default channel",
			channels[i]["Channel_Name"])
	}

	options, _ := startOptions(ctx, now["pid_file"], "mysqld", "server") // a server in a container hides them
	for _, filter := range filters {
		name := strings.ToLower(filter)
		value, _ := lastOption(options, strings.ReplaceAll(name, "_", "-"))
		if value != "" || len(channels) > 0 && channels[0][filter] != "" {
			return fmt.Errorf("%s is set: remove it, a replica needs all data to take over", name)
		}
	}

	return nil
}

// createAccounts uses mysql_native_password. With caching_sha2_password, the first login after each
// restart would send the password to a server that the client can't verify.
func (m mySQL) createAccounts(ctx context.Context, c *Cluster) error {
	s := c.self
	return m.override(ctx, s, func() error {
		for _, a := range c.config.accounts("REPLICATION CLIENT") {
			step := "create the account " + a.user
			const login = " ?@? IDENTIFIED WITH mysql_native_password AS ? PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY"
			for _, verb := range []string{"CREATE USER IF NOT EXISTS", "ALTER USER"} {
				if err := s.Do(ctx, step, verb+login, a.user, a.host, c.secret.hash(a.user)); err != nil {
					return err
				}
			}

			if a.user != heartbeatAccount {
				a.grants = slices.Concat(a.grants, []string{"SERVICE_CONNECTION_ADMIN ON *.*"}) // for the admin port
			}

			for _, grant := range a.grants {
				if err := s.Do(ctx, step, "GRANT "+grant+" TO ?@?", a.user, a.host); err != nil {
					return err
				}
			}
		}

		return nil
	})
}

// awaitsGTIDs reports whether s is a MySQL replica without GTIDs. It has stopped receiving since
// init turned them on at its source.
func (s *server) awaitsGTIDs() bool { return s.Anonymous && s.Source.Exists() && !s.Usable() }

// acceptGTIDs lets the local replica, which has no GTIDs, go on by file and position until it has
// the record of the primary p. It has then applied all transactions without a GTID, and can restart
// with gtid_mode=ON.
func (c *Cluster) acceptGTIDs(ctx context.Context, p *server) error {
	s := c.self
	c.meter.Begin(s.Name+" is catching up", 0, "")

	if err := s.Do(ctx, "accept GTIDs", "STOP REPLICA IO_THREAD; SET GLOBAL gtid_mode=IF(@@gtid_mode='OFF', 'OFF_PERMISSIVE', @@gtid_mode); START REPLICA"); err != nil {
		return err
	}

	connected := time.Now()
	err := session.Poll(ctx, session.Forever, func() (bool, error) {
		switch err := s.refresh(ctx); {
		case err != nil || s.Record.Epoch == p.Record.Epoch:
			return true, err
		case !s.Source.Applying:
			return false, s.applyError()
		case s.Source.Connected():
			connected = time.Now()
		case s.Source.IOStopped() || time.Since(connected) > connectLimit:
			return false, fmt.Errorf("%s can't replicate from %s: %q", s.Name, s.Source.Host, s.Source.IOError)
		}

		return false, nil
	})
	if err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("%w; --clone saves its data and copies that of %s", err, p.Name)
	}

	return err
}

package mariadb

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// Info describes a running server.
type Info struct {
	Version  string
	Flavor   flavor.Flavor
	ServerID uint32
	Data     string // the data directory
	Timeline string // changes when the data directory is replaced
	Layout   Layout
	Logs     string // the folder of the binary logs; "" if they don't hold every change
	LogIndex string // the file that lists them
	System   string // the first file of the system tablespace
	Filters  Filters
	Replicas int // how many are connected

	Replica   bool
	Following bool          // both threads of the replica run
	Lag       time.Duration // while Following
	PrimaryID uint32
	Differs   bool // drover mariadb verify has found other data here than on the primary
	// Closed is true for a server of drover mariadb that is read-only and no replica, such as a
	// replaced primary that has yet to rejoin. Another server may have later commits.
	Closed bool
	// Epoch grows with each promotion by drover mariadb, and is at least its Unix time in
	// milliseconds. Other servers have 0.
	Epoch int64
}

// Layout holds the settings without which a server can't open a data directory.
type Layout struct {
	PageSize  int64  `json:"innodb_page_size"`
	DataFiles string `json:"innodb_data_file_path"`
	Undo      int64  `json:"innodb_undo_tablespaces"`
	LowerCase int64  `json:"lower_case_table_names"`
}

// sources lists the servers that this one follows, with MariaDB's names for the columns.
func (c *Conn) sources(ctx context.Context) ([]sqlconn.Row, error) {
	all, err := c.rows(ctx, c.sql.sources)
	for _, r := range all {
		for mysql, name := range map[string]string{
			"replica_io_running": "slave_io_running", "replica_sql_running": "slave_sql_running",
			"seconds_behind_source": "seconds_behind_master", "source_server_id": "master_server_id",
		} {
			r[name] += r[mysql]
		}
	}

	return all, err
}

// Info queries the server's settings and replication state.
func (c *Conn) Info(ctx context.Context) (Info, error) {
	v, err := c.row(ctx, `SELECT @@version version, @@server_id id, @@datadir data, @@innodb_data_home_dir home, @@innodb_page_size page,
		@@innodb_data_file_path files, @@innodb_undo_tablespaces spaces, @@lower_case_table_names lower, @@log_bin_basename base, @@log_bin_index list,
		@@log_bin AND NOT `+c.sql.encryptedLogs+` logs, @@log_slave_updates updates, @@read_only NOT IN ('0', 'OFF') closed,
		EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema='drover' AND table_name='state') managed, `+c.sql.connected+" replicas")
	if err != nil {
		return Info{}, err
	}

	sources, err := c.sources(ctx)
	if err != nil {
		return Info{}, err
	}

	source := append(sources, nil)[0]
	i := Info{
		Version:   v["version"],
		Flavor:    c.version.Flavor,
		ServerID:  uint32(v.Int("id")),
		Data:      filepath.Clean(v["data"]),
		Replicas:  int(v.Int("replicas")),
		Layout:    Layout{v.Int("page"), v["files"], v.Int("spaces"), v.Int("lower")},
		Replica:   source != nil,
		Following: source["slave_io_running"] == "Yes" && source["slave_sql_running"] == "Yes",
		Lag:       time.Duration(source.Int("seconds_behind_master")) * time.Second,
		PrimaryID: uint32(source.Int("master_server_id")),
	}

	if v["managed"] == "1" {
		state, _ := c.row(ctx, "SELECT epoch FROM drover.state") // a clone may be replacing the table
		i.Closed = !i.Replica && v["closed"] == "1"
		i.Epoch = state.Int("epoch")
		listed, _ := c.row(ctx, `SELECT 1 FROM drover.notes WHERE name='verified'
			AND JSON_CONTAINS(JSON_EXTRACT(CONVERT(value USING utf8mb4), '$.differing.*.id'), CONCAT(@@server_id))`) // the table may not exist
		i.Differs = i.Replica && listed != nil
	}

	if v["logs"] == "1" && (!i.Replica || v["updates"] == "1") {
		i.Logs = filepath.Dir(from(i.Data, v["base"]))
		i.LogIndex = from(i.Data, v["list"])
	}

	if i.Filters, err = c.filters(ctx); err != nil {
		return Info{}, err
	}

	first, _, _ := strings.Cut(v["files"], ":")
	i.System = from(from(i.Data, v["home"]), first)
	i.Timeline, err = Timeline(i.System, i.ServerID)

	return i, err
}

func from(folder, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(folder, path)
}

// Timeline returns an ID for a data directory, made from the inode and birth time of its system tablespace. Any restore
// or clone creates a new file and so a new ID, whether Drover did it or not.
func Timeline(tablespace string, server uint32) (string, error) {
	var stat unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, tablespace, 0, unix.STATX_INO|unix.STATX_BTIME, &stat); err != nil {
		return "", fmt.Errorf("%s: %w: a backup must be able to read the server's files", tablespace, err)
	}
	sum := sha256.Sum256(fmt.Append(nil, stat.Ino, stat.Btime.Sec, stat.Btime.Nsec))
	return fmt.Sprintf("%d-%x", server, sum[:4]), nil
}

// A Log is a binary log of a running server, as SHOW BINARY LOGS lists it. Its first Size bytes hold only whole
// transactions.
type Log struct {
	Name string
	Size int64
}

// Logs lists the binary logs, oldest first. The last one is open.
func (c *Conn) Logs(ctx context.Context) (all []Log, err error) {
	rows, err := c.rows(ctx, "SHOW BINARY LOGS")
	for _, r := range rows {
		all = append(all, Log{r["log_name"], r.Int("file_size")})
	}
	return all, err
}

// Package database starts a real, small MariaDB or MySQL with binary logs in a folder of its own, for labs and tests.
package database

import (
	"context"
	"database/sql"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// Options describe a server. Only Folder is required.
type Options struct {
	Folder    string         // gets data/, the socket and the log; keep it short, a socket's path has at most 107 bytes
	ID        int            // server_id; 0 means 1
	Namespace string         // the network namespace to run in, as ip netns names it
	Listen    netip.AddrPort // the zero value means no TCP
	Arguments []string       // more options for the server
}

// A Server is a mariadbd or mysqld that runs as the calling user and ends with the calling process.
// Its user root has no password.
type Server struct {
	Data   string  // the data directory
	Socket string  // the path of its Unix socket
	DB     *sql.DB // root's connections; a query may hold several statements

	options Options
	process *os.Process
	ended   chan struct{}
}

// small holds the mariadbd options that keep a server's files and memory at a few megabytes.
var small = []string{
	"--innodb-buffer-pool-size=16M", "--innodb-log-file-size=16M", "--innodb-log-buffer-size=2M", "--innodb-data-file-path=ibdata1:4M:autoextend",
	"--innodb-autoextend-increment=1", "--innodb-use-native-aio=0", "--aria-pagecache-buffer-size=2M", "--key-buffer-size=1M",
}

// Start starts a server and waits until it answers. It creates the data directory unless the folder has one.
func Start(ctx context.Context, o Options) (*Server, error) {
	s := &Server{Data: filepath.Join(o.Folder, "data"), Socket: filepath.Join(o.Folder, "socket"), options: o}
	if _, err := os.Stat(s.Data); err != nil {
		if err := Install(ctx, s.Data); err != nil {
			return nil, err
		}
	}

	c := mysql.NewConfig()
	c.User = "root"
	c.Net = "unix"
	c.Addr = s.Socket
	c.MultiStatements = true
	c.Logger = &mysql.NopLogger{}

	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, err
	}

	s.DB = sql.OpenDB(connector)
	s.DB.SetMaxIdleConns(0) // no query inherits the USE or SET of another

	if err := s.Restart(ctx); err != nil {
		s.Close()
		return nil, err
	}

	return s, nil
}

// Install creates a data directory. Copying one is faster than creating another.
func Install(ctx context.Context, data string) error {
	if err := os.MkdirAll(data, 0o700); err != nil {
		return err
	}

	if MySQL() != "" {
		return installMySQL(ctx, data)
	}

	return InstallMariaDB(ctx, data)
}

// InstallMariaDB fills an empty folder with a data directory for MariaDB, even if a MySQL is chosen.
func InstallMariaDB(ctx context.Context, data string) error {
	arguments := []string{"--no-defaults", "--datadir=" + data, "--tmpdir=" + data, "--skip-test-db", "--skip-name-resolve", "--auth-root-authentication-method=normal"}
	out, err := exec.CommandContext(ctx, "mariadb-install-db", append(arguments, small...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("mariadb-install-db (Debian package mariadb-server): %w: %s", err, out)
	}
	return os.RemoveAll(filepath.Join(data, "sys")) // a hundred views that every backup would copy
}

// SQL runs statements and returns their rows, one a line, with tabs between the columns.
func (s *Server) SQL(ctx context.Context, statements string) (string, error) {
	rows, err := s.DB.QueryContext(ctx, statements)
	if err != nil {
		return "", err
	}
	defer rows.Close()

	var lines []string
	for more := true; more; more = rows.NextResultSet() {
		for rows.Next() {
			line, err := readRow(rows)
			if err != nil {
				return "", err
			}
			lines = append(lines, line)
		}
	}

	return strings.Join(lines, "\n"), rows.Err()
}

func readRow(rows *sql.Rows) (string, error) {
	fields, err := rows.Columns()
	if err != nil {
		return "", err
	}

	values := make([]any, len(fields))
	for i := range values {
		values[i] = new(sql.NullString)
	}

	err = rows.Scan(values...)

	for i := range values {
		fields[i] = "NULL"
		if v := values[i].(*sql.NullString); v.Valid {
			fields[i] = v.String
		}
	}

	return strings.Join(fields, "\t"), err
}

// Follow makes s a replica of a primary that listens on TCP and still has all its binary logs.
func (s *Server) Follow(ctx context.Context, primary *Server) error {
	_, err := primary.SQL(ctx, "CREATE USER IF NOT EXISTS replica IDENTIFIED BY 'replica'; GRANT REPLICATION SLAVE ON *.* TO replica")
	if err != nil {
		return err
	}

	at := primary.options.Listen
	follow := `SET GLOBAL read_only=1; CHANGE MASTER TO master_host='%s', master_port=%d, master_user='replica',
		master_password='replica', master_use_gtid=slave_pos, master_connect_retry=1; START SLAVE`
	if MySQL() != "" {
		follow = `SET GLOBAL super_read_only=1; CHANGE REPLICATION SOURCE TO source_host='%s', source_port=%d, source_user='replica',
			source_password='replica', source_auto_position=1, source_ssl=1, source_connect_retry=1; START REPLICA`
	}

	_, err = s.SQL(ctx, fmt.Sprintf(follow, at.Addr(), at.Port()))
	return err
}

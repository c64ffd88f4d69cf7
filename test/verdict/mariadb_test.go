package verdict

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/process"
)

// A sqlDialog is a client of MariaDB that has logged in.
type sqlDialog struct {
	driver.Conn

	mu *sync.Mutex // a client that vanishes closes in the middle of a query, which the driver does not allow
}

func greetMariaDB(ctx context.Context, socket net.Conn) (dialog, error) {
	config := mysql.NewConfig()
	config.User = login
	config.Passwd = password
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		return struct{ net.Conn }{socket}, nil // hides TCP, or the driver would turn on keep-alives
	}

	conn, err := connect(ctx, config)
	if err != nil {
		return nil, sqlFailure("login", err)
	}

	return sqlDialog{conn, new(sync.Mutex)}, nil
}

func (s sqlDialog) ask(q question) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	err := execute(s.Conn, fmt.Sprintf("SELECT REPEAT('x', %d), LENGTH('%s') AS n, SLEEP(%v)", q.down, filler[:q.up], q.hold.Seconds()))
	if err != nil {
		return sqlFailure("query", err)
	}

	return nil
}

func (s sqlDialog) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Conn.Close()
}

func sqlFailure(stage string, err error) error {
	if refusal, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return fmt.Errorf("%s error %d", stage, refusal.Number)
	}
	return failure(stage, err)
}

// connect makes one connection. Package sql would repeat what fails, and so hide it.
func connect(ctx context.Context, config *mysql.Config) (driver.Conn, error) {
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}

	return connector.Connect(ctx)
}

// execute runs a statement, and reads all of its result.
func execute(conn driver.Conn, statement string) error {
	_, err := conn.(driver.ExecerContext).ExecContext(context.Background(), statement, nil)
	return err
}

// smallDatabase keeps a server's memory and files small. It also looks up no names.
var smallDatabase = []string{
	"--user=root", "--skip-name-resolve", "--innodb-use-native-aio=0", "--innodb-buffer-pool-size=8M", "--innodb-log-file-size=4M",
	"--innodb-log-buffer-size=2M", "--key-buffer-size=64K", "--aria-pagecache-buffer-size=1M",
}

// dataFolder returns the folder that each server copies. A run makes it once, because that takes seconds.
var dataFolder func() (string, error)

func makeDataFolder(parent string) (string, error) {
	folder := filepath.Join(parent, "mariadb")
	arguments := slices.Concat([]string{"--no-defaults", "--datadir=" + folder, "--skip-test-db"}, smallDatabase)
	if out, err := exec.Command("mariadb-install-db", arguments...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("mariadb-install-db: %w: %s", err, out)
	}

	return folder, nil
}

// A database is the application of a MariaDB site's real server.
type database struct {
	rig     *rig
	node    string
	process lab.Process
}

func (b *database) become(a Application) error {
	switch a.Does {
	case Stops:
		return b.kill()
	case Hangs:
		return syscall.Kill(b.process.PID, syscall.SIGSTOP)
	case RefusesHosts:
		// Until the flush, the server greets any host, and only then refuses the login.
		return b.administer(append(b.siteAccounts(login, password), "DROP USER "+login, "FLUSH PRIVILEGES")...)
	case IsFull:
		return b.fill()
	}

	return b.start()
}

func (b *database) start() error {
	r := b.rig
	original, err := dataFolder()
	if err != nil {
		return err
	}

	data := r.file(b.node + ".db")
	if err := os.CopyFS(data, os.DirFS(original)); err != nil {
		return err
	}

	arguments := []string{"--no-defaults", "--datadir=" + data, "--socket=" + b.socket(), "--tmpdir=" + data, "--max-connections=500"}
	server := r.lab.Command(r.ctx, "mariadbd", append(arguments, smallDatabase...)...)
	b.process, err = r.lab.StartDaemon(r.ctx, b.node, b.node+"-mariadb", server)
	if err != nil {
		return err
	}

	// An orderly shutdown would only cost time, and a stopped process has none.
	r.tasks.Go(func() {
		<-r.ctx.Done()
		_ = b.kill() // the lab reports a process that stays
	})

	for began := time.Now(); b.administer() != nil; {
		if !b.process.Alive() || time.Since(began) > startLimit || !r.pause(100*time.Millisecond) {
			log, err := os.ReadFile(r.file(b.node + "-mariadb.log"))
			return errors.Join(fmt.Errorf("MariaDB on %s does not answer: %s", b.node, log), err)
		}
	}

	// The guide asks for the client_check's account.
	return b.administer(append(b.siteAccounts("drover_check", ""), fmt.Sprintf("CREATE USER %s IDENTIFIED BY '%s'", login, password))...)
}

// siteAccounts returns the statements that create a user for the networks of the directors and servers.
func (b *database) siteAccounts(user, secret string) (statements []string) {
	for _, hosts := range []string{"192.0.2.%", "198.51.100.%", "2001:db8:2:%", "2001:db8:3:%"} {
		statements = append(statements, fmt.Sprintf("CREATE USER %s@'%s' IDENTIFIED BY '%s'", user, hosts, secret))
	}
	return statements
}

// fill has another program take all the connections that the server allows, and each one that becomes free.
func (b *database) fill() error {
	if err := b.administer("SET GLOBAL max_connections = 10"); err != nil {
		return err
	}

	r := b.rig
	r.tasks.Go(func() {
		for r.pause(100 * time.Millisecond) {
			if conn, err := b.connectAsRoot(); err == nil {
				r.closeAtEnd(conn)
			}
		}
	})

	return nil
}

func (b *database) administer(statements ...string) error {
	conn, err := b.connectAsRoot()
	if err != nil {
		return err
	}
	defer conn.Close()

	for _, statement := range statements {
		if err := execute(conn, statement); err != nil {
			return fmt.Errorf("%s on %s: %w", statement, b.node, err)
		}
	}

	return nil
}

func (b *database) connectAsRoot() (driver.Conn, error) {
	ctx, cancel := context.WithTimeout(b.rig.ctx, timeout)
	defer cancel()

	config := mysql.NewConfig()
	config.Net = "unix"
	config.Addr = b.socket()
	config.User = "root"
	return connect(ctx, config)
}

func (b *database) socket() string { return b.rig.file(b.node + ".sock") }

func (b *database) kill() error { return process.Kill(b.process.PID, b.process.Alive) }

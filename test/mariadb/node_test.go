package mariadb_test

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/database"
)

// A node is a database server's machine.
type node struct {
	*site
	name, host, dir string
	addr            netip.Addr
	root            *sql.DB
	agent           *exec.Cmd
	program         string // the drover of its agent and commands
}

// myCnf is as small as a server gets, and listens as Debian's does.
const myCnf = `[mariadbd]
user=root
datadir=DIR/data
tmpdir=DIR/
socket=DIR/socket
pid-file=DIR/pid
log-error=DIR/log.err
bind-address=127.0.0.1
skip-name-resolve
innodb-buffer-pool-size=16M
innodb-log-file-size=16M
innodb-log-buffer-size=2M
innodb-data-file-path=ibdata1:4M:autoextend
innodb-autoextend-increment=1
innodb-use-native-aio=0
aria-pagecache-buffer-size=2M
key-buffer-size=1M
!includedir DIR/conf.d
`

// restartScript stands in for systemd. A server holds the lock for as long as it runs.
const restartScript = `exec 9>DIR/running
flock -n 9 || { kill $(cat DIR/pid); flock 9; }
setsid mariadbd --defaults-file=DIR/my.cnf >/dev/null 2>&1 &
`

const droverConf = `socket DIR/socket
settings_file DIR/conf.d/90-drover.cnf
secret_file DIR/mariadb.secret
rescue_folder DIR/rescued
restart_command /bin/sh DIR/restart
max_lag 3
}
agent {
metrics_address 127.0.0.1:9101
}
`

var diskSize = either(128<<20, 192<<20)

func (n *node) path(name string) string { return filepath.Join(n.dir, name) }

func (n *node) write(name, text string) {
	n.must(os.WriteFile(n.path(name), []byte(strings.ReplaceAll(text, "DIR/", n.dir+"/")), 0o600))
}

func (n *node) read(name string) string {
	text, err := os.ReadFile(n.path(name))
	n.must(err)
	return string(text)
}

func (n *node) install() {
	n.must(errors.Join(os.MkdirAll(n.path("data"), 0o700), os.Mkdir(n.path("conf.d"), 0o700)))
	if !n.onDisk {
		n.must(unix.Mount("tmpfs", n.path("data"), "tmpfs", 0, fmt.Sprint("size=", diskSize)))
		n.t.Cleanup(func() { n.must(unix.Unmount(n.path("data"), unix.MNT_DETACH)) })
	}

	n.must(os.CopyFS(n.path("data"), os.DirFS(emptyData)))
	block := fmt.Sprintf("%s {\nvip %s\nvip %s\n", alias, n.writer, n.reader)
	for _, other := range n.nodes {
		block += fmt.Sprintf("server %s %s\n", other.name, other.addr)
	}

	if n.release == "" {
		block += "drain_timeout " + cmp.Or(n.drainTimeout, "50ms") + "\n" // the writers of a load never disconnect
	}

	n.write("drover.conf", block+droverConf)
	n.write("my.cnf", either(myCnf, mysqlCnf))
	n.write("restart", either(restartScript, mysqlRestartScript))
	n.root = n.client(n.host, "unix", n.path("socket"), "root", "")
	n.root.SetMaxIdleConns(0)
	n.t.Cleanup(func() {
		n.stopAgent()
		n.kill()
	})
}

func (n *node) copySecret() { n.write("mariadb.secret", n.nodes[0].read("mariadb.secret")) }

// start starts or restarts the server.
func (n *node) start() {
	n.t.Helper()
	n.in(n.host, "timeout", fmt.Sprint(stepTimeout.Seconds()), "sh", n.path("restart"))
	n.await(n.name+" to start", func() bool { return n.root.Ping() == nil })
}

func (n *node) running() bool {
	return exec.Command("flock", "-n", n.path("running"), "true").Run() != nil
}

// pid returns the server's process, or 0.
func (n *node) pid() int {
	text, _ := os.ReadFile(n.path("pid"))
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if pid > 1 && strings.Contains(string(command), n.dir) {
		return pid
	}

	return 0
}

func (n *node) signal(signal unix.Signal) {
	if pid := n.pid(); pid > 0 {
		_ = unix.Kill(pid, signal) // it may have ended since
	}
}

func (n *node) kill() {
	n.await(n.name+" to die", func() bool {
		n.signal(unix.SIGKILL)
		return !n.running()
	})
}

func (n *node) startAgent() {
	log, err := os.Create(n.path("agent.log"))
	n.must(err)
	defer log.Close()

	n.agent = n.command(context.Background(), "agent", "-l", "-f", n.path("drover.conf"), "--state", n.path("state"))
	n.agent.Stdout = log
	n.agent.Stderr = log
	n.must(n.lab.Start(n.host, n.agent))
}

// stopAgent stops the agent as a restart does, without a drain.
func (n *node) stopAgent() { n.endAgent(unix.SIGINT) }

func (n *node) endAgent(how unix.Signal) {
	if n.agent != nil {
		n.must(errors.Join(n.agent.Process.Signal(unix.SIGCONT), n.agent.Process.Signal(how), n.agent.Wait()))
		n.agent = nil
	}
}

func (n *node) sql(statements string) string {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), stepTimeout)
	defer cancel()
	out, err := (&database.Server{DB: n.root}).SQL(ctx, spell(statements))
	n.must(err)
	return out
}

// Each fault returns what undoes it.

func (n *node) crash() func() {
	n.kill()
	return n.start
}

func (n *node) freeze() func() {
	send := func(signal unix.Signal) {
		n.signal(signal)
		n.must(n.agent.Process.Signal(signal))
	}
	send(unix.SIGSTOP)
	return func() { send(unix.SIGCONT) }
}

// unplug drops all packets of the machine.
func (n *node) unplug() func() {
	port, _ := n.lab.Topology.Port(n.host, "front")
	n.in(lab.Segment, "ip", "link", "set", port.BridgePort(), "nomaster")
	return func() { n.in(lab.Segment, "ip", "link", "set", port.BridgePort(), "master", "front") }
}

// isolate cuts the machine off from the other servers. The director and the clients still reach it.
func (n *node) isolate() func() {
	routes := func(verb string) {
		for _, other := range n.except(n) {
			n.in(n.host, "ip", "route", verb, "blackhole", other.addr.String())
		}
	}

	routes("add")
	return func() { routes("del") }
}

// fillDisk restarts the server afterwards, which would otherwise wait a minute before it tries again.
func (n *node) fillDisk() func() {
	before := len(n.read("log.err"))
	if err := os.WriteFile(n.path("data/filler"), make([]byte, diskSize), 0o600); !errors.Is(err, unix.ENOSPC) {
		n.t.Fatalf("filling the disk: %v", err)
	}

	// A table may be full first. The server commits until its binary log or relay log is too.
	n.await(n.name+" to notice the full disk", func() bool { return strings.Contains(n.read("log.err")[before:], "Disk is full writing") })
	return func() {
		n.kill()
		n.must(os.Remove(n.path("data/filler")))
		n.start()
	}
}

// hold runs statements in a session that stays open.
func (n *node) hold(statements string) func() {
	conn, err := n.root.Conn(n.t.Context())
	n.must(err)
	_, err = conn.ExecContext(n.t.Context(), statements)
	n.must(err)
	return func() { conn.Close() }
}

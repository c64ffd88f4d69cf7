package checker

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// A mariaDB is a server that runs until its test ends.
type mariaDB struct {
	addr   netip.AddrPort
	socket string
}

// startMariaDB starts a server with the given options. before is an optional command that wraps it.
func startMariaDB(t *testing.T, before []string, options ...string) *mariaDB {
	t.Helper()
	need.Root(t) // to run the server as the user mysql
	need.Programs(t, "mariadb-install-db", "mariadbd")

	folder := t.TempDir()
	port := freePort(t)

	for _, at := range []string{folder, filepath.Dir(folder)} {
		must.NoError(t, os.Chmod(at, 0o777))
	}

	data := filepath.Join(folder, "data")

	// A server that starts deletes all temporary tables in its tmpdir, so each needs its own.
	install := exec.CommandContext(t.Context(), "mariadb-install-db", "--no-defaults", "--user=mysql", "--datadir="+data, "--tmpdir="+folder, "--skip-test-db", "--auth-root-authentication-method=normal")
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("install the database: %v\n%s", err, out)
	}

	server := &mariaDB{netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), port), filepath.Join(folder, "socket")}
	command := append(before, "mariadbd", "--no-defaults", "--user=mysql", "--datadir="+data, "--socket="+server.socket, "--pid-file="+filepath.Join(folder, "pid"),
		"--tmpdir="+folder, "--bind-address=127.0.0.1", "--port="+strconv.Itoa(int(port)), "--innodb-buffer-pool-size=16M")
	command = append(command, options...)
	daemon(t, command[0], command[1:]...)

	return server
}

// sql runs statements as root and returns their output.
func (s *mariaDB) sql(t *testing.T, text string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "mariadb", "--no-defaults", "--socket="+s.socket, "--skip-column-names", "-e", text).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", text, err, out)
	}
	return string(out)
}

// withHosts returns a wrapper command that replaces /etc/hosts with names and disables DNS.
func withHosts(t *testing.T, names string) []string {
	t.Helper()

	folder := t.TempDir()
	hosts := filepath.Join(folder, "hosts")
	order := filepath.Join(folder, "nsswitch.conf")
	for path, text := range map[string]string{hosts: names, order: "hosts: files\npasswd: files\ngroup: files\n"} {
		must.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}

	must.NoError(t, os.Chmod(folder, 0o755))
	return []string{"unshare", "--mount", "sh", "-ec", `mount --bind "$1" /etc/hosts; mount --bind "$2" /etc/nsswitch.conf; shift 2; exec "$@"`, "sh", hosts, order}
}

// TestGreetingsDoNotBlock checks that probes without a login don't count as handshake errors, whichever authentication
// plugin the server asks for. The server blocks a host after three such errors.
func TestGreetingsDoNotBlock(t *testing.T) {
	t.Parallel()

	// The server never blocks 127.0.0.1, nor an address without a name.
	server := startMariaDB(t, withHosts(t, "127.0.0.9 director.example.com\n"), "--max-connect-errors=3", "--performance-schema=ON")
	check := Check{
		Kind: KindDialog, Dialog: &Dialog{Protocol: "mysql"}, Timing: Timing{Timeout: 20 * time.Second},
		Endpoint: Endpoint{Addr: server.addr, Bind: netip.MustParseAddrPort("127.0.0.9:0")},
	}

	local := check
	local.Bind = netip.AddrPort{}
	awaitResult(t, local, "ok")
	server.sql(t, "INSTALL SONAME 'auth_ed25519'; CREATE USER lvs@'%' IDENTIFIED BY 's3cret';"+
		"INSTALL SONAME 'auth_pam'; CREATE USER pam@'%' IDENTIFIED VIA pam")

	for i := range 12 { // a stranger is asked as one of the users is
		server.sql(t, fmt.Sprintf("CREATE USER u%d@'%%' IDENTIFIED VIA ed25519 USING PASSWORD('x')", i))
		if got := probeOnce(t, check); got != "ok" {
			t.Fatalf("check %d: %s", i+1, got)
		}
	}

	for _, login := range []Dialog{{User: "lvs", Password: "s3cret", TLS: true}, {User: "pam", Password: "x"}} {
		login.Protocol = "mysql"
		check.Dialog = &login

		for range 4 { // the check gives up before it has logged in
			if got := probeOnce(t, check); got == "ok" || strings.Contains(got, "blocked") {
				t.Fatalf("%s: %s", login.User, got)
			}
		}
	}

	errors := server.sql(t, "SELECT ip, sum_connect_errors, count_handshake_errors, count_host_blocked_errors FROM performance_schema.host_cache")
	if want := "127.0.0.9\t0\t0\t0\n"; errors != want {
		t.Errorf("the server has counted %q, want %q", errors, want)
	}

	for line := range strings.Lines(server.sql(t, "SHOW GLOBAL STATUS LIKE 'Connection_errors%'")) {
		if !strings.HasSuffix(line, "\t0\n") {
			t.Errorf("the server has counted %s", line)
		}
	}

	check.Dialog = &Dialog{Protocol: "mysql", User: "lvs", Password: "s3cret"}
	if got := probeOnce(t, check); got != "ok" {
		t.Errorf("a client from there: %s", got)
	}
}

func TestFullServerPassesAndIsNoted(t *testing.T) {
	t.Parallel()

	const limit = 10 // the least that MariaDB takes
	server := startMariaDB(t, nil, fmt.Sprint("--max-connections=", limit))
	check := Check{
		Kind: KindDialog, Dialog: &Dialog{Protocol: "mysql"}, Timing: Timing{Timeout: 20 * time.Second},
		Endpoint: Endpoint{Addr: server.addr},
	}

	awaitResult(t, check, "ok")
	server.sql(t, "CREATE USER "+mysqlProbeUser) // MariaDB counts the connections only after it has accepted a login

	if r := Once(t.Context(), check, nil); r.Full {
		t.Errorf("an idle server: %+v", r)
	}

	client := check
	client.Dialog = &Dialog{Protocol: "mysql", User: "root"}
	db := must.Get(openMySQL(&client))
	defer db.Close()

	for range limit {
		must.Eventually(t, "a client has logged in", func() bool {
			conn, err := db.Conn(t.Context())
			if err == nil {
				t.Cleanup(func() { conn.Close() })
			}
			return err == nil
		})
	}

	// The server may still count the last probe's connection, and then refuses to greet.
	must.Eventually(t, "the check passes, and notes that the server is full", func() bool {
		r := Once(t.Context(), check, nil)
		state, _, _ := step(State{}, r, &check.Timing)
		return state.Up && state.LastFull.Equal(r.At)
	})
}

// TestVisitsDoNotBlock checks that client_check causes no handshake error, even if it gets no greeting.
func TestVisitsDoNotBlock(t *testing.T) {
	t.Parallel()

	server := startMariaDB(t, withHosts(t, "127.0.0.9 web.example.com\n"), "--max-connect-errors=3", "--performance-schema=ON")
	awaitResult(t, Check{
		Kind: KindDialog, Dialog: &Dialog{Protocol: "mysql"}, Timing: Timing{Timeout: 20 * time.Second},
		Endpoint: Endpoint{Addr: server.addr},
	}, "ok")

	// visits runs more visits at once than the server would forgive.
	visits := func(when string, timeout time.Duration, wrap func(net.Conn) net.Conn, want Progress) {
		var group sync.WaitGroup
		for range 5 {
			group.Go(func() {
				dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 9)}}
				conn := must.Get(dialer.Dial("tcp", server.addr.String()))
				defer conn.Close()

				got := (&Visit{URL: "mysql://db", Timeout: timeout}).Run(t.Context(), wrap(conn))
				got.Bytes = 0
				if got != want {
					t.Errorf("%s: got %+v, want %+v", when, got, want)
				}
			})
		}

		group.Wait()
	}
	plain := func(c net.Conn) net.Conn { return c }

	visits("without an account for the host", time.Minute, plain, Progress{Stage: WrongStatus, Status: MySQLHostNotAllowed})

	server.sql(t, "CREATE USER shop@'%' IDENTIFIED BY 's3cret'; FLUSH HOSTS")
	visits("a healthy server", time.Minute, plain, Progress{Stage: Passed})
	visits("the greeting is lost", time.Minute, func(c net.Conn) net.Conn { return deafConn{c} }, Progress{Stage: Stalled})

	// With this plugin, a login takes a second step, for which a check that has left is too late.
	server.sql(t, "INSTALL SONAME 'auth_ed25519'; CREATE USER drover_check IDENTIFIED VIA ed25519 USING PASSWORD('x')")
	pidFile := must.Get(os.ReadFile(filepath.Join(filepath.Dir(server.socket), "pid")))
	process := must.Get(os.FindProcess(must.Get(strconv.Atoi(strings.TrimSpace(string(pidFile))))))
	must.NoError(t, process.Signal(unix.SIGSTOP))
	must.Eventually(t, "the server stops", func() bool {
		return strings.Contains(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", process.Pid)))), "(stopped)")
	})
	visits("the server hangs", leastMySQLTimeout, plain, Progress{Stage: Stalled})

	healthCheck := &Check{
		Kind: KindDialog, Dialog: &Dialog{Protocol: "mysql"}, Timing: Timing{Timeout: leastMySQLTimeout},
		Endpoint: Endpoint{Addr: server.addr, Bind: netip.MustParseAddrPort("127.0.0.9:0")},
	}
	if r := runProbe(t.Context(), newProber(healthCheck)); !r.TimedOut {
		t.Errorf("a health check of the server that hangs: %+v", r)
	}

	must.NoError(t, process.Signal(unix.SIGCONT))

	visits("it has recovered", time.Minute, plain, Progress{Stage: Passed})
	errors := server.sql(t, "SELECT ip, sum_connect_errors, count_handshake_errors FROM performance_schema.host_cache")
	if want := "127.0.0.9\t0\t0\n"; errors != want {
		t.Errorf("the server has counted %q, want %q", errors, want)
	}
}

// A deafConn loses what the server sends.
type deafConn struct{ net.Conn }

func (c deafConn) Read(b []byte) (int, error) {
	_, _ = c.Conn.Read(b)
	return 0, os.ErrDeadlineExceeded
}

package checker

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// freePort returns an unused port below the ephemeral range, which the other tests draw on heavily.
func freePort(t *testing.T) uint16 {
	t.Helper()

	for range 100 {
		port := uint16(20000 + rand.IntN(10000))
		l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(port)})
		if err != nil {
			continue
		}

		must.NoError(t, l.Close())
		return port
	}

	t.Fatal("no port is free")
	return 0
}

// daemon runs a server as a user until the test ends.
func daemon(t *testing.T, program string, args ...string) {
	t.Helper()

	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must.NoError(t, err)
	cmd := exec.Command(program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	must.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(unix.SIGTERM)
		timer := time.AfterFunc(10*time.Second, func() { _ = cmd.Process.Kill() })
		defer timer.Stop()

		_ = cmd.Wait()
		if text, err := os.ReadFile(log.Name()); err == nil && t.Failed() {
			t.Logf("%s said:\n%s", program, text)
		}

		log.Close()
	})
}

// awaitResult repeats a probe until it has the wanted result.
func awaitResult(t *testing.T, c Check, want string) {
	t.Helper()

	var got string
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		got = probeOnce(t, c)
		if got == want {
			return
		}
	}

	t.Fatalf("%s, want %s", got, want)
}

// TestMariaDB probes a real server.
func TestMariaDB(t *testing.T) {
	t.Parallel()

	server := startMariaDB(t, nil, "--skip-name-resolve")
	check := func(d Dialog) Check {
		d.Protocol = "mysql"
		return Check{Kind: KindDialog, Dialog: &d, Endpoint: Endpoint{Addr: server.addr}}
	}

	awaitResult(t, check(Dialog{}), "ok")
	server.sql(t, "CREATE USER lvs@'127.0.0.1' IDENTIFIED BY 's3cret'")
	awaitResult(t, check(Dialog{User: "lvs", Password: "s3cret"}), "ok")
	awaitResult(t, check(Dialog{User: "lvs", Password: "s3cret", Request: "SELECT 40+2", Receive: "^42$"}), "ok")
	awaitResult(t, check(Dialog{User: "lvs", Password: "s3cret", Request: "SELECT 1", Receive: "^2$"}), `the answer "1" does not match "^2$"`)

	for _, c := range []struct{ name, request, receive, want string }{
		{"two columns", "SHOW STATUS LIKE 'Uptime'", "", "ok"},
		{"the second column", "SHOW VARIABLES LIKE 'read_only'", `^read_only\tOFF$`, "ok"},
		{"the first value", "SELECT 1, NULL UNION SELECT 2, 3", "^1$", "ok"},
		{"a later row", "SELECT 1, NULL UNION SELECT 2, 3", `(?m)^2\t3$`, "ok"},
		{"a later value", "SELECT 0 UNION SELECT 1", "^1$", `the answer "0\n1" does not match "^1$"`},
		{"no row", "SHOW STATUS LIKE 'none'", "", "the answer has no rows"},
	} {
		if got := probeOnce(t, check(Dialog{User: "lvs", Password: "s3cret", Request: c.request, Receive: c.receive})); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}

	if got := probeOnce(t, check(Dialog{User: "lvs", Password: "wrong"})); !strings.Contains(got, "Access denied") {
		t.Errorf("a wrong password: %s", got)
	}
}

// TestPostgreSQL probes a mock that sends the documented messages: trust authentication, a result and an error.
func TestPostgreSQL(t *testing.T) {
	t.Parallel()

	message := func(kind byte, body string) string {
		n := len(body) + 4
		return string([]byte{kind, byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}) + body
	}

	const ready = "Z\x00\x00\x00\x05I"
	serve := func(answer string) net.Listener {
		return serveTCP(t, func(c net.Conn) {
			buffer := make([]byte, 4096)
			if _, err := c.Read(buffer); err != nil { // the startup message
				return
			}

			if answer == "" {
				_, _ = c.Write([]byte(message('E', "SFATAL\x00C28000\x00Mno entry for this host\x00\x00")))
				return
			}

			_, _ = c.Write([]byte(message('R', "\x00\x00\x00\x00") + ready))

			for {
				if _, err := c.Read(buffer); err != nil || buffer[0] == 'X' {
					return
				}

				row := "\x00\x01\x00\x00\x00" + string(byte(len(answer))) + answer
				column := "\x00\x01a\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x19\xff\xff\xff\xff\xff\xff\x00\x00"

				rows := message('D', row)
				switch answer {
				case "many":
					rows = strings.Repeat(message('D', "\x00\x01\x00\x01\x00\x00"+strings.Repeat("x", 1<<16)), 20) + rows
				case "huge":
					rows = "D\x02\x00\x00\x00"
				case "late":
					rows += message('E', "SERROR\x00C22012\x00Mdivision by zero\x00\x00")
				}

				_, _ = c.Write([]byte(message('T', column) + rows + message('C', "SELECT 1\x00") + ready))
			}
		})
	}

	for _, c := range []struct {
		name   string
		server net.Listener
		dialog Dialog
		want   string
	}{
		{"a login", serve("1"), Dialog{}, "ok"},
		{"a query", serve("42"), Dialog{Request: "SELECT 42", Receive: "^42$"}, "ok"},
		{"another answer", serve("41"), Dialog{Request: "SELECT 42", Receive: "^42$"}, `the answer "41" does not match "^42$"`},
		{"more rows than are kept", serve("many"), Dialog{Request: "SELECT", Receive: "^x+$"}, "ok"},
		{"a row of 32 MiB", serve("huge"), Dialog{Request: "SELECT"}, "a row or message is too large: expected at most 16 MiB"},
		{"an error after a row", serve("late"), Dialog{Request: "SELECT"}, "division by zero"},
		{"a refusal", serve(""), Dialog{}, "no entry for this host"},
	} {
		c.dialog.Protocol = "pgsql"
		got := probeOnce(t, Check{Kind: KindDialog, Endpoint: endpointOf(c.server), Dialog: &c.dialog})
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}

	silentOne := Check{Kind: KindDialog, Endpoint: endpointOf(serveTCP(t, silent)), Dialog: &Dialog{Protocol: "pgsql"}, Timing: Timing{Timeout: 100 * time.Millisecond}}
	if got := probeOnce(t, silentOne); got == "ok" {
		t.Error("a server that says nothing is ok")
	}
	if _, _, err := newProber(&silentOne).probe(context.Background()); errors.Is(err, nil) {
		t.Error("no error")
	}
}

func TestMySQLGreeting(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ name, greeting, want string }{
		{"a server", "\x07\x00\x00\x00\x0a8.0.1\x00", "ok"},
		{"half a greeting", "\x4a\x00\x00\x00\x0a8.0.1\x00", "the server has closed the connection"},
		{"one that is full", "\x17\x00\x00\x00\xff\x10\x04Too many connections", "the server refuses: Too many connections"},
		{"no MySQL", "HTTP/1.1 400 no\r\n", "the answer is not MySQL"},
	} {
		server := serveTCP(t, func(conn net.Conn) { _, _ = conn.Write([]byte(c.greeting)) }) // closes, so the probe waits for no more
		got := probeOnce(t, Check{Kind: KindDialog, Endpoint: endpointOf(server), Dialog: &Dialog{Protocol: "mysql"}})
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

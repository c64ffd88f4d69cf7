package checker

import (
	"bufio"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

func TestDialogs(t *testing.T) {
	t.Parallel()

	ldap := func(code byte) net.Listener {
		return serveTCP(t, func(c net.Conn) {
			request := make([]byte, 14)
			if _, err := io.ReadFull(c, request); err != nil {
				return
			}
			_, _ = c.Write([]byte{0x30, 0x0c, 0x02, 0x01, 1, 0x61, 0x07, 0x0a, 0x01, code, 0x04, 0x00, 0x04, 0x00})
			silent(c)
		})
	}

	for _, c := range []struct {
		name   string
		dialog Dialog
		server net.Listener
		want   string
	}{
		{"redis", Dialog{Protocol: "redis"}, serveLines(t, "", "+PONG\r\n"), "ok"},
		{"redis that wants a password", Dialog{Protocol: "redis"}, serveLines(t, "", "-NOAUTH Authentication required.\r\n"), `PING: the answer is "-NOAUTH Authentication required."`},
		{"redis with a password", Dialog{Protocol: "redis", Password: "s", Request: "GET x", Receive: "^1$"}, serveLines(t, "", "+OK\r\n", "$1\r\n1\r\n"), "ok"},
		{"redis with a user who has no password", Dialog{Protocol: "redis", User: "u", Receive: "PONG"}, serveRedis(t, "*3;$4;AUTH;$1;u;$0;;", "+OK", "PING;", "+PONG"), "ok"},
		{"redis that needs no user", Dialog{Protocol: "redis", User: "u"}, serveRedis(t, "*3;$4;AUTH;$1;u;$0;;", "-WRONGPASS", "PING;", "+PONG"), "ok"},
		{"redis with a database", Dialog{Protocol: "redis", Database: "2", Request: "DBSIZE", Receive: "^7$"}, serveRedis(t, "SELECT 2;", "+OK", "DBSIZE;", ":7"), "ok"},
		{"redis without that database", Dialog{Protocol: "redis", Database: "99"}, serveRedis(t, "SELECT 99;", "-ERR"), `SELECT 99: the answer is "-ERR"`},
		{"redis as redis-cli prints it", Dialog{Protocol: "redis", Receive: "^PONG$"}, serveLines(t, "", "+PONG\r\n"), "ok"},
		{"redis master", Dialog{Protocol: "redis", Request: "INFO", Receive: "^role:master$"}, serveLines(t, "", "$28\r\n# Replication\r\nrole:master\r\n\r\n"), "ok"},
		{"redis replica", Dialog{Protocol: "redis", Request: "INFO", Receive: "role:master"}, serveLines(t, "", "$12\r\nrole:slave\r\n\r\n"), `the answer "role:slave\n" does not match "role:master"`},
		{"ftp, the first line of a banner", Dialog{Protocol: "ftp", Receive: "vsFTPd"}, serveLines(t, "120 soon\r\n220-vsFTPd\r\n220 b\r\n"), "ok"},
		{"ftp, the last line of a banner", Dialog{Protocol: "ftp", Receive: "^220 b$"}, serveLines(t, "220-a\r\n220 b\r\n"), "ok"},
		{"imap without a login", Dialog{Protocol: "imap", User: "u"}, serveLines(t, "* PREAUTH ready\r\n", "a1 BAD logged in\r\n"), "ok"},
		{"imap", Dialog{Protocol: "imap", User: "u", Password: "p"}, serveLines(t, "* OK ready\r\n", "* CAPABILITY x\r\na1 OK done\r\n"), "ok"},
		{"imap, wrong password", Dialog{Protocol: "imap", User: "u", Password: "p"}, serveLines(t, "* OK ready\r\n", "a1 NO no\r\n"), `LOGIN: the answer is "NO no"`},
		{"pop", Dialog{Protocol: "pop", User: "u", Password: "p"}, serveLines(t, "+OK\r\n", "+OK\r\n", "+OK\r\n"), "ok"},
		{"pop, wrong password", Dialog{Protocol: "pop", User: "u", Password: "p"}, serveLines(t, "+OK\r\n", "+OK\r\n", "-ERR no\r\n"), `PASS: the answer is "-ERR no"`},
		{"ftp", Dialog{Protocol: "ftp", User: "u", Password: "p"}, serveLines(t, "220-a\r\n220 b\r\n", "331 pass\r\n", "230 in\r\n"), "ok"},
		{"ftp with a banner", Dialog{Protocol: "ftp", User: "u"}, serveLines(t, "220-a\r\nWelcome\r\n\r\n500 users\r\n 220 b\r\n220 c\r\n", "230-in\r\nnews\r\n230\r\n"), "ok"},
		{"ftp that is full", Dialog{Protocol: "ftp"}, serveLines(t, "421 full\r\n"), `greeting: the answer is "421 full"`},
		{"ldap", Dialog{Protocol: "ldap"}, ldap(0), "ok"},
		{"ldap that refuses", Dialog{Protocol: "ldap"}, ldap(49), "bind: the result is 49"},
		{"no ldap", Dialog{Protocol: "ldap"}, serveLines(t, "220 hello, this is mail\r\n"), "the answer is not LDAP"},
		{"simple", Dialog{Protocol: "simple", Request: "are you there?\n", Receive: "^y.s"}, serveLines(t, "", "yes\n"), "ok"},
		{"simple, and not as wanted", Dialog{Protocol: "simple", Request: "are you there?\n", Receive: "^yes"}, serveTCP(t, func(c net.Conn) {
			_, _ = bufio.NewReader(c).ReadString('\n')
			_, _ = io.WriteString(c, "no\n")
		}), `the answer "no\n" does not match "^yes"`},
		{"a server that closes", Dialog{Protocol: "pop"}, serveTCP(t, func(net.Conn) {}), "the server has closed the connection"},
		{"a line break in a password", Dialog{Protocol: "pop", User: "u\r\nDELE 1"}, serveLines(t, "+OK\r\n"), "a line break in what is to be said"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got := probeOnce(t, Check{Kind: KindDialog, Endpoint: endpointOf(c.server), Dialog: &c.dialog})
			if got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

// serveRedis takes pairs of a request, with a semicolon for each CRLF, and its reply. It hangs up on any other request.
func serveRedis(t *testing.T, pairs ...string) net.Listener {
	t.Helper()

	return serveTCP(t, func(c net.Conn) {
		for pair := range slices.Chunk(pairs, 2) {
			for _, want := range []byte(strings.ReplaceAll(pair[0], ";", "\r\n")) {
				var got [1]byte
				if _, err := c.Read(got[:]); err != nil || got[0] != want {
					return
				}
			}

			_, _ = io.WriteString(c, pair[1]+"\r\n")
		}
	})
}

func trickle(text string) *bufio.Reader {
	return limitReader(iotest.OneByteReader(strings.NewReader(text)))
}

func TestReadRESP(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ name, sent, want string }{
		{"a number", ":1\r\n", ":1"},
		{"null", "$-1\r\n", "$-1"},
		{"an empty string", "$0\r\n\r\n", ""},
		{"a string that looks like a reply", "$6\r\n*9\r\n$9\r\n", "*9\n$9"},
		{"ROLE", "*3\r\n$6\r\nmaster\r\n:0\r\n*1\r\n*1\r\n$1\r\na\r\n+next\r\n", "*3\nmaster\n:0\n*1\n*1\na"},
		{"HELLO 3", "%1\r\n$4\r\nrole\r\n$6\r\nmaster\r\n+next\r\n", "%1\nrole\nmaster"},
		{"half a string", "$20\r\nrole:master\r\n", "unexpected EOF"},
		{"half an array", "*2\r\n:1\r\n", "EOF"},
		{"a wrong length", "$1\r\nab\r\n", "the answer is not Redis"},
		{"IMAP", "* OK ready\r\n", "the answer is not Redis"},
	} {
		got, err := readRESP(trickle(c.sent))
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}

	long, err := readRESP(limitReader(strings.NewReader("$500000000\r\n" + strings.Repeat("x", maxDialog))))
	if err != nil || len(long) > maxMatch {
		t.Errorf("a long string: %d bytes, %v", len(long), err)
	}
}

func TestSimpleAnswerInPieces(t *testing.T) {
	t.Parallel()
	p := dialogProber{check: &Check{Timing: unhurried}}
	got, err := p.simpleDialog(&Dialog{Receive: "Mode: leader"}, trickle("Version: 3\nMode: leader\nmore"), io.Discard)
	if err != nil || got[0] != "Version: 3\nMode: leader" {
		t.Errorf("got %q, %v", got, err)
	}
}

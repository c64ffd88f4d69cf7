package checker

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

var unhurried = Timing{Timeout: time.Minute}

func TestLongUDPReply(t *testing.T) {
	t.Parallel()

	server := serveUDP(t, func([]byte) []byte { return make([]byte, 1200) })
	for data, want := range map[string]string{"": "ok", "\x00": "the answer has 1200 bytes, expected 0 to 255"} {
		udp := &UDP{Require: true, Reply: []byte(data), MaxReply: 255}
		if got := probeOnce(t, Check{Kind: KindUDP, Endpoint: server, UDP: udp, Timing: unhurried}); got != want {
			t.Errorf("require_reply %x: %s, want %s", data, got, want)
		}
	}
}

func TestRSAKeyExchange(t *testing.T) {
	t.Parallel()

	for _, suite := range []uint16{tls.TLS_RSA_WITH_AES_256_GCM_SHA384, tls.TLS_RSA_WITH_AES_128_CBC_SHA} {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		server.TLS = &tls.Config{MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{suite}}
		server.StartTLS()
		t.Cleanup(server.Close)

		if got := probeOnce(t, Check{Kind: KindSSL, Endpoint: endpointOf(server.Listener), HTTP: &HTTP{URLs: []URL{{Path: "/"}}}, Timing: unhurried}); got != "ok" {
			t.Errorf("%s: %s", tls.CipherSuiteName(suite), got)
		}
	}
}

func TestRedisPassword(t *testing.T) {
	t.Parallel()

	for user, want := range map[string]string{
		"":   "*2\r\n$4\r\nAUTH\r\n$6\r\na \"b'c\r\nPING\r\n",
		"me": "*3\r\n$4\r\nAUTH\r\n$2\r\nme\r\n$6\r\na \"b'c\r\nPING\r\n",
	} {
		heard := make(chan []byte, 1)
		server := serveTCP(t, func(c net.Conn) {
			_, _ = io.WriteString(c, "+OK\r\n")
			text := make([]byte, len(want))
			n, _ := io.ReadFull(c, text)
			heard <- text[:n]
			_, _ = io.WriteString(c, "+PONG\r\n")
		})

		result := probeOnce(t, Check{Kind: KindDialog, Endpoint: endpointOf(server), Dialog: &Dialog{Protocol: "redis", User: user, Password: `a "b'c`}, Timing: unhurried})
		if got := string(<-heard); got != want || result != "ok" {
			t.Errorf("sent %q, want %q; result: %s", got, want, result)
		}
	}
}

func TestRefusedProgram(t *testing.T) {
	t.Parallel()
	if got := probeOnce(t, Check{Kind: KindMisc, Misc: &Misc{Command: []string{"/bin/true"}, Refused: "/\xcd\xf8 is unsafe"}}); got != "/网 is unsafe" {
		t.Errorf("got %q", got)
	}
}

func TestKeysInGBK(t *testing.T) {
	t.Parallel()

	key := func(argument string) Key {
		return (&Check{Misc: &Misc{Command: []string{"/bin/check", argument}}}).Key()
	}
	if key("\xd6\xf7") == key("\xb1\xb8") {
		t.Error("two checks with different arguments have one key")
	}
}

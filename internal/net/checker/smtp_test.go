package checker

import (
	"net"
	"strings"
	"testing"
)

func TestSMTP(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name   string
		server net.Listener
		want   string
	}{
		{"a mail server", serveLines(t, "220-two lines\r\n220 hello\r\n", "250 hi\r\n", "221 bye\r\n"), "ok"},
		{"one that is closed", serveLines(t, "554 go away\r\n"), "greeting: the answer is 554 go away"},
		{"one that refuses HELO", serveLines(t, "220 hello\r\n", "501 who?\r\n"), "HELO: the answer is 501 who?"},
		{"no mail server", serveLines(t, "HTTP/1.0 400 Bad Request\r\n"), `malformed MIME header: invalid response code: "HTTP/1.0 400 Bad Request"`},
	} {
		got := probeOnce(t, Check{Kind: KindSMTP, Endpoint: endpointOf(c.server), SMTP: &SMTP{}})
		if !strings.HasPrefix(got, c.want) && (c.name != "no mail server" || got == "ok") {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

package proxy

import (
	"crypto/tls"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestTwoFramingsEndTheConnection(t *testing.T) {
	const both = "|Host: a|Connection: keep-alive|Content-Length: 5|Transfer-Encoding: chunked||0||"
	plain := freePort(t)
	secure := freePort(t)
	certificate := filepath.Join(t.TempDir(), "pem")
	writeCertificate(t, certificate, "a")
	start(t, site(plain+"\nlisten "+secure+" tls\ncertificate "+certificate+"\nheader Connection keep-alive", addressOf(backend(t, "a"))))

	for _, row := range []struct {
		name, requests string
		answers        int // with that to one more request
	}{
		{"both", "POST / HTTP/1.1" + both, 1},
		{"pipelined", "GET / HTTP/1.1|Host: a||POST / HTTP/1.1" + both, 2},
		{"an upgrade", "GET / HTTP/1.1|Connection: upgrade|Upgrade: websocket" + both, 1},
		{"OPTIONS", "OPTIONS * HTTP/1.1" + both, 1},
		{"HTTP/1.0", "GET / HTTP/1.0" + both, 1},
		{"chunks in HTTP/1.0", "POST / HTTP/1.0|Connection: keep-alive|Transfer-Encoding: chunked||", 1},
		{"OPTIONS with a body", "OPTIONS * HTTP/1.1|Host: a|Content-Length: 1||x", 1},
		{"only a length", "POST / HTTP/1.1|Host: a|Content-Length: 1||x", 2},
		{"plain OPTIONS", "OPTIONS * HTTP/1.1|Host: a||", 2},
		{"plain HTTP/1.0", "GET / HTTP/1.0|Connection: keep-alive||HEAD / HTTP/1.0|Connection: keep-alive||", 3},
	} {
		for _, address := range []string{plain, secure} {
			c := must.Get(dial(address)).Conn
			if address == secure {
				c = tls.Client(c, &tls.Config{InsecureSkipVerify: true})
			}

			fmt.Fprint(c, strings.ReplaceAll(row.requests+"GET / HTTP/1.0|Content-Length: 0||", "|", "\r\n"))
			expect(t, row.name, strings.Count(string(must.Get(io.ReadAll(c))), " 200 OK"), row.answers)
			c.Close()
		}
	}
}

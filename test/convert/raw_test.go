package convert

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// application serves a function by HTTP on a port, and by FastCGI four ports above. The function returns a whole
// response, in which | stands for CRLF.
func (s *scene) application(port int, answer func(uri string, h http.Header) string) {
	s.accept(port, func(conn net.Conn) {
		if r, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
			_, _ = io.Copy(io.Discard, r.Body) // the comparison shows a loss
			fmt.Fprint(conn, withCRLF(answer(r.RequestURI, r.Header)))
		}
	})

	s.accept(port+4, func(conn net.Conn) {
		answerFastCGI(conn, func(params map[string]string, _ []byte) string {
			h := http.Header{"X-Real-Ip": {params["REMOTE_ADDR"]}}
			for name, value := range params {
				if name, ok := strings.CutPrefix(name, "HTTP_"); ok {
					h.Set(strings.ReplaceAll(name, "_", "-"), value)
				}
			}

			_, response, _ := strings.Cut(answer(params["REQUEST_URI"], h), " ")
			return withCRLF("Status: " + response)
		})
	})
}

func withCRLF(text string) string { return strings.ReplaceAll(text, "|", "\r\n") }

// byFastCGI turns the directives for the application on port 9001 into those for FastCGI.
var byFastCGI = strings.NewReplacer(
	toServer, "include /etc/nginx/fastcgi.conf; fastcgi_pass 127.0.0.1:9005;",
	"proxy_cache", "fastcgi_cache",
	"proxy_no_cache", "fastcgi_no_cache",
	"proxy_ignore", "fastcgi_ignore",
	"proxy_intercept", "fastcgi_intercept",
	"proxy_pass_header", "fastcgi_pass_header",
	"proxy_hide_header X-", "fastcgi_hide_header X-",
)

// call sends the head of a request from an address, and returns all that comes back.
func (s *scene) call(from, request string) string {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn, err := dialer.Dial("tcp", s.host+":8080")
	must.NoError(s.t, err)
	defer conn.Close()

	must.NoError(s.t, conn.SetDeadline(time.Now().Add(must.Timeout)))
	fmt.Fprint(conn, withCRLF(request+"Host: one.example|Connection: close||"))

	text, _ := io.ReadAll(conn) // the comparison shows a loss
	return string(text)
}

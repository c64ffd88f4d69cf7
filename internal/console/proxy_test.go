package console

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os/user"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestBehindNginx sends what nginx makes of a browser's requests by default: HTTP/1.0, with the
// console's address as Host.
func TestBehindNginx(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	cookie := s.admin().last.Cookies()[0]
	send := func(request, header string) *http.Response {
		conn, err := tls.Dial("tcp", s.host, &tls.Config{InsecureSkipVerify: true})
		must.NoError(t, err)
		t.Cleanup(func() { conn.Close() })

		fmt.Fprintf(conn, "%s HTTP/1.0\r\nHost: %s\r\nConnection: close\r\nContent-Length: 0\r\nContent-Type: application/json\r\n"+
			"Origin: https://lvs.example.com\r\nCookie: %s=%s\r\n%s\r\n\r\n", request, s.host, cookie.Name, cookie.Value, header)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		must.NoError(t, err)

		return response
	}

	equal(t, "the page's own request succeeds", true, send("POST /console/touch", "Sec-Fetch-Site: same-origin").StatusCode < 300)
	equal(t, "another site's request", http.StatusForbidden, send("POST /console/touch", "Sec-Fetch-Site: same-site").StatusCode)
	stream := send("GET /v1/stream", "Sec-Fetch-Site: same-origin")
	equal(t, "X-Accel-Buffering", "no", stream.Header.Get("X-Accel-Buffering"))

	_, err := io.CopyN(io.Discard, stream.Body, 3000)
	must.NoError(t, err)
}

func TestAClosedDirectorIsExplained(t *testing.T) {
	t.Parallel()

	me, err := user.Current()
	must.NoError(t, err)

	e := unreachable(fs.ErrPermission)
	if e.Code != "director_closed" || !strings.Contains(e.Message, `"api_user `+me.Username+` administer delegate"`) {
		t.Errorf("%s: %s", e.Code, e.Message)
	}
}

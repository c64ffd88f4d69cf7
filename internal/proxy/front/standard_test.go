package front

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A lingeringConn notes whether the engine has asked it to linger.
type lingeringConn struct {
	net.Conn
	lingers bool
}

func (c *lingeringConn) Linger() { c.lingers = true }

// An emptyHandler answers each request with an empty response.
type emptyHandler struct{}

func (emptyHandler) Serve(message.Client, *message.Request) {}

// A close with unread bytes resets the connection, and the client can lose the end of its response.
func TestStandardLingersIfMoreMayCome(t *testing.T) {
	for _, row := range []struct {
		name     string
		major    int
		encoding []string
		want     bool
	}{
		{"HTTP/1.1", 1, nil, false},
		{"HTTP/1.1 in chunks", 1, []string{"chunked"}, true},
		{"HTTP/2", 2, nil, true},
	} {
		socket := new(lingeringConn)
		conn := &standardConn{socket: socket, handler: func() message.Handler { return emptyHandler{} }}
		ctx := context.WithValue(t.Context(), connKey{}, conn)

		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
		r.ProtoMajor = row.major
		r.TransferEncoding = row.encoding
		serveStandard(httptest.NewRecorder(), r)

		if socket.lingers != row.want {
			t.Errorf("%s: lingers is %v, want %v", row.name, socket.lingers, row.want)
		}
	}
}

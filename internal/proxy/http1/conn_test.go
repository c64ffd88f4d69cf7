package http1

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/test/must"
)

// If a server closes an idle connection, the proxy sends the request again, but only if no byte of a response came.
func TestReceivedForgetsTheLastResponse(t *testing.T) {
	c, _, err := read(strings.NewReader("HTTP/1.1 204 No Content\r\n\r\n"), http.MethodGet)
	must.NoError(t, err)
	if !c.Received() {
		t.Error("Received is false after a response")
	}

	c.Begin(t.Context(), time.Minute, time.Minute)
	_, err = c.ReadResponse(http.MethodGet, new(message.Header), new(message.Text))
	if err == nil || c.Received() {
		t.Errorf("after the server has closed: got error %v and Received %t, want an error and false", err, c.Received())
	}
}

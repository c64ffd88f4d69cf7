package proxy

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// A gRPC server resets a stream at its deadline, and may be quicker than the client.
func TestExpiredCallIsNoFailureOfTheServer(t *testing.T) {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		time.Sleep(time.Millisecond)
		panic(http.ErrAbortHandler)
	}))
	server.Config.Protocols = protocols
	server.Start()
	defer server.Close()

	transport := &http.Transport{Protocols: protocols}
	defer transport.CloseIdleConnections()

	for _, row := range []struct {
		name, timeout, want string
		unanswered          int
	}{
		{"at the deadline", "1000u", "200 4", 0},
		{"before the deadline", "99999999H", "502 ", 1},
		{"no deadline", "", "502 ", 1},
		{"a malformed deadline", "1", "502 ", 1},
	} {
		pool := block("pool p", "protocol http2;"+realServer(addressOf(server)))
		f := start(t, pool+block("site *", "pool p;listen "+freePort(t)))

		call := must.Get(http.NewRequest(http.MethodPost, "http://"+f.address, strings.NewReader("message")))
		call.Header.Set("Content-Type", "application/grpc")
		call.Header.Set("Grpc-Timeout", row.timeout)

		r := must.Get(transport.RoundTrip(call))
		r.Body.Close()

		expect(t, row.name, fmt.Sprint(r.StatusCode, " ", r.Header.Get("Grpc-Status")), row.want)
		expect(t, row.name+": unanswered", f.Status().Pools[0].Servers[0].Unanswered, row.unanswered)
	}
}

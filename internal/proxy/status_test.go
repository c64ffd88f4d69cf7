package proxy

import (
	"net"
	"net/http"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

func TestProxySaysWhetherItSawAClient(t *testing.T) {
	f := start(t, site(freePort(t), addressOf(backend(t, "a"))))
	says := func(open int, want status.Clients) func() bool {
		return func() bool {
			s := f.Status()
			return s.Connections.Open == open && s.Verdict.Clients == want && f.api.Summary(t.Context()).Clients == want
		}
	}
	must.Eventually(t, "no client has come", says(0, status.ClientsNone))

	conn := must.Get(net.Dial("tcp", f.address))
	must.Eventually(t, "an open connection is a client", says(1, status.ClientsSeen))

	conn.Close()
	must.Eventually(t, "one that asked nothing is forgotten", says(0, status.ClientsNone))

	f.visit(1, "/")
	http.DefaultClient.CloseIdleConnections()
	must.Eventually(t, "a request is remembered", says(0, status.ClientsSeen))
}

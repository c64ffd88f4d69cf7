package report

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/checkup"
	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/doctor/request"
)

func TestRequestsGoOnlyToVIPs(t *testing.T) {
	own := realserver.PartState{}
	own.VIPs = []netip.Addr{netip.MustParseAddr("192.0.2.100")}

	p := &part{
		settings: settings{checked: []netip.Addr{netip.MustParseAddr("192.0.2.101")}},
		host:     daemon.Host{Snapshot: func() daemon.Snapshot { return daemon.Snapshot{Parts: []status.PartStatus{{Status: own}}} }},
	}

	for to, want := range map[string]bool{"192.0.2.100:80": true, "192.0.2.101:443": true, "192.0.2.7:80": false} {
		if err := p.admitRequest(&request.Request{To: netip.MustParseAddrPort(to)}); (err == nil) != want {
			t.Errorf("%s: got %v", to, err)
		}
	}
}

func TestCheckupHandler(t *testing.T) {
	handler := checkupHandler(func(_ context.Context, r *examine.Report, o checkup.Options) error {
		r.Findings = append(r.Findings, status.Problem{Code: status.Code(o.Mode), Values: status.Values{"vip": o.VIPs[0].String()}})
		return errors.New("slow")
	})

	for body, want := range map[string]string{
		`{"services":{"tun":["192.0.2.100:80"],"later":["192.0.2.7:80"]}}`: `{"faults":[{"code":"tun","values":{"vip":"192.0.2.100:80"}}],"error":"slow"}`,
		`{`: "expected services in JSON",
	} {
		w := httptest.NewRecorder()
		handler(w, httptest.NewRequest(http.MethodPost, wire.CheckupPath, strings.NewReader(body)))
		if strings.TrimSpace(w.Body.String()) != want {
			t.Errorf("%s: got %s, want %s", body, w.Body, want)
		}
	}
}

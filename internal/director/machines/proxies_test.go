package machines

import (
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestProxiesOfAReportAreBounded(t *testing.T) {
	var a agent
	var r wire.Report
	r.Proxies = slices.Repeat([]status.ProxySummary{{Name: "a\nb", Sites: slices.Repeat([]status.SiteRates{{Name: "c\x1bd"}}, 50)}}, 50)
	a.take(time.Now(), r)

	got := a.report.Proxies
	if len(got) != 4 || len(got[3].Sites) != 10 || got[3].Name != "a b" || got[3].Sites[9].Name != "c d" {
		t.Errorf("got %d proxies, and the last is %+v", len(got), got[len(got)-1])
	}
}

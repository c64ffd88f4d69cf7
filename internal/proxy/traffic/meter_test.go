package traffic

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var (
	epoch = time.Date(2026, 3, 4, 5, 6, 7, 0, time.FixedZone("", 8*3600))
	shop  = []model.Site{{Hosts: []string{"shop.example"}}, {Hosts: []string{"blog.example"}}}
)

func record() *forward.Record {
	return &forward.Record{
		Request: &message.Request{Method: "GET", Host: "shop.example", Target: "/cart?item=7", Proto: "HTTP/1.1", Header: message.HeaderOf(http.Header{
			"Referer": {"https://shop.example/"}, "User-Agent": {"Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"},
		})},
		Start: epoch, Client: netip.MustParseAddrPort("198.51.100.7:4000"), Site: &shop[0], Path: "/cart", Pool: "web",
		ServerName: "192.0.2.11:80", Status: 200, BytesOut: 1000,
		Connect: 50 * time.Microsecond, FirstByte: 8 * time.Millisecond, Total: 9 * time.Millisecond,
	}
}

func newMeter() *Meter {
	m := NewMeter(epoch)
	m.Set(shop)
	return m
}

// observe records n requests that begin at the given time after the start.
func observe(m *Meter, n int, at time.Duration, path string, code int, latency time.Duration) {
	r := record()
	r.Start = epoch.Add(at)
	r.Path = path
	r.Status = code
	r.FirstByte = latency

	for range n {
		m.Observe(r)
	}
}

func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-6, 0)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestRatesAndHistory(t *testing.T) {
	m := newMeter()
	observe(m, 500, 0, "/old", 500, time.Second)
	observe(m, 90, 100*time.Second, "/", 200, 8*time.Millisecond)
	observe(m, 9, 100*time.Second, "/", 404, 120*time.Millisecond)
	observe(m, 1, 100*time.Second, "/", 499, time.Hour)
	m.Set(shop[:1]) // a reload keeps the figures
	r := m.Report(epoch.Add(110*time.Second), Query{Site: "shop.example"})
	expect(t, "rates", r.Recent, status.RequestRates{
		Requests: 100, PerSecond: 2, BytesOut: 2000, Successful: 90, ClientErrors: 9, Left: 1, P50: 0.007 + 0.003*50/90, P90: 0.01, P99: 0.15,
	})
	expect(t, "history", r.History, []Minute{{epoch, 500, 500}, {epoch.Add(time.Minute), 100, 0}})
	expect(t, "a removed site", m.Report(epoch, Query{Site: "blog.example"}), (*Report)(nil))

	r = m.Report(epoch.Add(time.Hour), Query{})
	expect(t, "an hour later", []any{r.Requests, r.Recent.Requests, len(r.Busiest), r.History[0].Requests, r.History[59].Requests},
		[]any{uint64(600), uint64(0), 0, uint64(100), uint64(0)})
}

func TestFailingSite(t *testing.T) {
	for name, row := range map[string]struct {
		good, bad, goodAgain int
		after                time.Duration
		failing              bool
	}{
		"mostly errors": {good: 19, bad: 20, failing: true},
		"half":          {good: 20, bad: 20},
		"too few":       {bad: 9},
		"a few good":    {bad: 50, goodAgain: 9, failing: true},
		"recovered":     {bad: 50, goodAgain: 10},
		"a minute ago":  {bad: 50, after: time.Minute},
	} {
		m := newMeter()
		observe(m, row.good, 0, "/", 200, 1)
		observe(m, row.bad, 0, "/", 502, 1)
		observe(m, row.goodAgain, 0, "/", 200, 1)
		_, failures := m.Recent(epoch.Add(row.after))
		expect(t, name, len(failures) == 1, row.failing)
	}
}

func TestUnansweredRequests(t *testing.T) {
	for name, row := range map[string]struct {
		good, bad int
		connect   time.Duration
		want      string
	}{
		"half":    {20, 20, 1, "[{shop.example web 20 40 unanswered}]"},
		"5 %":     {190, 10, 1, "[{shop.example web 10 200 unanswered}]"},
		"rare":    {191, 10, 1, "[]"},
		"too few": {20, 9, 1, "[]"},
		"refused": {20, 20, 0, "[]"}, // the pool reports that server
	} {
		m := newMeter()
		r := record()
		r.Status = 502
		r.Err = http.ErrAbortHandler
		r.Connect = row.connect

		for range row.bad {
			m.Observe(r)
		}

		observe(m, row.good, 0, "/", 200, 1)
		_, failures := m.Recent(epoch)
		expect(t, name, fmt.Sprint(failures), row.want)
	}
}

func TestPathsSurviveAScan(t *testing.T) {
	m := newMeter()
	observe(m, 300, 0, "/busy", 200, time.Millisecond)
	observe(m, 1, 0, "/slow \x1b[2J\xff商品", 500, 4*time.Second)

	for i := range 30_000 {
		observe(m, 1, 0, fmt.Sprint("/scan/", i), 404, time.Millisecond)
	}

	r := m.Report(epoch.Add(6*time.Minute), Query{})
	expect(t, "busiest", r.Busiest[0], PathTraffic{"shop.example", "/busy", 300, 0, 0.001, 0.001})
	expect(t, "slowest", r.Slowest[0], PathTraffic{"shop.example", "/slow%20%1B[2J%FF商品", 1, 1, 4, 4})
	expect(t, "another site", len(m.Report(epoch, Query{Site: "blog.example"}).Busiest), 0)
}

func manySites(m *Meter) []model.Site {
	sites := make([]model.Site, 10_000)
	for i := range sites {
		sites[i].Hosts = []string{fmt.Sprintf("s%d.example", i)}
	}
	m.Set(sites)
	return sites
}

func TestFilterInChinese(t *testing.T) {
	m := NewMeter(epoch)
	m.Set([]model.Site{{Hosts: []string{"xn--fsqu00a.example"}}, {Hosts: []string{"a.example"}}})
	expect(t, "sites", len(m.Report(epoch, Query{Filter: "例子"}).Sites), 1)
}

func TestManySitesAreBounded(t *testing.T) {
	m := newMeter()
	r := record()
	sites := manySites(m)
	for i := range sites {
		r.Site = &sites[i]
		m.Observe(r)
	}

	report := m.Report(epoch, Query{})
	expect(t, "listed, left out", []int{len(report.Sites), report.More}, []int{100, 9900})
	expect(t, "filtered", len(m.Report(epoch, Query{Filter: "S999"}).Sites), 11)
	if site, paths := unsafe.Sizeof(activity{}), unsafe.Sizeof(pathTable{}); site > 1792 || paths > 1500<<10 {
		t.Errorf("a site takes %d bytes, and the paths %d", site, paths)
	}

	metrics := make(chan prometheus.Metric, 20_000)
	counters := 0
	m.Collect(metrics)

	for len(metrics) > 0 {
		if (<-metrics).Desc() == sentTotal {
			counters++
		}
	}

	expect(t, "site labels", counters, labelledSites+2)
}

func TestNoAllocation(t *testing.T) {
	m := newMeter()
	r := record()
	r.Path = strings.Repeat("/long", 100)

	for _, json := range []bool{false, true} {
		var l Log
		l.current.Store(&queue{log: &l, file: &File{settings: model.AccessLog{JSON: json}}, lines: make([]byte, 0, 1<<20)})
		expect(t, "allocations", testing.AllocsPerRun(100, func() {
			m.Observe(r)
			l.Observe(r)
		}), 0.0)
	}
}

func BenchmarkObserve(b *testing.B) {
	for _, n := range []int{1, 10_000} {
		b.Run(fmt.Sprint(n, " sites"), func(b *testing.B) {
			m := newMeter()
			r := record()
			sites := manySites(m)
			for i := range n { // the first request allocates
				r.Site = &sites[i]
				m.Observe(r)
			}

			for i := 0; b.Loop(); i++ {
				r.Site = &sites[i%n]
				m.Observe(r)
			}
		})
	}

	for name, json := range map[string]bool{"combined": false, "json": true} {
		b.Run(name, func(b *testing.B) {
			var l Log
			q := &queue{log: &l, file: &File{settings: model.AccessLog{JSON: json}}}
			r := record()

			l.current.Store(q)
			for b.Loop() {
				l.Observe(r)
				q.lines = q.lines[:0]
			}
		})
	}
}

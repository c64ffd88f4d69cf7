package proxy

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
	"github.com/drover-lvs/drover/test/must"
)

func scrape(address string) string {
	r := must.Get(http.Get("http://" + address + "/metrics"))
	defer r.Body.Close()
	return string(must.Get(io.ReadAll(r.Body)))
}

func (f *fixture) visit(n int, target string) {
	for range n {
		r := must.Get(http.Get("http://" + f.address + target))
		r.Body.Close()
	}
}

func TestTrafficIsRecorded(t *testing.T) {
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(500) }))
	defer broken.Close()

	metrics := freePort(t)
	log := filepath.Join(t.TempDir(), "access.log")
	f := start(t, site(freePort(t), addressOf(broken))+"proxy {\nmetrics "+metrics+"\naccess_log "+log+"\n}\n")
	f.visit(10, "/cart?secret=1")
	must.Eventually(t, "the site fails", func() bool { return f.codes() == "critical proxy_site_failing" })

	r := must.Get(f.api.Sites(t.Context(), traffic.Query{Site: "*"}))
	expect(t, "path", r.Busiest[0].Path, "/cart")
	expect(t, "summary", f.api.Summary(t.Context()).Sites[0].Failing, true)

	text := scrape(metrics)
	for _, line := range []string{
		`requests_total{code="5xx",site="*"} 10`, `latency_seconds_count{site="*"} 10`, `problems{code="proxy_site_failing",level="critical"} 1`,
		`server_responses_total{code="5xx",pool="web",server="` + addressOf(broken) + `"} 10`, `pool_quorum{pool="web"} 1`,
		`connections_evicted_total 0`,
	} {
		expect(t, line, strings.Contains(text, "\ndrover_proxy_"+line+"\n"), true)
	}

	f.ReopenLog()
	f.visit(1, "/cart?secret=1")
	f.stop()
	expect(t, "lines", strings.Count(string(must.Get(os.ReadFile(log))), `"GET /cart?secret=1 HTTP/1.1" 500 0`), 11)
}

func TestLogThatCannotBeWritten(t *testing.T) {
	blocks := site(freePort(t), addressOf(backend(t, "a")))
	f := start(t, blocks+"proxy {\naccess_log /dev/full\n}\n")
	f.visit(1, "/")
	must.Eventually(t, "the loss is a problem", func() bool { return f.codes() == "warning proxy_log_lost" })

	f.write(blocks + "proxy {\naccess_log " + f.folder + "/missing/access.log\n}\n")
	_, err := f.api.Reload(t.Context())
	expect(t, "refused", err != nil && strings.Contains(err.Error(), "access_log: open "), true)
}

func TestMetricsSurviveAnUpgrade(t *testing.T) {
	metrics := freePort(t)
	f := start(t, site(freePort(t), addressOf(backend(t, "a")))+"proxy {\nmetrics "+metrics+"\n}\n")
	f.upgrade()
	<-f.ended
	expect(t, "scraped", strings.Contains(scrape(metrics), "drover_proxy_connections 0"), true)
}

func TestExpiryIsAMetric(t *testing.T) {
	metrics := freePort(t)
	file := filepath.Join(t.TempDir(), "a.pem")
	writeCertificate(t, file, "a.example")
	start(t, site(freePort(t), addressOf(backend(t, "a")))+"site a.example {\nlisten "+freePort(t)+" tls\ncertificate "+file+"\npool web\n}\n"+
		"proxy {\nmetrics "+metrics+"\n}\n")
	expect(t, "scraped", strings.Contains(scrape(metrics), `certificate_expiry_timestamp_seconds{file="`+file+`",name="a.example"} `), true)

	ends := expiries([]certs.Status{{Names: []string{"a", "b"}, NotAfter: time.Unix(1e9, 0)}, {Names: []string{"pending"}}})
	expect(t, "times", fmt.Sprint(ends), "map[[a ]:1000000000 [pending ]:0]")
}

func TestReloadReaders(t *testing.T) {
	blocks := site(freePort(t), addressOf(backend(t, "a")))
	f := start(t, blocks)
	file := filepath.Join(f.folder, "conf")
	clients := []*Client{NewClient("dead", f.folder+"/none"), f.api}

	f.write(blocks + "nonsense\n")
	expect(t, "another file", ReloadReaders(t.Context(), clients, os.Args[0]), nil)
	expect(t, "refused", ReloadReaders(t.Context(), clients, file) != nil, true)
	f.write(blocks)
	expect(t, "taken", ReloadReaders(t.Context(), clients, file), nil)
	expect(t, "problems", f.codes(), "ok")
}

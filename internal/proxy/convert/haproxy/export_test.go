package haproxy

import (
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// repeated returns a configuration with n sites and pools, numbered by N. The sites share a listener and a certificate.
func repeated(t *testing.T, n int) *model.Config {
	t.Helper()

	const each = "pool pN {\nreal_server 192.0.2.11 N\n}\n" +
		"site sN.example.com {\nlisten 443 tls\ncertificate /a.pem\npool pN\ntimeout Ns\nlimit N/s\nmax_body 1m\n}\n"
	var text strings.Builder
	for i := range n {
		text.WriteString(strings.ReplaceAll(each, "N", strconv.Itoa(i+1)))
	}

	c, _, err := proxyconf.Parse("conf", "drover {\n"+text.String()+"}")
	if err != nil {
		t.Fatal(err)
	}

	return c
}

func TestExportOfSeveralSites(t *testing.T) {
	c := repeated(t, 2)
	c.Sites[1].Listen = append(c.Sites[1].Listen, c.Sites[1].Listen[0], model.Listener{Address: ":8080"})

	text, report := Export(c)
	for part, want := range map[string]int{
		"\nfrontend ": 2, " crt /a.pem": 1, "# site s1.": 1, "# site s2.": 2, "\nbackend limit:": 2, "table limit:0 ": 1, "table limit:1 ": 2,
		"set-timeout": 2, "set-timeout server 2s if { var(txn.rule) -m int 2 }": 1, "use_backend p1 if { var(txn.rule) -m int 1 }": 1,
	} {
		if got := strings.Count(text, part); got != want {
			t.Errorf("%q stands %d times, want %d", part, got, want)
		}
	}

	if len(report.Lines) != 2 {
		t.Errorf("got %d remarks, want one for each max_body", len(report.Lines))
	}
}

// TestExportIsLinear notices a list of all sites or rules that is copied for each of them.
func TestExportIsLinear(t *testing.T) {
	bytesPerSite := func(n int) int {
		c := repeated(t, n)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		Export(c)
		runtime.ReadMemStats(&after)
		return int(after.TotalAlloc-before.TotalAlloc) / n
	}

	if few, many := bytesPerSite(200), bytesPerSite(2000); many > few*3/2 {
		t.Errorf("a site takes %d bytes among 200, and %d among 2,000", few, many)
	}
}

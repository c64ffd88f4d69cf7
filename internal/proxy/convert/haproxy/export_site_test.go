package haproxy

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
)

func TestRedirectHasAnASCIIHost(t *testing.T) {
	c, _, err := proxyconf.Parse("conf", "drover {\nsite bücher.example.com {\nlisten 8080\nfiles /www\nredirect http://Bücher.example.com:8080\n}\n}")
	must.NoError(t, err)
	text, _ := Export(c)
	if !strings.Contains(text, "http://xn--bcher-kva.example.com:8080") || strings.Contains(text, "ü") {
		t.Errorf("want only the name with xn--, got\n%s", text)
	}
}

func TestExportNamesTheLimitThatItLacks(t *testing.T) {
	for line, whole := range map[string]bool{"max_connections 9": true, "max_client_requests 9": false} {
		c, _, err := proxyconf.Parse("conf", "drover {\nproxy {\n"+line+"\n}\npool web {\nreal_server 192.0.2.11 80\n}\nsite * {\npool web\n}\n}")
		must.NoError(t, err)
		if _, report := Export(c); (len(report.Lines) == 0) != whole {
			t.Errorf("%s: got %d remarks", line, len(report.Lines))
		}
	}
}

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

func TestExclusiveGuardLooksAtTheBareHost(t *testing.T) {
	for condition, want := range map[string]bool{"when_header Host a": true, "when_header not Host a": false, "when_header X-A a": false} {
		c, _, err := proxyconf.Parse("conf", "drover {\nsite * {\nstatus 204\n"+condition+" {\ndeny all\nexclusive\n}\n}\n}")
		must.NoError(t, err)
		text, _ := Export(c)

		for _, part := range []string{"set-var(txn.rule_by_host)", "set-var(txn.loose_rule_by_host)", "{ var(txn.rule_by_host) -m int ge"} {
			if strings.Contains(text, part) != want {
				t.Errorf("%s: want %q to be there: %t\n%s", condition, part, want, text)
			}
		}
	}
}

func TestExportOfConditionsAndRetries(t *testing.T) {
	for _, row := range []struct{ pool, block, want string }{
		{"", "when_header X-A a {\ndeny all\n}", "req.hdr(X-A)"},
		{"", "when_header Host a {\ndeny all\n}", "{ var(txn.host) -m str a }"},
		{"", "when_header Host a {\nstatus 204\n}", "req.fhdr(Host)"},
		{"retry_server same", "", "no option redispatch"},
	} {
		c, _, err := proxyconf.Parse("conf", "drover {\npool web {\nreal_server 192.0.2.11 80\n"+row.pool+"\n}\nsite * {\npool web\n"+row.block+"\n}\n}")
		must.NoError(t, err)

		if text, _ := Export(c); !strings.Contains(text, row.want) {
			t.Errorf("want %s in\n%s", row.want, text)
		}
	}
}

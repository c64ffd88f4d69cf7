package haproxy

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

func TestRedirectHasAnASCIIHost(t *testing.T) {
	c, _, err := proxyconf.Parse("conf", "drover {\nsite bücher.example.com {\nlisten 8080\nfiles /www\nredirect http://Bücher.example.com:8080\n}\n}")
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := Export(c); !strings.Contains(text, "http://xn--bcher-kva.example.com:8080") || strings.Contains(text, "ü") {
		t.Errorf("want only the name with xn--, got\n%s", text)
	}
}

package route

import (
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestASCIIHost(t *testing.T) {
	for name, want := range map[string]string{
		"BÜCHER.example": "xn--bcher-kva.example", "*.bu\u0308cher。example": "*.xn--bcher-kva.example", "a.bücher:81": "a.xn--bcher-kva:81",
		"ｗｗｗ.exam\u00adple": "www.example", "faß.example": "xn--fa-hia.example", "A_b.xn--": "a_b.xn--",
	} {
		if got := ASCIIHost(name); got != want || !ValidIDN(name) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}

	if ValidIDN("bü*.example") || ValidIDN("\u0308a.example") {
		t.Error("a name that no client sends is valid")
	}
}

func TestGuardsCoverEveryFormOfAHost(t *testing.T) {
	for host, line := range map[string]string{
		"A.example.:80": "when_header Host a.example", "A.example:81": "when_header Host a.example:81", "A.example.:": "host a.example",
		"[2001:DB8:0::01]:80": "host 2001:db8::1", "[fe80::1%25eth0]": "host fe80::1",
	} {
		table := compile(t, model.Site{Rules: []model.Rule{{When: []model.Condition{typed(line)}, Guards: office}}})
		r := get("/")
		r.Host = host
		if !table.Lookup(r).Forbidden || table.Lookup(get("/")).Forbidden {
			t.Errorf("%s: expected it to refuse just %s", line, host)
		}
	}
}

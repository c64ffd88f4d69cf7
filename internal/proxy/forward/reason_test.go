package forward

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/engine"
)

func TestStatusText(t *testing.T) {
	servers := "HTTP/1.1 409 Version exists"
	if engine.IsStandard() {
		servers = "HTTP/1.1 409 Conflict" // net/http has no way to send another text
	}

	for site, want := range map[string]string{
		"pool web": servers,
		"pool web; error_page 409 ROOT/a.html intercept": "HTTP/1.1 409 Conflict",
	} {
		inMemory(t, site, func(r *rig) {
			r.answerWith("HTTP/1.1 409 Version exists|Content-Length: 0||")
			r.useSite(site)

			w := r.connect()
			w.send(get)
			line, _, _ := strings.Cut(w.head(), "|")
			r.check("status line", line, want)
		})
	}
}

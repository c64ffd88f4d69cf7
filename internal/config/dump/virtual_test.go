package dump

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/test/must"
)

// A virtual server has no real server until its registry lists the first.
func TestPoolWithoutServers(t *testing.T) {
	c, findings := configtest.Load(t, `
virtual_server 192.0.2.100 80 {
  lb_algo rr
  lb_kind DR
  protocol TCP
}
drover {
  discover web {
    service 192.0.2.100 80
    network 198.51.100.0/24
    file /servers
    real_server {
      TCP_CHECK {
      }
    }
  }
}
`, discoverconf.Part)

	var text strings.Builder
	must.NoError(t, Pools(&text, c, nil))

	if want := "default forwarding method = DR"; !strings.Contains(text.String(), want) {
		t.Errorf("no %q in:\n%s\nfindings: %q", want, &text, findings)
	}
}

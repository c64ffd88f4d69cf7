package api

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/test/must"
)

// TestSecrets: no response reveals the configuration's secrets, although the hosts of web hooks stay visible.
func TestSecrets(t *testing.T) {
	t.Parallel()

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	text := `drover {
webhook dingtalk https://SECRET1:SECRET2@robot.example.com:8443/SECRET3/send?access_token=SECRET4 SECRET5
webhook generic http://hooks.example.com
webhook generic htp://hooks.example.com/SECRET6
}
vrrp_instance one {
interface eth0
virtual_router_id 5
authentication {
auth_type PASS
auth_pass SECRET7
}
virtual_ipaddress { 192.0.2.1 }
}
virtual_server 192.0.2.1 80 {
delay_loop 3600
warmup 3600
protocol TCP
real_server 198.51.100.11 80 {
MYSQL_CHECK {
login lvs
passwd SECRET8
}
HTTP_GET { url { path /health?token=SECRET9 } }
MISC_CHECK { misc_path "/bin/true --password 'a SECRETa'" }
}
}
`

	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, findings, err := config.Load(file, config.Options{})
	must.NoError(t, err)

	var said bytes.Buffer
	for _, f := range findings {
		said.WriteString(f.String() + "\n")
	}

	client, path, _ := serveConfig(t, c, io.Discard)
	plain := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		var d net.Dialer
		return d.DialContext(ctx, "unix", path)
	}}}

	for _, at := range []string{"/v1/status", "/v1/config", "/v1/events", "/metrics"} { // test/api asks all routes
		response, err := plain.Get("http://director" + at)
		must.NoError(t, err)
		_, err = said.ReadFrom(response.Body)
		response.Body.Close()
		must.NoError(t, err)
	}

	if _, after, found := strings.Cut(said.String(), "SECRET"); found {
		t.Errorf("SECRET%.1s is shown:\n%s", after, said.String())
	}

	model, err := client.Config(t.Context())
	must.NoError(t, err)
	want := []any{"dingtalk https://robot.example.com:8443/***", "generic http://hooks.example.com"}

	var hooks []any
	for key, value := range model {
		if list, ok := value.([]any); ok && strings.HasPrefix(key, "web_hook") {
			hooks = slices.Concat(hooks, list)
		}
	}

	if diff := cmp.Diff(want, hooks); diff != "" {
		t.Errorf("web hooks (-want +got):\n%s\n%v", diff, model)
	}
}

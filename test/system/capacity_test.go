package system

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

const loggingNginx = `daemon off; master_process off; user root; pid nginx.pid; events {}
http { access_log access.log; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
  server { listen 8090; return 200; } }`

// TestSlowLoadAgreesWithLogs compares the counts of drover load with nginx's access logs. The
// client has to reuse its ports, which a director in DR mode counts only if their last connection
// has ended with a reset.
func TestSlowLoadAgreesWithLogs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	conf := "virtual_server 192.0.2.100 8090 {\nlb_algo wrr\nlb_kind DR\nprotocol TCP\n"
	for i := range lab.Servers {
		conf += fmt.Sprintf("real_server 192.0.2.1%d 8090 {\nweight %d\n}\n", i+1, 3-i)
	}

	c, _ := directed(t, lab.Config{Mode: lab.DR, Family: lab.V4}, conf+"}\n")
	var logs []string
	for _, rs := range lab.Servers {
		folder := t.TempDir()
		must.NoError(t, os.WriteFile(filepath.Join(folder, "nginx.conf"), []byte(loggingNginx), 0o644))
		nginx := c.Command(t.Context(), "nginx", "-p", folder, "-c", filepath.Join(folder, "nginx.conf"), "-e", "stderr")
		must.NoError(t, c.Start(rs, nginx))
		t.Cleanup(func() { _ = nginx.Wait() }) // the test's context kills it

		eventually(t, time.Minute, func() string {
			if !strings.Contains(c.run(rs, "ss -Htln"), ":8090") {
				return "nginx does not listen on " + rs
			}
			return ""
		})

		logs = append(logs, filepath.Join(folder, "access.log"))
	}

	if _, err := c.Exec(t.Context(), lab.Client, "sh", "-c", "echo 40000 40099 > /proc/sys/net/ipv4/ip_local_port_range"); err != nil {
		t.Fatal(err)
	}

	output := c.run(lab.Client, "drover load http://192.0.2.100:8090/ -R 300 -d 1 -c 1 --timeout 1min --json --director "+strings.TrimSpace(c.run(lab.Director, "drover api socket")))
	var r struct {
		Succeeded int
		Servers   []struct{ Count int }
	}

	err := json.Unmarshal([]byte(output[max(0, strings.Index(output, "{")):]), &r)
	if err != nil || r.Succeeded != 300 || len(r.Servers) != len(logs) {
		t.Fatalf("want 300 answers from three servers, got %v:\n%s", err, output)
	}

	eventually(t, time.Minute, func() string { // nginx logs after it has answered
		var total int
		for i, file := range logs {
			log, _ := os.ReadFile(file) // a missing log has no lines
			logged := strings.Count(string(log), "\n")
			counted := r.Servers[i].Count

			total += logged
			if counted > logged || counted < logged-5 { // a SYN can overtake its port's reset
				return fmt.Sprintf("%s has logged %d requests, and drover load has counted %d",
					lab.Servers[i], logged, counted)
			}
		}

		if total != r.Succeeded {
			return fmt.Sprintf("the logs have %d requests, want %d", total, r.Succeeded)
		}

		t.Logf("the logs agree with %v", r.Servers)
		return ""
	})
}

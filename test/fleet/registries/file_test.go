//go:build fleet

package registries

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// targets returns a list in Prometheus's format for servers such as "11:80", or "11:80=WEIGHT".
func targets(servers ...string) string {
	groups := make([]string, len(servers))
	for i, server := range servers {
		server, weight, hasWeight := strings.Cut(server, "=")
		if !strings.Contains(server, ".") {
			server = network + server
		}

		groups[i] = fmt.Sprintf(`{"targets": [%q]}`, server)
		if hasWeight {
			groups[i] = fmt.Sprintf(`{"targets": [%q], "labels": {"weight": %q}}`, server, weight)
		}
	}

	return "[" + strings.Join(groups, ",\n") + "]"
}

// answering returns the nodes that answer six requests.
func (s *site) answering(node, url string) string {
	var nodes []string
	for range 6 {
		out, _ := s.Exec(s.t.Context(), node, "curl", "-s", "--noproxy", "*", "-m", "20", url)
		if i := slices.IndexFunc(lab.Servers, func(rs string) bool { return strings.Contains(string(out), rs) }); i >= 0 {
			nodes = append(nodes, lab.Servers[i])
		} else {
			nodes = append(nodes, "none")
		}
	}

	slices.Sort(nodes)
	return strings.Join(slices.Compact(nodes), " ")
}

func (s *site) awaitAnswers(want string) {
	s.t.Helper()
	s.await(want+" | "+want, func() string {
		return s.answering(lab.Client, "http://"+vip+"/") + " | " + s.answering(lab.Director, "http://127.0.0.1:8088/")
	})
}

func TestFile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	list := func(servers ...string) string { return s.write("web.json", targets(servers...)) }
	body := "file " + list("11:80", "11:8080=3", "12:80=0", "13:9", "203.0.113.1:80", vip+":80", "web.example.com:80") + "\n" + checked
	s.up(body, body)

	t.Log("ports, weights, a dead server, and records that are refused")
	s.awaitBoth("11:8080=3 11:80=1 12:80=0")
	s.awaitAnswers("rs1")
	s.awaitText("drover status", "discover web0  file  4 listed, 3 refused", "discover app  file  4 listed, 3 refused",
		"192.0.2.100:80: it is a VIP", "203.0.113.1:80: its address is in no network", `"web.example.com:80": expected an IP address`)
	s.awaitText("curl -s --noproxy * 127.0.0.1:9100/metrics", `drover_discover_servers{name="web0",state="refused"} 3`,
		`drover_real_server_weight{rs="[198.51.100.11]:tcp:80",service="[192.0.2.100]:tcp:80"} 1`)
	s.awaitText("curl -s --noproxy * 127.0.0.1:9101/metrics", `drover_proxy_discover_up{pool="app",source="file"} 1`)

	t.Log("all servers are replaced")
	list("12:8080", "13:80", "13:8080")
	s.awaitBoth("12:8080=1 13:8080=1 13:80=1")
	s.awaitAnswers("rs2 rs3")
	s.awaitText("drover server disable 198.51.100.12:8080", "of pool app")
	s.awaitBoth("12:8080=0 13:8080=1 13:80=1")
	s.awaitText("drover server enable 198.51.100.12:8080", "of pool app")

	t.Log("a list of dead addresses, an empty file and a restart take no server away")
	list("11:1", "11:2", "11:3")
	s.awaitText("drover status", "discover web0  file  3 listed, 3 held", "discover app  file  3 listed, 3 held")
	s.write("web.json", "")
	s.awaitText("drover status", "web0  file  3 listed, 3 held, out of date", "app  file  3 listed, 3 held, out of date")
	stop(s.proxy)
	must.NoError(t, s.StopServer(t.Context(), lab.Director))
	s.run("ipvsadm", "-C")
	must.NoError(t, s.StartServer(t.Context(), lab.Director))
	s.startProxy()
	s.awaitBoth("12:8080=1 13:8080=1 13:80=1")
	s.awaitAnswers("rs2 rs3")

	t.Log("an operator confirms a removal")
	list("13:80")
	s.awaitText("drover status", "discover web0 keeps", "discover app keeps")
	s.awaitText("drover server forget 198.51.100.12", "from discover web0", "from discover app")
	s.run("drover", "server", "forget", "web0")
	s.run("drover", "server", "forget", "app")
	s.awaitBoth("13:80=1")
	s.awaitText("drover status", "All is well")
}

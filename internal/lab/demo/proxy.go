package demo

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

const proxyPicture = `The director spreads connections over two proxies by direct routing. The proxies
end TLS, read each request, and pick a web server for it.

  client ─ router ─┬─ director  VIP 192.0.2.100        layer 4
                   ├─ rs1, rs2  proxies, VIP on lo     layer 7
                   └─ rs3       static1, static2       nginx
                                php1, php2             PHP, by FastCGI
`

// A proxyStage holds the state of the demo of layer 7 (RunProxy).
type proxyStage struct {
	diskStage
	roots     *x509.CertPool       // has the site's certificate
	processes map[string]*exec.Cmd // of the proxies by node, and of the web servers by name
}

// RunProxy runs two proxies behind a VIP, and checks how they dispatch by path, cookie and network.
// Then it kills a web server under load. It removes everything at the end.
func RunProxy(ctx context.Context, cfg Config, show func(Event)) (Result, error) {
	for _, program := range []string{"ip", "nginx", "php-cgi"} {
		if _, err := exec.LookPath(program); err != nil {
			return Result{}, fmt.Errorf("%s is missing: apt install iproute2 nginx php-cgi", program)
		}
	}

	s := &proxyStage{diskStage: diskStage{stage: stage{family: lab.V4, show: show}}, processes: map[string]*exec.Cmd{}}
	return s.perform(ctx, cfg.Name, s.setUp, s.splitByPath, s.keepByCookie, s.guardByNetwork, s.killUnderLoad)
}

func (s *proxyStage) setUp(ctx context.Context) {
	s.heading("Layer 7 behind layer 4, from one file")
	s.show(Text(proxyPicture))

	s.err = s.startAll(ctx)
	if s.err != nil {
		return
	}

	s.show(Command{Node: lab.Director, Line: "cat /srv/keepalived.conf", Output: proxyConfig})
	_, s.err = s.typed(ctx, lab.Director, "drover status --wide=false")
	if s.err != nil {
		return
	}

	var want, got []string
	for _, node := range proxyNodes {
		want = append(want, fmt.Sprintf("user %d, capabilities %016x", proxyUser, bindPorts))
		got = append(got, privileges(s.processes[node].Process.Pid))
	}

	s.check("the proxies run without privileges", fmt.Sprint(want), fmt.Sprint(got), "as nobody; they may bind ports")
}

func (s *proxyStage) splitByPath(ctx context.Context) {
	s.heading("The path picks the pool")

	v := s.newVisitor(lab.Client)
	table := Table{Columns: []string{"URL", "status", "proxy", "server"}}
	var wrong string
	var p page
	for _, path := range append(slices.Sorted(maps.Keys(staticFiles)), "/index.php") {
		p, s.err = v.get(ctx, path)
		if s.err != nil {
			return
		}

		table.Rows = append(table.Rows, []string{siteURL + path, strconv.Itoa(p.status), p.proxy, p.server})

		content, ok := staticFiles[path]
		if ok && (p.status != http.StatusOK || p.pool() != "static" || p.body != content) {
			wrong = fmt.Sprintf("%s: status %d and %d bytes from %q", path, p.status, len(p.body), p.server)
		}
	}

	s.show(table)
	s.checks = append(s.checks, verdict("static servers send pictures, CSS and JS", wrong, fmt.Sprintf("%d files, byte for byte",
		len(staticFiles))))
	s.check("the client verifies the certificate", "true", strconv.FormatBool(len(p.tls.VerifiedChains) > 0), tls.VersionName(p.tls.Version))
	s.check("PHP sees HTTPS and the client's address", s.phpPage(1), p.body, s.lab.Topology.Addr(lab.Client, lab.V4).String())
}

// phpPage returns what PHP sends the client on its nth visit.
func (s *proxyStage) phpPage(n int) string {
	return fmt.Sprintf("visit %d of %v by https\n", n, s.lab.Topology.Addr(lab.Client, lab.V4))
}

func (s *proxyStage) keepByCookie(ctx context.Context) {
	const visits = 6
	s.heading("A cookie keeps the visitor on the server that has the PHP session")

	v := s.newVisitor(lab.Client)
	table := Table{Columns: []string{"proxy", "server", "page"}}
	proxies, servers := map[string]bool{}, map[string]bool{}
	counted := 0 // visits that the session has counted right
	for n := range visits {
		p, err := v.get(ctx, "/index.php")
		s.err = err
		if err != nil {
			return
		}

		table.Rows = append(table.Rows, []string{p.proxy, p.server, strings.TrimSpace(p.body)})
		proxies[p.proxy] = true
		servers[p.server] = true

		if p.body == s.phpPage(n+1) {
			counted++
		}
	}

	s.show(table)
	const summary = "proxies %d, servers %d, visits %d"
	s.check("the session holds across both proxies", fmt.Sprintf(summary, len(proxyNodes), 1, visits), fmt.Sprintf(summary, len(proxies), len(servers), counted),
		fmt.Sprintf("%d visits, all on %s", visits, table.Rows[0][1]))
}

func (s *proxyStage) guardByNetwork(ctx context.Context) {
	const path = "/admin/index.php"
	s.heading("Only 203.0.113.0/24 may open /admin")

	table := Table{Columns: []string{"from", "URL", "status", "proxy"}}
	var want, got []int
	for _, from := range []struct {
		node   string
		status int
	}{{lab.Client, http.StatusOK}, {lab.Gate, http.StatusForbidden}} {
		for range proxyNodes {
			p, err := s.newVisitor(from.node).get(ctx, path)
			s.err = err
			if err != nil {
				return
			}

			table.Rows = append(table.Rows, []string{p.from, siteURL + path, strconv.Itoa(p.status), p.proxy})
			want = append(want, from.status)
			got = append(got, p.status)
		}
	}

	s.show(table)
	s.check("one network is allowed, another refused", fmt.Sprint(want), fmt.Sprint(got), "200 and 403")
}

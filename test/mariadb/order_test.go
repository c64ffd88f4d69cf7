package mariadb_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// takeOrders lets the director order a failover on the node.
func (n *node) takeOrders() {
	n.in(lab.Director, "drover", "machines", "key", n.folder)
	conf := filepath.Join(n.folder, "keepalived.conf")
	text, err := os.ReadFile(conf)
	n.must(err)
	n.must(os.WriteFile(conf, fmt.Appendf(text, "drover {\nmachines {\nkey_file %s/director.key\n}\n}\n", n.folder), 0o600))
	n.in(lab.Director, "drover", "reload")
	n.write("drover.conf", n.read("drover.conf")+fmt.Sprintf("directors {\nkey_file %s/agent.key\nname %s\ndrain_timeout 0\nallow failover\n}\n",
		n.folder, n.name))
	n.in(n.host, "drover", "agent", "reload")
	n.await("the director to reach the agent", func() bool { return strings.Contains(n.api("/v1/orders"), `"failover"`) })
}

// api calls the director's API with curl's options, and returns the answer.
func (s *site) api(path string, options ...string) string {
	socket := strings.TrimSpace(s.in(lab.Director, "drover", "api", "socket"))
	return s.in(lab.Director, append([]string{"curl", "-s", "--unix-socket", socket, "http://drover" + path}, options...)...)
}

func (n *node) checkFailover() string {
	return n.api("/v1/orders/failover/check", "-d", fmt.Sprintf(`{"machine":%q}`, n.name))
}

// orderFailover has the director order a failover, and waits for its end.
func (n *node) orderFailover() {
	n.t.Helper()

	n.contains(n.api("/v1/orders/failover", "-d", fmt.Sprintf(`{"id":"1","machine":%q}`, n.name)), `"state"`)
	n.await("the order to end", func() bool {
		orders := n.api("/v1/orders")
		return strings.Contains(orders, `"state":"done"`) || strings.Contains(orders, `"state":"failed"`)
	})

	n.contains(n.api("/v1/orders"), `"moved"`)
}

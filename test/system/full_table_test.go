package system

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowFullTable: far more NAT requests than the table has entries all get their answers, because closed connections
// give way. Open ones stay, although they are the oldest.
func TestSlowFullTable(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.NAT, Family: lab.V4})
	c.run(lab.Director, "drover datapath load --connections 1000")
	c.balance(lab.V4, lab.Servers...)

	sessions := c.openAll(lab.V4, 100)
	c.servers(lab.V4, 2577)

	for _, s := range sessions {
		if err := s.post(10); err != nil {
			t.Errorf("an established connection: %v", err)
		}
	}

	t.Logf("%d evictions, %d SYNs dropped", c.status().Evicted, c.counter("drop", "table_full"))
	if status := c.run(lab.Director, "drover datapath status"); !strings.Contains(status, "evicted") {
		t.Errorf("the status shows no evictions:\n%s", status)
	}

	c.run(lab.Director, "drover audit")
}

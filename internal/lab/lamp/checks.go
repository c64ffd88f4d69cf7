package lamp

import (
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// checks verifies the site after the demo: every server has the confirmed orders, replication is healthy, and the files
// are equal.
func (p *play) checks(ctx context.Context, confirmed []string) []demo.Check {
	var all []demo.Check
	add := func(name, detail string, err error) {
		if err != nil {
			detail = err.Error()
		}
		all = append(all, demo.Check{Name: name, OK: err == nil, Detail: detail})
	}

	for _, node := range lab.Servers {
		add(node+" has every confirmed order, once", fmt.Sprintf("%d orders", len(confirmed)), p.HasOrders(ctx, node, confirmed))
	}

	for _, c := range []struct{ name, command string }{
		{"replication is healthy", "drover mariadb status"},
		{"all servers have the same files", "drover files diff"},
	} {
		add(c.name, c.command, p.Until(ctx, "rs1", c.command))
	}

	return all
}

// HasOrders waits until the shop's database on node holds the orders with these tokens. It returns an error if, at the
// timeout, one of them is missing or any order is stored twice.
func (s Site) HasOrders(ctx context.Context, node string, tokens []string) error {
	return Await(ctx, func() error {
		out, err := s.Type(ctx, node, `mariadb -Ne 'SELECT token FROM shop.orders'`)
		if err != nil {
			return err
		}
		return compareOrders(tokens, strings.Fields(out))
	})
}

// compareOrders compares the orders that the shop confirmed with the orders in the database (stored). It returns an
// error if a confirmed order is missing, or an order is stored twice. A stored order that was never confirmed is fine:
// its answer may have been lost.
func compareOrders(confirmed, stored []string) error {
	have := map[string]bool{}
	for _, token := range stored {
		have[token] = true
	}

	lost := 0
	doubled := len(stored) - len(have)

	for _, token := range confirmed {
		if !have[token] {
			lost++
		}
	}

	if lost+doubled > 0 {
		return fmt.Errorf("%d of %d lost, %d doubled", lost, len(confirmed), doubled)
	}

	return nil
}

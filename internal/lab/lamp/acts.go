package lamp

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// An act defines one Scene of the demo: its texts, and the function that carries it out.
type act struct {
	title, story, outcome string
	do                    func(*play, context.Context) error // returns at the outcome
	after                 func(*play, context.Context) error // if set, it runs when the visitors have left
	revive                string                             // the machine to boot afterwards
}

var acts = []act{
	{
		title:   "Save a page",
		outcome: "rs2 and rs3 serve it",
		do:      (*play).savePage,
		story:   "A page is saved on rs1 and read from the other servers.",
	},
	{
		title:   "Kill the primary",
		outcome: "the shop takes orders again",
		do:      (*play).killPrimary,
		after:   (*play).showSuccessors,
		revive:  "rs1",
		story:   "rs1 loses power: the database's primary, the origin of the code, and a web\nserver. Nobody types anything.",
	},
	{
		title:   "Move the database",
		outcome: "rs1 is the primary",
		do:      (*play).moveDatabase,
		story:   "rs1 has rejoined by itself. The primary moves back while orders come in. New\nconnections wait at the director meanwhile.",
	},
	{
		title:   "Kill the director",
		outcome: "director2 has the VIPs",
		do:      (*play).killDirector,
		revive:  "director1",
		story:   "director1 loses power. It carries both the web and the database connections.",
	},
	{
		title:   "Drop a table",
		outcome: "the table is back",
		do:      (*play).dropTable,
		story: "Somebody drops the orders. The backup is older than all of them, so they come\n" +
			"from the binary logs, up to the second before. An order from the very second of\n" +
			"the DROP would be missing; these visitors place none in that second.",
	},
}

func (p *play) savePage(ctx context.Context) error {
	if err := p.show(ctx, "rs1", `echo 'Sale, says <?= gethostname();' >/var/www/shop/public/sale.php`); err != nil {
		return err
	}

	for _, node := range lab.Servers[1:] {
		address := p.Topology.Addr(node, lab.V4)
		want := "Sale, says " + node
		err := Await(ctx, func() error {
			page, err := p.BrowserAt(address).Get(ctx, Shop+"/sale.php")
			if err == nil && page.Body != want {
				err = fmt.Errorf("%s answers %q", node, page.Body)
			}
			return err
		})
		if err != nil {
			return err
		}

		p.audience.Show(demo.Command{
			Node:   lab.Client,
			Line:   fmt.Sprintf("GET http://%v/sale.php", address),
			Output: want,
		})
	}

	return nil
}

func (p *play) moveDatabase(ctx context.Context) error {
	if err := p.show(ctx, "rs1", "drover files move-origin shop rs1"); err != nil {
		return err
	}
	p.happened = time.Now()
	return p.show(ctx, "rs1", "drover mariadb switchover --to rs1")
}

// webPoolHasRS1 is a shell test that succeeds on a director that sends web requests to the real server rs1.
const webPoolHasRS1 = `[[ $(drover ipvsadm -Ln -t 192.0.2.100:80) = *192.0.2.11:80* ]]`

// hasVIP is a shell test that succeeds on the director that holds the VIP.
const hasVIP = `[[ $(ip address show dev eth0) = *192.0.2.100/* ]]`

// originMoved is a shell test that succeeds on a server that has accepted another origin of the shop's code than rs1.
const originMoved = `drover files status --json shop | grep -E '"origin": *"rs[23]"'`

func (p *play) killPrimary(ctx context.Context) error {
	if err := p.powerOff(ctx, "rs1"); err != nil {
		return err
	}
	return p.awaitOrders(ctx, 1)
}

// showSuccessors shows which servers have taken over from rs1.
func (p *play) showSuccessors(ctx context.Context) error {
	if err := p.Until(ctx, "rs2", originMoved); err != nil {
		return err
	}
	return p.show(ctx, "rs2", "drover mariadb status | sed -n 1,6p")
}

// awaitReady waits until the site could lose any one machine.
func (s Site) awaitReady(ctx context.Context) error {
	return s.Until(ctx, "rs1", "drover cluster status --check; drover mariadb status --check; drover files diff")
}

func (p *play) killDirector(ctx context.Context) error {
	if err := p.Until(ctx, "director1", hasVIP); err != nil {
		return err
	}

	if err := p.powerOff(ctx, "director1"); err != nil {
		return err
	}

	return p.Until(ctx, "director2", hasVIP)
}

func (p *play) powerOff(ctx context.Context, node string) error {
	p.showLab("stop", node)
	p.happened = time.Now()
	return p.StopServer(ctx, node)
}

// revive boots a machine, and waits until director1 has the VIP and the site is whole again. The
// machine's systemd units bring it back into service without any command.
func (p *play) revive(ctx context.Context, node string) error {
	p.showLab("start", node)
	p.audience.Show(demo.Waiting{Text: node + " is booting"})

	if err := p.StartServer(ctx, node); err != nil {
		return err
	}

	if err := p.AwaitBoot(ctx, node); err != nil {
		return err
	}

	if err := p.Until(ctx, "director1", hasVIP+"\n"+webPoolHasRS1); err != nil {
		return err
	}

	return p.awaitReady(ctx)
}

func (p *play) showLab(verb, node string) {
	p.audience.Show(demo.Command{
		Node: "host",
		Line: fmt.Sprintf("drover lab %s --name %s %s", verb, p.Config.Name, node),
	})
}

func (p *play) dropTable(ctx context.Context) error {
	p.crowd.browsing.Store(true)

	err := Await(ctx, func() error {
		if p.crowd.ordering.Load() > 0 {
			return errors.New("an order is still on its way")
		}
		return nil
	})
	if err != nil {
		return err
	}

	before := time.Now().UTC().Truncate(time.Second) // the machines' time zone
	time.Sleep(time.Until(before.Add(time.Second)))
	p.happened = time.Now()

	if err := p.show(ctx, "rs1", `mariadb -e 'DROP TABLE shop.orders'; date +%T`); err != nil {
		return err
	}

	p.crowd.browsing.Store(false)
	return p.show(ctx, "rs1", "drover backup restore --table shop.orders --to "+before.Format(time.TimeOnly))
}

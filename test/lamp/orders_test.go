//go:build lamp

package lamp

import (
	"fmt"
	"os/exec"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// giveOrders switches the database over and restores from the browser, on a site of two machines. The console is rs2's.
func giveOrders(t *testing.T, s lamp.Site, console string) {
	act := func(name string, env ...string) {
		t.Helper()

		t.Log("in the browser:", name)
		browser := exec.CommandContext(t.Context(), "node", "test/lamp-orders.ts", name)
		browser.Dir = "../../web"
		browser.Env = append(append(browser.Environ(), "CONSOLE="+console, "PASSWORD=correct horse battery", "TMPDIR="+t.TempDir()), env...)
		if out, err := browser.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}

	until := func(node, commands string) {
		t.Helper()
		must.NoError(t, s.Until(t.Context(), node, commands))
	}

	run(t, s, "rs1", "sed -i 's/ allow /#allow /' /etc/drover/drover.conf; drover agent reload")
	act("notAllowed")
	run(t, s, "rs1", "sed -i 's/#allow / allow /' /etc/drover/drover.conf; drover agent reload")

	check := func(machine, to, want string) {
		t.Helper()
		until("rs2", fmt.Sprintf(`curl -s --unix-socket $(drover api socket) -d '{"machine":%q,"to":%q}' http://drover/v1/orders/switchover/check |
			tee >(cat >&2) | grep '%s'`, machine, to, want))
	}

	check("rs2", "rs1", "rs2 is not the primary")
	check("rs1", "rs9", "expected one of rs1, rs2")
	run(t, s, "rs1", `systemd-run --unit=restore sh -c '(echo "DO GET_LOCK(\"drover_restore\", 60);"; sleep infinity) | mariadb'`)
	check("rs1", "rs2", "a restore is writing")
	run(t, s, "rs1", "systemctl stop restore")
	run(t, s, "rs2", "drover server disable 192.0.2.12")
	check("rs1", "rs2", "it is disabled in")
	act("maintenance")
	order(t, s.Browser()) // rs1 serves alone, reads included
	run(t, s, "rs1", `test "$(drover mariadb switchover 2>&1 | grep -c 'would send no writes to rs2')" = 1`)
	run(t, s, "rs2", "drover server enable 192.0.2.12")
	check("rs1", "rs2", "transactions_behind")

	act("switchover")
	run(t, s, "rs2", `test $(mariadb -Ne 'SELECT @@read_only+0') = 0; drover changes --json | grep 'gave rs1 an order: switch'`)
	run(t, s, "rs1", `test $(grep -c '"user":"admin".*new disk.*over to rs2' /var/lib/drover-agent/agent/audit.jsonl) = 1`)

	const products = "mariadb -Ne 'SELECT * FROM shop.products' | md5sum"
	want := run(t, s, "rs2", `mariadb -e "UPDATE shop.products SET name=CONCAT('new ', name)"; `+products)
	moment := time.Now().In(time.FixedZone("the browser's", 8*60*60))

	time.Sleep(time.Second) // the mistake belongs to a later second
	run(t, s, "rs2", "mariadb -e 'SET foreign_key_checks=0; DELETE FROM shop.products'")

	// The restore waits, as it would for a backup, until the browser and its director are gone.
	const lock = " /var/lib/drover-agent/backup/change.lock "
	run(t, s, "rs2", "systemd-run --unit=busy flock"+lock+"sh -c 'touch /run/busy; sleep infinity'")
	until("rs2", "test -e /run/busy")
	act("startCopy", "MOMENT="+moment.Format("2006-01-02T15:04:05"))
	run(t, s, "rs2", "systemctl stop drover; systemctl stop busy")
	until("rs1", "drover logs | grep 'has finished an order: restore'")
	run(t, s, "rs2", `systemctl start drover; test $(mariadb -Ne 'SELECT COUNT(*) FROM shop.products') = 0`)
	until("rs2", "test $(drover status | tee >(cat >&2) | grep -cE ':3306 +stands by') = 2")
	act("replace")
	until("rs1", products+" | grep -F '"+want+"'")

	const style = " /var/www/shop/public/style.css"
	run(t, s, "rs1", "rm"+style)
	until("rs2", "test ! -e"+style)
	act("folderInChinese")
	until("rs2", "test -s"+style)
	order(t, s.Browser())
}

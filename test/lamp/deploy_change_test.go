//go:build lamp

package lamp

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// writingPage stores a row through WordPress's own connection, which retries nothing.
const writingPage = `mariadb -e 'CREATE TABLE IF NOT EXISTS blog.visits (id VARCHAR(99) PRIMARY KEY)'
cat >/var/www/blog/visit.php <<'END'
<?php
define('SHORTINIT', true);
require 'wp-load.php';
if (!$wpdb->insert('visits', ['id' => $_GET['id']])) {
    http_response_code(500);
}
END
drover files sync`

// machineState prints what a run without changes must leave alone: files with their times, and the
// processes of services.
const machineState = `find /etc /usr/sbin/drover /var/lib/drover/deploy -type f -printf '%p %T@\n' | sort
systemctl show --property MainPID drover drover-agent drover-console apache2 mariadb`

// whileVisited types commands while a visitor writes rows. No request may fail, and node must have every row.
func whileVisited(t *testing.T, s lamp.Site, node, commands string) string {
	t.Helper()

	ctx, stop := context.WithCancel(t.Context())
	var visiting sync.WaitGroup

	var failures []string
	prefix := time.Now().UnixNano()
	rows := 0
	slowest := time.Duration(0)
	visiting.Go(func() {
		for b, ticks := s.Browser(), time.Tick(50*time.Millisecond); ctx.Err() == nil; <-ticks {
			began := time.Now()
			id := fmt.Sprintf("%d-%d", prefix, rows+len(failures))
			if _, err := b.Get(t.Context(), vipURL+"/visit.php?id="+id); err != nil {
				failures = append(failures, fmt.Sprintf("%s: %v", began.Format("15:04:05.000"), err))
			} else {
				rows++
			}

			slowest = max(slowest, time.Since(began))
		}
	})

	out, err := tryDeploy(t, s, commands)
	stop()
	visiting.Wait()
	t.Logf("%d requests, %d failed, the slowest took %v", rows+len(failures), len(failures), slowest)
	must.NoError(t, err)
	if len(failures) > 0 || rows == 0 {
		t.Fatalf("failed requests:\n%s", strings.Join(failures, "\n"))
	}

	awaitSuccess(t, s, node, fmt.Sprintf(`[ $(mariadb -NBe "SELECT COUNT(*) FROM blog.visits WHERE id LIKE '%d-%%'") = %d ]`, prefix, rows))
	return out
}

func awaitSuccess(t *testing.T, s lamp.Site, node, commands string) {
	t.Helper()
	must.NoError(t, lamp.Await(t.Context(), func() error {
		_, err := s.Type(t.Context(), node, commands)
		return err
	}))
}

// changeDeployed goes on with README's site: a hand edit stops a run, and the spare replaces the
// first machine, which is primary, origin, MASTER and voter. A run after that changes nothing.
func changeDeployed(t *testing.T, s lamp.Site) {
	run(t, s, "rs1", writingPage)
	run(t, s, lab.Client, `sed -i 's/^machine 192.0.2.11 name rs1/machine 192.0.2.14/' site.conf`)

	run(t, s, "rs2", "echo '# mine' >>/etc/keepalived/keepalived.conf")
	out, err := tryDeploy(t, s, "drover deploy apply")
	if err == nil {
		t.Fatal("apply has ignored a hand edit")
	}
	expectText(t, out, "rs2: .*\n +/etc/keepalived/keepalived.conf was edited by hand")
	run(t, s, "rs4", "! command -v drover")
	run(t, s, "rs2", "grep -q mine /etc/keepalived/keepalived.conf; sed -i /mine/d /etc/keepalived/keepalived.conf")

	expectText(t, whileVisited(t, s, "rs4", "drover deploy apply"), "drover deploy rotate")
	expectClosed(t, s, "100:tcp:80")
	expectMachines(t, s, "rs2", "rs3", "rs4")
	expectRetired(t, s, "rs1")
	expectUnchanged(t, s, "rs2", "rs3", "rs4")
}

// expectMachines checks that exactly these machines are the cluster's, and that each serves the
// site and trusts only the others.
func expectMachines(t *testing.T, s lamp.Site, nodes ...string) {
	t.Helper()

	got := run(t, s, nodes[0], `drover cluster status | awk '$2 ~ /^m-/ {print $3}' | sort`)
	var want []string
	for _, node := range nodes {
		want = append(want, s.Topology.Addr(node, lab.V4).String())
		page, err := s.BrowserAt(s.Topology.Addr(node, lab.V4)).Get(t.Context(), vipURL+"/")
		if err != nil || page.Status != http.StatusOK {
			t.Errorf("%s answers %d, %v", node, page.Status, err)
		}
		run(t, s, node, fmt.Sprintf("[ $(grep -c drover-files: .ssh/authorized_keys) = %d ]", len(nodes)-1))
	}

	if diff := cmp.Diff(want, strings.Fields(got)); diff != "" {
		t.Errorf("the cluster's machines (-want +got):\n%s", diff)
	}

	awaitSuccess(t, s, nodes[0], "drover mariadb status --check")
}

// expectRetired checks that a removed machine has no VIP and runs no Drover, but has its data.
func expectRetired(t *testing.T, s lamp.Site, node string) {
	t.Helper()
	if left := run(t, s, node, "ip -o address | grep '192.0.2.10[012]' || true; pgrep -a 'drover|mariadbd' || true"); left != "" {
		t.Errorf("%s still has:\n%s", node, left)
	}
	run(t, s, node, "ls /var/www/blog/wp-config.php /var/lib/mysql/blog")
	run(t, s, node, "test ! -e /srv/backups/.ssh/authorized_keys")
}

func expectUnchanged(t *testing.T, s lamp.Site, nodes ...string) {
	t.Helper()

	state := func() (all []string) {
		for _, node := range nodes {
			all = append(all, run(t, s, node, machineState))
		}
		return all
	}

	before := state()
	expectText(t, deploy(t, s, "drover deploy apply --json 2>/dev/null"), `(?s)^\{\s+"outcome": "unchanged".*"plan": \[\]`)
	if diff := cmp.Diff(before, state()); diff != "" {
		t.Errorf("a second run has changed (-before +after):\n%s", diff)
	}
}

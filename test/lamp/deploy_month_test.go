//go:build lamp

package lamp

import (
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

// secretsState prints what rotate must replace, each on a line.
const secretsState = `sha256sum /etc/drover/{sync.key,mariadb.secret,backup.ssh} /var/lib/drover-agent/files/id_ed25519 /var/www/blog/wp-config.php /var/www/sites/wiki/database.ini
grep drover-files .ssh/authorized_keys`

// cachedSettings is a copy of the database's password in a release, as Laravel's build leaves one.
const cachedSettings = "/var/www/releases/site_wiki/releases/2/app/.cached"

// offerUpdates packs two installed packages again, and offers them as later versions. Their scripts restart the servers.
const offerUpdates = `for name in apache2 mariadb-server; do
    mkdir -p $name/DEBIAN
    for file in $(dpkg --listfiles $name); do [ ! -f "$file" ] || echo ".$file"; done | tar -c -C / -T - | tar -x -C $name
    for file in /var/lib/dpkg/info/$name.{conffiles,p*inst,p*rm}; do cp "$file" "$name/DEBIAN/${file##*.}"; done
    dpkg --status $name | sed '/^Status:/d; /^Conffiles:/d; /^ \//d; /^Version:/s/$/+update/' >$name/DEBIAN/control

    deb=/var/local/debian/$name.deb
    dpkg-deb -Znone --build $name $deb
    {
        dpkg-deb --field $deb
        printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' $name.deb "$(stat -c %s $deb)" "$(sha256sum $deb)"
    } >>/var/local/debian/Packages
done`

// TestSoakDeployFirstMonth types the guide's page while visitors post, and looks at what each block has done.
func TestSoakDeployFirstMonth(t *testing.T) {
	blocks := manual.Scripts(t, "../../docs/guide/first-month.md")
	keygen, err := exec.LookPath("age-keygen")
	must.NoError(t, err)

	s := bareMachines(t, "month", 3, debian.Bookworm, true)
	defer logsOnFailure(t, s)

	copyFolder(t, s, lab.Client, keygen)
	deploy(t, s, twoCommands("--app wordpress", 3))
	in := startReceivers(t, s)
	in.serveTLS(t, s, "blog", "your password")

	visitors := startPosting(t, s)
	next := func(pattern string) {
		t.Helper()
		block := blocks[0]
		blocks = blocks[1:]
		expectText(t, deploy(t, s, block), pattern)
		visitors.expectNoFailure(block)
		in.expectNoIncident(t, block)
	}

	next(`(?s)All is well.*rs3: .*"[A-Z]+ /.*PHP 8.*rs3: .*load average`)
	run(t, s, "rs3", "mv /srv/backups/site /srv/backups/moved")
	expectText(t, deploy(t, s, "! drover deploy status"), "rs1 can't list any backup")
	run(t, s, "rs3", "mv -T /srv/backups/moved /srv/backups/site")
	next("mail to you@example.org: accepted")
	deploy(t, s, `drover deploy test-alerts; drover deploy run --on rs3 -- php -r 'exit(mail("a@example.org", "From PHP", "") ? 0 : 1);'`)

	for _, pattern := range []string{`Subject: \[rs1\] This is a test`, `hook {"director":"rs2".*This is a test`, "Subject: From PHP"} {
		expectText(t, in.text(), pattern)
	}

	next("restore proven")
	run(t, s, "rs3", "ls /mnt/rs3-*/*-full-*/files.tar.zst.age")
	run(t, s, "rs1", `[ -z "$(runuser -u www-data -- grep -rlsE 'your password|example.org/hook|AGE-SECRET' /etc/drover /etc/keepalived /etc/msmtprc /var/lib/drover)" ]`)
	next("The site is up")
	expectText(t, deploy(t, s, `drover deploy run --all -- php -r 'echo bcadd(1, 2), ini_get("memory_limit");'`), `^(rs.: 3256M\n){3}$`)
	next(`(?s)take a backup.*migrated\n.*Release 2 is live`)
	onAllServers(t, s, vipURL+"/migrate.php", http.StatusOK, "")
	next(`Release 1 is live.*\nOnly the code`)
	onAllServers(t, s, vipURL+"/migrate.php", http.StatusNotFound, "")
	next("Release 2 is live")
	onAllServers(t, s, "http://wiki.example.org/", http.StatusOK, "Our wiki")
	expectFailedJobAlerts(t, s, in)

	run(t, s, "rs1", "drover files rollback site_wiki-releases")
	run(t, s, "rs3", "systemctl stop drover-backup-copy.timer")
	expectText(t, deploy(t, s, "! drover deploy status"), `(?s)rs1: release 1 of wiki.example.org is current, but.*rs3: the timer`)
	expectText(t, deploy(t, s, "drover deploy apply; drover deploy status"), "All is well")
	visitors.expectNoFailure("the repair")
	expectFullDiskDrains(t, s, in)
	visitors.takeFailures() // the primary database needs /tmp too

	before := run(t, s, "rs1", secretsState+"\ncp /var/www/sites/wiki/database.ini old.ini")
	run(t, s, "rs1", "install -m 640 -g www-data old.ini "+cachedSettings)
	run(t, s, lab.Client, "drover deploy run --all --root -- touch /run/old")
	for _, node := range lab.Servers {
		run(t, s, node, offerUpdates)
	}

	next(`(?s)Nothing to change.*updated and rebooted.*keys are new`)
	run(t, s, lab.Client, "drover deploy run --all --root -- test ! -e /run/old")
	expectText(t, deploy(t, s, "drover deploy run --all -- dpkg-query -W apache2 mariadb-server"), `^(rs.: \S+\s\S+\+update\n){6}$`)

	for line := range strings.Lines(run(t, s, "rs1", secretsState)) {
		if strings.Contains(before, strings.TrimSpace(line)) {
			t.Errorf("rotate has left: %s", line)
		}
	}

	expectText(t, run(t, s, "rs1", `mariadb -h 192.0.2.101 -u site_wiki -p$(sed -n 's/^password = //p' old.ini) || true`), "Access denied")
	run(t, s, "rs3", "cmp /var/www/sites/wiki/database.ini "+cachedSettings)

	minutes := strings.Fields(run(t, s, lab.Client, `drover deploy logs cron -n 999 | sed -n 's/^.*T\(..:..\):.*wordpress has ended with status 0/\1/p' | sort`))
	if len(minutes) == 0 || len(slices.Compact(slices.Clone(minutes))) < len(minutes) {
		t.Errorf("the job has run at %v, want once a minute", minutes)
	}

	visitors.stop()
	visitors.expectNothingLost(lab.Servers...)

	next(`(?s)This stays:.*/var/www/blog.*/var/lib/mysql.*/srv/backups/site on rs3`)
	for _, node := range lab.Servers {
		awaitSuccess(t, s, node, "! pgrep -x drover") // a job ends when it has lost its lock
		expectRetired(t, s, node)
		run(t, s, node, `[ -z "$(grep drover .ssh/authorized_keys; ls -d /etc/cron.d/drover* /etc/msmtprc /var/lib/drover-cluster 2>/dev/null)" ]`)
	}

	if len(blocks) > 0 {
		t.Errorf("not typed: %s", blocks)
	}
}

// expectFullDiskDrains fills /tmp on one server, and then on all. The last one stays in the pool, and the owner gets an alert.
func expectFullDiskDrains(t *testing.T, s lamp.Site, in *inbox) {
	serving := func(n int) {
		awaitSuccess(t, s, "rs1", fmt.Sprintf("[ $(drover ipvsadm -Ln -t 192.0.2.100:80 | grep -c 'Route *1 ') = %d ]", n))
	}
	for i, node := range lab.Servers {
		run(t, s, node, "mount -o remount,size=16m /tmp; head -c 20M /dev/zero >/tmp/ballast || true")
		awaitSuccess(t, s, "rs1", `drover status | grep "`+node+` can't write to /tmp"`)
		serving(max(1, 2-i))
	}

	in.awaitIncident(t, status.IncidentOpened)
	expectText(t, in.text(), "hook .*can't write to /tmp")

	for _, node := range lab.Servers {
		run(t, s, node, "rm /tmp/ballast; mount -o remount,size=1g /tmp")
	}

	serving(3)
	in.awaitIncident(t, status.IncidentResolved)
}

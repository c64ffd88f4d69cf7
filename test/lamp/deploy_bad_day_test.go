//go:build lamp

package lamp

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

// vault is the machine with the backups' second place.
const vault = "rs6"

// goodDays give the site all that a restore must bring back. The key comes with the second place, after plain backups.
const goodDays = `age-keygen -o backup.key
echo http://` + ownerAddress + `/hook >hook
mkdir wiki blog
echo '<?php $c = parse_ini_file(__DIR__ . "/../database.ini", false, INI_SCANNER_RAW);
echo (new mysqli($c["writer"], $c["user"], $c["password"], $c["database"]))->query("SELECT DATABASE()")->fetch_column();' >wiki/index.php
cat >>site.conf <<'END'
alert_webhook generic hook
site wiki {
    domain wiki.example.test
    folder wiki
}
backup {
    key_file backup.key
    copy ssh://root@192.0.2.16/srv/vault
}
END
drover deploy apply
drover deploy run -- tar -c --exclude={uploads,js,images,fonts,'*-rtl*'} . | tar -x -C blog
for version in good bad; do
    echo "<?php return '$version';" >blog/version.php
    drover deploy release blog --drop-files
done`

const colleague = `mkdir colleague
cp -r site.conf backup.key hook wiki colleague
cd colleague
echo 'cron tick "* * * * *" "hostname >>wp-content/uploads/ticks; cat version.php >>wp-content/uploads/ticks"' >>site.conf
drover deploy apply`

const vaultState = "find /srv/vault -printf '%p %T@ %s\\n' | sort | md5sum"

// TestSoakDeployBadDay types the guide's page while visitors post. It destroys the site's three machines.
func TestSoakDeployBadDay(t *testing.T) {
	blocks := manual.Scripts(t, "../../docs/guide/bad-day.md")
	keygen, err := exec.LookPath("age-keygen")
	must.NoError(t, err)

	s := bareMachines(t, "badday", 6, debian.Bookworm, true)
	defer logsOnFailure(t, s)

	next := func(pattern string) {
		t.Helper()
		expectText(t, deploy(t, s, blocks[0]), pattern)
		blocks = blocks[1:]
	}

	copyFolder(t, s, lab.Client, keygen)
	deploy(t, s, twoCommands("--app wordpress", 3))
	in := startReceivers(t, s)
	run(t, s, "rs1", statePage)
	visitors := startPosting(t, s)

	allowVault(t, s, "rs3")
	deploy(t, s, goodDays)
	run(t, s, vault, `[ -z "$(find /srv/vault -name '*.zst')" ]`)

	deploy(t, s, colleague)
	expectText(t, deploy(t, s, "! drover deploy apply"), `(?s)- cron tick .*older than`)
	next(`(?s)Yours is in\s+site.conf.1.*Nothing to change`)
	visitors.expectNoFailure("the good days")

	run(t, s, "rs1", "systemctl stop ssh.service ssh.socket || true")
	expectText(t, deploy(t, s, "! drover deploy rollback"), "only be ssh that fails")

	// rs1 is MASTER, primary and origin.
	must.NoError(t, s.StopServer(t.Context(), "rs1"))
	awaitSuccess(t, s, "rs2", "drover files status blog-releases | grep 'origin rs[23]'; curl -fsm 5 http://192.0.2.12/")
	visitors.takeFailures()

	next(`(?s)Release 2 is live.*rs1 gets no visitors`)
	visitors.expectNoFailure("the rollback")

	// With this period, the agent suspends expiry after a minute instead of an hour.
	run(t, s, "rs2", "mariadb -e 'SET GLOBAL binlog_expire_logs_seconds=600'")
	awaitSuccess(t, s, lab.Client, "{ drover deploy status || true; } | grep 'rs2 keeps all binary logs'")

	must.NoError(t, s.StartServer(t.Context(), "rs1"))
	expectOnlyVersion(t, s, vipURL, "good", "rs1")
	awaitSuccess(t, s, lab.Client, "drover deploy apply --check; drover deploy status")
	awaitSuccess(t, s, "rs2", "mariadb -Ne 'SELECT @@binlog_expire_logs_seconds' | grep -x 600")

	expectText(t, deploy(t, s, "! drover deploy restore"), "needs bare machines")
	expectText(t, deploy(t, s, `sed 's/^\(machine 192.0.2.1\)1/\14/; s/^\(machine 192.0.2.1\)3/\15/; /^machine 192.0.2.12/d' site.conf >same.conf
! drover deploy restore -f same.conf`), "The VIP 192.0.2.100 is in use")

	posts, uploads := destroyAfterACopy(t, s, visitors)
	allowVault(t, s, "rs5")
	before := run(t, s, vault, vaultState)
	messages := in.text()

	next(`(?s)The site is restored.*the database as of.*On hold`)
	expectRestored(t, s, posts, uploads)
	run(t, s, lab.Client, "drover deploy apply --check; drover deploy run --all --root -- test ! -e /etc/cron.d/drover-site")
	expectText(t, deploy(t, s, "! drover deploy status"), "on hold")

	if run(t, s, vault, vaultState) != before || in.text() != messages {
		t.Error("the restore has written to the second place, or has sent an alert")
	}

	next(`(?s)send a test alert.*keys are new`)
	awaitSuccess(t, s, "rs4", "grep 'rs[45]' /var/www/blog/wp-content/uploads/ticks")
	expectText(t, deploy(t, s, "drover deploy status; drover deploy rollback"), `(?s)All is well.*Release 1 is live`)
	expectUnrotatedLogsNamed(t, s)

	if len(blocks) > 0 {
		t.Errorf("not typed: %s", blocks)
	}
}

// expectUnrotatedLogsNamed checks that status names a timer of logrotate that is stopped, and not one that the owner has masked.
// It also names a run that has failed.
func expectUnrotatedLogsNamed(t *testing.T, s lamp.Site) {
	run(t, s, "rs4", "systemctl stop logrotate.timer")
	run(t, s, "rs5", "systemctl mask --now logrotate.timer")

	if status := deploy(t, s, "drover deploy status"); !strings.Contains(status, "logs on rs4") || strings.Contains(status, "logs on rs5") {
		t.Error("status must name the logs of rs4 alone")
	}

	deploy(t, s, "drover deploy apply; [ $(drover deploy status | grep -c 'Nothing rotates') = 0 ]")

	run(t, s, "rs4", "cp /etc/logrotate.d/apache2 /etc/logrotate.d/twice; ! systemctl start logrotate")
	if status := deploy(t, s, "drover deploy status"); !strings.Contains(status, "logrotate has failed on rs4") {
		t.Error("status must name the failed run of logrotate on rs4")
	}
	run(t, s, "rs4", "rm /etc/logrotate.d/twice; systemctl start logrotate")
}

// allowVault lets root on a machine log in to the vault.
func allowVault(t *testing.T, s lamp.Site, node string) {
	key := run(t, s, node, `ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
ssh-keyscan 192.0.2.16 >>.ssh/known_hosts 2>/dev/null
cat .ssh/id_ed25519.pub`)
	run(t, s, vault, "mkdir -p /srv/vault; echo '"+strings.TrimSpace(key)+"' >>.ssh/authorized_keys")
}

// expectOnlyVersion asks through the VIP without a pause, until a machine that returns has answered. Each answer must come
// from this version of the code.
func expectOnlyVersion(t *testing.T, s lamp.Site, origin, version, node string) {
	t.Helper()

	client := webClient(s, "192.0.2.100")
	client.Timeout = 2 * time.Second

	for deadline, ticks := time.Now().Add(5*time.Minute), time.Tick(50*time.Millisecond); time.Now().Before(deadline); <-ticks {
		server, got, isAnswer := strings.Cut(bodyOf(client.Get(origin+"/which.php")), " serves ")
		if isAnswer && got != version {
			t.Fatalf("%s serves a visitor %s, and not %s", server, got, version)
		}
		if isAnswer && server == node {
			return
		}
	}

	t.Fatalf("%s gets no visitors", node)
}

// destroyAfterACopy cuts the power of the site's machines right after an hourly copy. It returns the posts and uploads that
// the copy must have.
func destroyAfterACopy(t *testing.T, s lamp.Site, visitors *posters) (posts, uploads []string) {
	uploads = strings.Fields(run(t, s, "rs3", "ls /var/www/blog/wp-content/uploads"))
	run(t, s, "rs3", "drover backup run incremental")

	time.Sleep(5 * time.Second) // for posts that only the binary logs have
	posts = visitors.acknowledged()
	time.Sleep(2 * time.Second)

	// This waits until the repository has the logs of that moment.
	run(t, s, "rs3", "drover backup restore --mariadb --dry-run --into /root/none --to "+time.Now().Format(time.RFC3339))
	run(t, s, "rs3", "systemctl start drover-backup-copy")

	for _, node := range lab.Servers {
		must.NoError(t, s.StopServer(t.Context(), node))
	}

	visitors.stop()
	t.Logf("the copy must have %d posts and %d uploads", len(posts), len(uploads))
	return posts, uploads
}

func expectRestored(t *testing.T, s lamp.Site, posts, uploads []string) {
	for _, node := range []string{"rs4", "rs5"} {
		for list, want := range map[string][]string{
			`mariadb -Ne "SELECT post_title FROM blog.wp_posts"`: posts,
			"ls /var/www/blog/wp-content/uploads":                uploads,
		} {
			got := strings.Fields(run(t, s, node, list))
			if lost := slices.DeleteFunc(slices.Clone(want), func(name string) bool { return slices.Contains(got, name) }); len(lost) > 0 {
				t.Errorf("%s on %s lacks %q", list, node, lost)
			}
		}
	}

	client := webClient(s, "192.0.2.110")
	for url, pattern := range map[string]string{
		"http://192.0.2.110/":          `href="http://192.0.2.110/[^"]*"[^>]*>Hello world!`,
		"http://192.0.2.110/which.php": " serves good$",
		"http://wiki.example.test/":    "^site_wiki$",
	} {
		expectText(t, bodyOf(client.Get(url)), pattern)
	}
}

//go:build lamp

package lamp

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/test/release"
)

var (
	seed      = flag.Uint64("seed", 1, "of TestSoakDeployYear and TestSoakGrowth")
	yearSteps = flag.Int("steps", 100, "how many steps TestSoakDeployYear draws")
)

// A year is a site, and what its owner has asked of it.
type year struct {
	*testing.T
	site   lamp.Site
	random *rand.Rand

	lines    map[string]string // what site.conf has besides that of init, by topic
	packages []string          // the extensions of PHP that a line has installed
	versions []string          // of the releases that are kept; the last is live
	spent    bool              // rs4 has been in the site

	primary string      // of the database, before the last fault
	moves   []time.Time // when it was seen to have changed, within failoverPeriod
}

// TestSoakDeployYear draws what happens to a site of 0.4.0 while visitors post. After each step and one more apply, the
// machines are what the file says, and no post is lost. Only a fault may fail a request.
func TestSoakDeployYear(t *testing.T) {
	old := release.Program(t, release.V040)
	s := bareMachines(t, "year", 4, debian.Bookworm, true)
	defer logsOnFailure(t, s)
	copyFolder(t, s, lab.Client, old)
	deploy(t, s, "PATH="+shell.Quote(filepath.Dir(old))+":$PATH\n"+twoCommands("--app wordpress --domain blog.example.test", 3))
	expectText(t, run(t, s, "rs3", "drover version"), `0\.4\.0`)
	run(t, s, "rs1", statePage)
	visitors := startPosting(t, s)
	startReceivers(t, s)
	deploy(t, s, yearFiles)
	visitors.expectNoFailure("the upgrade")

	y := &year{T: t, site: s, random: rand.New(rand.NewPCG(*seed, 0)), versions: []string{"first"}}
	y.lines = map[string]string{"ports": "other_ports closed"} // as init has written it

	for n, failedInARow := 1, 0; n <= *yearSteps && failedInARow < 3; n++ {
		step := pick(y, yearStepKinds...)
		failedInARow++
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			t.Logf("%s: step %d of seed %d, %s", time.Now().Format(time.StampMilli), n, *seed, step.name)
			y.T = t
			visitors.t = t
			defer logsOnFailure(t, s)

			step.do(y)
			y.apply()
			y.expectAsTheFileSays()
			if step.fault {
				t.Logf("%d requests have failed", len(visitors.takeFailures()))
			}

			visitors.expectNoFailure(step.name)
			visitors.expectNothingLost(y.servers()...)
			failedInARow = 0
		})
	}
}

const yearFiles = `drover deploy apply
echo install php-curl >>site.conf
drover deploy apply
sed /^other_ports/d site.conf >init.conf
mkdir blog wiki broken
drover deploy run -- tar -c --exclude={uploads,js,images,fonts,'*-rtl*'} . | tar -x -C blog
echo '<?php $c = parse_ini_file(__DIR__ . "/../database.ini", false, INI_SCANNER_RAW);
echo (new mysqli($c["writer"], $c["user"], $c["password"], $c["database"]))->query("SELECT DATABASE()")->fetch_column();' >wiki/index.php
echo '<?php fail();' >broken/index.php
echo http://` + ownerAddress + `/hook >hook
echo http://` + ownerAddress + `/gone >gone`

// statePage adds a page that shows what PHP runs with, and one that names the server and its code.
const statePage = `echo '<?php echo join(" ", [require __DIR__ . "/version.php", ini_get("memory_limit"), ini_get("upload_max_filesize"),
    $_SERVER["HTTPS"] ?? "off", ...array_filter(["bcmath", "gmp", "curl"], "extension_loaded")]);' >/var/www/blog/state.php
echo '<?php echo gethostname(), " serves ", require __DIR__ . "/version.php";' >/var/www/blog/which.php`

func pick[T any](y *year, choices ...T) T { return choices[y.random.IntN(len(choices))] }

func (y *year) servers() []string {
	if y.lines["machine"] != "" {
		return []string{"rs1", "rs2", "rs3", "rs4"}
	}
	return lab.Servers
}

// write returns the command that writes site.conf, with more lines for this once.
func (y *year) write(more string) string {
	// A topic without a line leaves no trace, so two files differ only if their settings do.
	lines := slices.DeleteFunc(slices.Sorted(maps.Values(y.lines)), func(line string) bool { return line == "" })

	return "{ cat init.conf; printf '%s\\n' " + shell.Quote(append(lines, more)...) + "; } >site.conf\n"
}

func (y *year) apply() {
	y.Helper()
	deploy(y.T, y.site, y.write("")+"drover deploy apply")
}

func (y *year) expectFailure(commands, pattern string) {
	y.Helper()
	out, err := tryDeploy(y.T, y.site, commands)
	if err == nil {
		y.Fatal("that has succeeded")
	}
	expectText(y.T, out, pattern)
}

func (y *year) expectServed() {
	y.Helper()
	y.expectServedBy(y.servers()...)
}

// expectServedBy asks each server itself what it serves.
func (y *year) expectServedBy(nodes ...string) {
	y.Helper()

	want := []string{y.versions[len(y.versions)-1], cmp.Or(strings.TrimPrefix(y.lines["php"], "php memory_limit "), "128M"), "64M", "off"}
	if y.lines["https"] != "" {
		want[3] = "on"
	}

	want = append(append(want, slices.Compact(slices.Sorted(slices.Values(y.packages)))...), "curl")
	for _, node := range nodes {
		client := webClient(y.site, y.site.Topology.Addr(node, lab.V4).String())
		if got := bodyOf(client.Get(lamp.Blog + "/state.php")); got != strings.Join(want, " ") {
			y.Fatalf("%s runs with %q, want %q", node, got, want)
		}
		if got := bodyOf(client.Get("http://wiki.example.test/")); (got == "site_wiki") != (y.lines["site"] != "") {
			y.Fatalf("the wiki on %s answers %.80q, with the lines %q", node, got, y.lines)
		}
	}
}

// expectAsTheFileSays looks at the machines without deploy's help, and then asks deploy too.
func (y *year) expectAsTheFileSays() {
	y.Helper()

	y.expectServed()

	for i, node := range y.servers() {
		script := "ls /etc/apache2/mods-enabled/rewrite.load\n"
		iff := func(wanted bool, test string) {
			script += fmt.Sprintf("[ $({ %s; } >/dev/null 2>&1 && echo true || echo false) = %t ]\n", test, wanted)
		}
		runs := func(wanted bool, units ...string) {
			for _, unit := range units {
				iff(wanted, "systemctl is-active "+unit)
				iff(wanted, "systemctl is-enabled "+unit)
			}
		}

		has := func(topic, text string) bool { return strings.Contains(y.lines[topic], text) }
		runs(true, "apache2", "mariadb", "drover-agent", "logrotate.timer", "drover-catch-up.path")
		runs(i < 2, "drover", "drover-console")
		runs(has("https", "https"), "drover-proxy")
		runs(i == 2 && has("backup", "copy"), "drover-backup-copy.timer")
		iff(true, fmt.Sprintf("[ $(grep -c drover-files: .ssh/authorized_keys) = %d ]", len(y.servers())-1))
		iff(has("cron", "tick"), "grep tick /etc/cron.d/drover-site && pgrep -x cron")
		iff(has("alias", "www"), "apache2ctl -S 2>&1 | grep 'alias www'")
		iff(has("backup", "keep_full 2"), "grep 'keep_full 2' /etc/drover/drover.conf")
		if i < 2 {
			iff(has("alert", "hook"), "drover config show | grep /hook")
			iff(has("ports", "closed"), "drover config show | grep 'allow *192'")
			for port, wanted := range map[int]bool{80: true, 443: has("https", "https")} {
				iff(wanted, fmt.Sprintf("[ $(drover ipvsadm -Ln -t 192.0.2.100:%d | grep -c 'Route *1 ') = %d ]",
					port, len(y.servers())))
			}
		}

		run(y.T, y.site, node, script)
	}

	run(y.T, y.site, lab.Client, "drover deploy apply --dry-run --check")
}

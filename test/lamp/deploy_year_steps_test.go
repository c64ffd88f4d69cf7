//go:build lamp

package lamp

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

type yearStep struct {
	name  string
	fault bool
	do    func(*year)
}

// yearStepKinds has a kind several times if it is to be drawn more often.
var yearStepKinds = slices.Concat(
	slices.Repeat([]yearStep{
		{"an edit", false, (*year).edit},
		{"a killed apply", false, (*year).killApply},
		{"a change by hand", true, (*year).changeByHand},
	}, 4),
	slices.Repeat([]yearStep{
		{"an edit that fails", false, (*year).editBadly},
		{"a release", false, (*year).release},
		{"a release that fails", false, (*year).releaseBadly},
		{"an interrupted release", false, (*year).interruptRelease},
		{"an interrupted rollback", false, (*year).interruptRollback},
		{"a switch without one machine", true, (*year).switchWithoutOne},
		{"a second owner", false, (*year).secondOwner},
	}, 2),
	[]yearStep{
		{"a killed release", false, (*year).killRelease},
		{"a rollback", false, (*year).rollBack},
		{"a power cut", true, (*year).cutPower},
	},
)

var yearLines = map[string][]string{
	"php":    {"php memory_limit 200M", "php memory_limit 300M"},
	"https":  {"https self-signed"},
	"ports":  {"other_ports closed"},
	"alias":  {"alias www.example.test"},
	"cron":   {`cron tick "* * * * *" "php wp-cron.php"`},
	"alert":  {"alert_webhook generic hook"},
	"backup": {"backup {\nkeep_full 2\n}", "backup {\nfull daily 01:00\ncopy /mnt\n}"},
	"site":   {"site wiki {\ndomain wiki.example.test\nfolder wiki\n}"},
}

// editSettings changes the lines of one to three topics.
func (y *year) editSettings() {
	for range 1 + y.random.IntN(3) {
		topic := pick(y, slices.Sorted(maps.Keys(yearLines))...)
		y.lines[topic] = pick(y, slices.DeleteFunc(append([]string{""}, yearLines[topic]...), func(l string) bool { return l == y.lines[topic] })...)
	}
}

// edit may also do what a later edit can't take back.
func (y *year) edit() {
	y.editSettings()

	switch y.random.IntN(6) {
	case 0:
		y.packages = append(y.packages, pick(y, "bcmath", "gmp"))
		y.lines["install"] = "install php-" + y.packages[len(y.packages)-1]
	case 1:
		y.lines["machine"] = ""
		if !y.spent {
			y.lines["machine"] = "machine 192.0.2.14"
			y.spent = true
		}
	}
}

// editBadly mixes good edits with one that fails. Without another apply, the site must serve as before.
func (y *year) editBadly() {
	before := maps.Clone(y.lines)
	y.editSettings()

	bad := pick(y,
		[2]string{"php auto_prepend_file /missing.php", "status 500"},
		[2]string{"php memory_limt 1G", "no setting memory_limt"},
		[2]string{"install php-missing", "php-missing"},
		[2]string{"alert_webhook generic gone", "404"},
		[2]string{"site shop {\ndomain shop.example.test\nfolder broken\n}", "status 500"},
	)

	y.expectFailure(y.write(bad[0])+"drover deploy apply", bad[1])
	y.lines = before
	y.expectServed()
	run(y.T, y.site, lab.Client, y.write("")+"drover deploy apply --check")
}

// kill runs a command, and signals it with its ssh processes a moment after some of its tasks. It returns the screen.
func (y *year) kill(signal, command string, tasks int) string {
	return deploy(y.T, y.site, fmt.Sprintf(`%sset -m
: >log
%s >log 2>&1 </dev/null &
until [ $(grep -c '^  done' log) -ge %d ] || grep -q '^Restore a backup' log || ! kill -0 $! 2>/dev/null; do sleep 0.05; done
sleep 0.%02d
kill -%s -- -$! 2>/dev/null || true
wait
cat log`, y.write(""), command, y.random.IntN(tasks), y.random.IntN(50), signal))
}

// killApply has the owner go on with the edit, or give it up.
func (y *year) killApply() {
	before := maps.Clone(y.lines)
	if pick(y, true, false) {
		y.editSettings()
		defer func() { y.lines = before }()
	} else {
		y.edit()
	}

	y.kill("KILL", "drover deploy apply", pick(y, 6, 15, 40))
}

// releaseBlog has none of the files that only a browser needs, because each apply restores five releases.
const releaseBlog = "drover deploy release blog --drop-files"

// releaseTasks is how many changes a release has on three servers.
const releaseTasks = 15

// newCode returns a version, after it has put that into the owner's folder. more is PHP for each page.
func (y *year) newCode(more string) string {
	version := fmt.Sprint("v", y.random.Uint32())
	run(y.T, y.site, lab.Client, fmt.Sprintf(`mkdir -p blog/wp-content/mu-plugins
echo '<?php %s' >blog/wp-content/mu-plugins/own.php
echo '<?php return "%s";' >blog/version.php
touch -d 2020-01-01 blog/version.php # as a reproducible build leaves it`, more, version))
	return version
}

func (y *year) released(version string) {
	y.versions = append(y.versions[max(0, len(y.versions)-4):], version)
}

func (y *year) release() {
	version := y.newCode("")
	migrate := pick(y, "", `migrate "cat version.php >>wp-content/uploads/migrations"`)
	deploy(y.T, y.site, y.write(migrate)+releaseBlog)
	y.released(version)
	y.expectServed()
	if migrate != "" {
		run(y.T, y.site, "rs3", "[ $(grep -cw "+version+" /var/www/blog/wp-content/uploads/migrations) = 1 ]")
	}

	awaitSuccess(y.T, y.site, "rs3", fmt.Sprintf("[ $(ls /var/www/releases/blog/releases | wc -l) = %d ]",
		len(y.versions)))
}

func (y *year) releaseBadly() {
	bad := pick(y,
		[3]string{"syntax error", "", "fetch its first page"},
		[3]string{`gethostname() == "rs2" && exit;`, "", "rs2: fetch its first page"},
		[3]string{"", "migrate false", "The migration is not undone"},
		// Only the proof after the switch meets this one.
		[3]string{`str_starts_with($_SERVER["HTTP_USER_AGENT"], "curl") && $_SERVER["REMOTE_ADDR"] != "127.0.0.2" && fail();`, "", "undo: serve release"},
	)

	y.newCode(bad[0])
	y.expectFailure(y.write(bad[1])+releaseBlog, bad[2])
	y.expectServed()
}

// killRelease accepts either release, if all servers have the same after an apply.
func (y *year) killRelease() {
	version := y.newCode("")
	y.kill("KILL", releaseBlog, releaseTasks)
	y.apply()
	if strings.Contains(run(y.T, y.site, lab.Client, "drover deploy run -- cat version.php"), version) {
		y.released(version)
	}
}

func (y *year) rollBack() {
	if len(y.versions) == 1 {
		y.expectFailure("drover deploy rollback", "no earlier release")
		return
	}

	expectText(y.T, deploy(y.T, y.site, "drover deploy rollback"), "Only the code")
	y.versions = y.versions[:len(y.versions)-1]
	y.expectServed()
}

// changeByHand draws from what is on a machine: a file that deploy has written, a link, a unit or a package.
func (y *year) changeByHand() {
	const written = "find /var/lib/drover/deploy/files -type f -printf '/%P\\n'"
	node := y.victim()

	kind := pick(y,
		[2]string{written, "rm %s"},
		[2]string{written, "echo >>%s"},
		[2]string{"find /etc/apache2/*-enabled /etc/php -name '*drover*' -o -name rewrite.load -o -name '*-mysqli.ini'", "rm %s; systemctl reload apache2 || true"},
		[2]string{`for unit in drover{,-agent,-proxy} apache2 mariadb; do if systemctl -q is-active $unit; then echo $unit; fi; done`, "systemctl " + pick(y, "stop", "disable", "disable --now") + " %s"},
		[2]string{"echo php8.2-curl", "apt-get -qq remove %s"},
		[2]string{"grep -o 'drover-files:.*' .ssh/authorized_keys", "sed -i /%s/d .ssh/authorized_keys"},
	)

	target := pick(y, slices.Sorted(strings.FieldsSeq(run(y.T, y.site, node, kind[0])))...)
	y.Logf("%s: "+kind[1], node, target)
	run(y.T, y.site, node, fmt.Sprintf(kind[1], target))
	y.expectFailure("drover deploy apply --dry-run --check", node+": ")
	if strings.HasPrefix(kind[1], "echo") {
		y.expectFailure("drover deploy apply", regexp.QuoteMeta(target)+" was edited by hand")
		run(y.T, y.site, node, "rm "+target)
	}
}

// cutPower leaves a machine off for up to 20 seconds, so some cuts cause a failover.
func (y *year) cutPower() {
	node := y.victim()
	off := time.Duration(y.random.IntN(20)) * time.Second
	y.Logf("%s is off for %v", node, off)
	must.NoError(y.T, y.site.StopServer(y.Context(), node))
	time.Sleep(off) // the length of the fault
	must.NoError(y.T, y.site.StartServer(y.Context(), node))
	must.NoError(y.T, y.site.AwaitBoot(y.Context(), node))
}

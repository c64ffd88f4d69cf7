//go:build lamp

package lamp

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// The default of failover_limit. A site that has reached it warns, and apply fails.
const (
	failoverLimit  = 3
	failoverPeriod = 30 * time.Minute
)

// victim draws the machine for a fault. This year passes in about an hour, so its failovers come closer together than a
// site allows. The primary is therefore spared while one more would reach the limit.
func (y *year) victim() string {
	var status struct{ Primary string }
	must.NoError(y.T, json.Unmarshal([]byte(run(y.T, y.site, "rs1", "drover mariadb status --json 2>/dev/null || true")), &status))

	if y.primary != "" && y.primary != status.Primary {
		y.moves = append(y.moves, time.Now())
	}
	y.primary = status.Primary
	y.moves = slices.DeleteFunc(y.moves, func(at time.Time) bool { return time.Since(at) > failoverPeriod })

	nodes := slices.Clone(y.servers())
	if len(y.moves) >= failoverLimit-1 {
		nodes = slices.DeleteFunc(nodes, func(node string) bool { return node == y.primary })
	}
	return pick(y, nodes...)
}

var advicePattern = regexp.MustCompile(`(?:run|with): (drover deploy [^\n.]*)`)

// advice returns the first command that a screen tells the owner to type, or "". The screen may have wrapped it.
func advice(screen string) string {
	found := advicePattern.FindStringSubmatch(regexp.MustCompile(`\n +`).ReplaceAllString(screen, " "))
	if found == nil {
		return ""
	}

	return found[1]
}

// interrupt ends a command by Ctrl-C or by a power cut of the owner's computer. It returns the advice that the owner then
// gets, and whether the command had ended by itself.
func (y *year) interrupt(command string) (next string, hasEnded bool) {
	screen := y.kill(pick(y, "INT", "KILL"), command, releaseTasks)
	if _, rest, found := strings.Cut(screen, "interrupted:"); found {
		return advice(rest), false
	}

	status := deploy(y.T, y.site, "drover deploy status || true")
	if _, rest, found := strings.Cut(status, "has not ended"); found {
		return advice(rest), false
	}

	return "", strings.Contains(screen, " is live")
}

// served returns the version that the link leads to.
func (y *year) served() string {
	return strings.TrimSpace(run(y.T, y.site, lab.Client, `drover deploy run -- php -r 'echo require "version.php";'`))
}

// makeRollbackPossible releases code, unless there is a release to go back to.
func (y *year) makeRollbackPossible() {
	if len(y.versions) == 1 {
		y.release()
	}
}

func (y *year) interruptRollback() {
	y.makeRollbackPossible()
	good := y.versions[len(y.versions)-2]

	next, hasEnded := y.interrupt("drover deploy rollback")
	if next == "" && !hasEnded && y.served() != good { // it had not begun
		next = "drover deploy rollback"
	}

	deploy(y.T, y.site, next)
	y.versions = y.versions[:len(y.versions)-1]
	y.expectServed()
}

func (y *year) interruptRelease() {
	y.makeRollbackPossible() // so a rollback that goes too far shows
	version := y.newCode("")

	next, _ := y.interrupt(releaseBlog)
	before := y.served()
	deploy(y.T, y.site, next)

	switch isRepeated := strings.Contains(next, " release "); {
	case isRepeated && before == version: // the first attempt had moved the link, and counts as a release
		y.released(version)
		y.released(version)
	case isRepeated || next == "" && before == version:
		y.released(version)
	case before == version: // that release has pruned the oldest
		y.released(version)
		y.versions = y.versions[:len(y.versions)-1]
	}

	y.expectServed()
}

// switchWithoutOne releases or rolls back while a machine is off. No visitor may get the old code from it afterwards.
func (y *year) switchWithoutOne() {
	y.makeRollbackPossible()
	node := y.victim()
	others := slices.DeleteFunc(slices.Clone(y.servers()), func(other string) bool { return other == node })

	y.Logf("%s is off", node)
	must.NoError(y.T, y.site.StopServer(y.Context(), node))
	awaitSuccess(y.T, y.site, others[0], "drover mariadb status --json | grep -q '\"writable\": true'")
	must.NoError(y.T, lamp.Await(y.Context(), func() error {
		if answer := bodyOf(webClient(y.site, "192.0.2.100").Get(lamp.Blog + "/")); !strings.Contains(answer, "Hello world!") {
			return fmt.Errorf("the site answers %.80q", answer)
		}
		return nil
	}))

	for range 1 + y.random.IntN(2) {
		if len(y.versions) > 1 && pick(y, true, false) {
			deploy(y.T, y.site, "drover deploy rollback")
			y.versions = y.versions[:len(y.versions)-1]
		} else {
			version := y.newCode("")
			deploy(y.T, y.site, y.write("")+releaseBlog) // a migration would need the machine with the backups
			y.released(version)
		}

		y.expectServedBy(others...)
	}

	must.NoError(y.T, y.site.StartServer(y.Context(), node))
	expectOnlyVersion(y.T, y.site, lamp.Blog, y.versions[len(y.versions)-1], node)
	must.NoError(y.T, y.site.AwaitBoot(y.Context(), node))

	y.expectServed()
	run(y.T, y.site, lab.Client, "drover deploy apply --check")
}

// secondOwner has a copy of the file from before an edit. The copy must change nothing, until the advice has replaced it.
func (y *year) secondOwner() {
	const there = "cd second\n"
	deploy(y.T, y.site, y.write("")+"rm -rf second; mkdir second; cp -r site.conf hook wiki second")

	for before := y.write(""); y.write("") == before; {
		y.editSettings()
	}
	y.apply()

	screen, err := tryDeploy(y.T, y.site, there+"drover deploy "+pick(y, "apply", "rollback", "reboot"))
	if err == nil {
		y.Fatal("the older file was accepted")
	}

	y.expectAsTheFileSays()
	expectText(y.T, deploy(y.T, y.site, there+advice(screen)+"\ndrover deploy apply --check"), "Nothing to change")
}

//go:build lamp

package lamp

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

const (
	// deployLimit is how long one run of deploy may take, on a busy host.
	deployLimit = 15 * time.Minute
	vipURL      = "http://192.0.2.100"
)

var preinstalled = flag.Bool("preinstalled", false, "give TestDeploy machines that have Debian's packages")

// TestDeploy types README's two commands against bare machines, and then works in WordPress.
func TestDeploy(t *testing.T) { deployByReadme(t, 3, *preinstalled) }

// TestSoakDeployReplace changes such a site, and has a fourth machine replace the first.
func TestSoakDeployReplace(t *testing.T) {
	s := deployByReadme(t, 4, true)
	defer logsOnFailure(t, s)
	changeDeployed(t, s)
}

func deployByReadme(t *testing.T, machines int, preinstalled bool) lamp.Site {
	s := bareMachines(t, "deploy", machines, releaseFor(lab.Apache), preinstalled)
	defer logsOnFailure(t, s)
	run(t, s, "rs1", "! command -v drover")

	readme, err := os.ReadFile("../../README.md")
	must.NoError(t, err)
	commands := regexp.MustCompile(`(?m)^drover deploy init .*\ndrover deploy apply.*$`).Find(readme)
	if commands == nil {
		t.Fatal("README.md lacks the two commands")
	}
	out := deploy(t, s, string(commands))
	for _, address := range []string{vipURL + "/\n", "https://192.0.2.11:8443/\n"} {
		expectText(t, out, regexp.QuoteMeta(address))
	}

	servers := only(s, 3)
	a := logInToDeployed(t, s, s.Browser(), vipURL)
	a.savePermalinks()
	onAllServers(t, servers, a.publish("From two commands 羊"), http.StatusOK, "From two commands 羊")
	picture := a.addPicture("sheep.png", randomPicture(t))
	onAllServers(t, servers, picture.URL, http.StatusOK, picture.content)
	expectText(t, run(t, s, "rs2", "drover mariadb status --check"), "If rs1 dies, a replica takes over by itself")

	expectDoctorSeesOpenPorts(t, s)
	expectClosed(t, s, "100:tcp:80")

	run(t, s, "rs3", "apt-get install -y -qq nftables") // deploy installs it only on directors
	for _, node := range lab.Servers {
		run(t, s, node, guideFirewall)
	}
	expectUnchanged(t, s, lab.Servers...)
	for _, node := range lab.Servers {
		run(t, s, node, "nft delete table inet owner")
	}

	return s
}

// bareMachines boots servers that have nothing but SSH, or also Debian's packages for WordPress.
func bareMachines(t *testing.T, name string, servers int, release debian.Release, preinstalled bool) lamp.Site {
	t.Helper()

	s, err := lamp.Up(t.Context(), lamp.Config{
		LAMP: lab.LAMP{Bare: true, Servers: servers, Debian: release},
		Name: leftover.Prefix() + name, Web: lab.Apache, Program: program, Preinstalled: preinstalled,
	}, func(string) {})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, s.Down()) })

	return s
}

// only returns a view of the lab in which the first n machines are all the servers.
func only(s lamp.Site, n int) lamp.Site {
	view := *s.Lab
	machines := *s.Config.LAMP
	machines.Servers, view.Config.LAMP = n, &machines
	return lamp.Site{Lab: &view}
}

// tryDeploy types commands on the administrator's machine, and returns what they print.
func tryDeploy(t *testing.T, s lamp.Site, commands string) (string, error) {
	t.Helper()

	ctx, stop := context.WithTimeout(t.Context(), deployLimit)
	defer stop()

	began := time.Now()
	out, err := s.Machine(lab.Client).Command(ctx, "bash", "-ec", commands).CombinedOutput()
	t.Logf("%s\n%stook %.0f s", commands, out, time.Since(began).Seconds())

	return string(out), err
}

func deploy(t *testing.T, s lamp.Site, commands string) string {
	t.Helper()
	out, err := tryDeploy(t, s, commands)
	must.NoError(t, err)
	return out
}

// expectText fails unless the text matches, and returns the pattern's groups.
func expectText(t *testing.T, text, pattern string) []string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("no %s in:\n%s", pattern, text)
	}
	return found[1:]
}

// logInToDeployed logs in to WordPress with the password that deploy has left on rs1.
func logInToDeployed(t *testing.T, s lamp.Site, b lamp.Browser, origin string) author {
	return author{t, s, b, origin}.logInAs("admin", run(t, s, "rs1", "cat /root/wordpress-password"))
}

// twoCommands returns init with these flags for the first n machines, and apply.
func twoCommands(flags string, n int) string {
	commands := "drover deploy init --vip 192.0.2.100 " + flags
	for i := range n {
		commands += fmt.Sprint(" 192.0.2.", 11+i)
	}
	return commands + "\ndrover deploy apply"
}

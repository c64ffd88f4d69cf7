package recipe

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

func TestProblemsScript(t *testing.T) {
	s := newScene(site.WordPress, 2)
	s.BackupCopy = "/mnt"
	s.deployed("rs1")
	s.released()

	r := newRecipe(s.Site, s.facts)
	m := s.Machines[1]

	host := r.virtualHost(m).File
	script := strings.NewReplacer(host.Path, "host", wire.CopyStamp, "stamp").Replace(ProblemsScript(s.Site, s.facts, m, false))
	const healthy = `touch stamp is-active; code=200; curl() { echo "$code 5 "; }; systemctl() { [ -e $2 ]; }; `
	for fault, want := range map[string]string{
		"touch -d '-2 hours' stamp":            "^$",
		"touch -d '-4 hours' stamp":            "don't reach /mnt",
		"touch is-failed":                      "don't reach /mnt",
		"rm is-active":                         "is stopped",
		"sed -i s,releases/4,releases/5, host": "release 4 .* visitors get another",
		"code=500":                             "status 500",
	} {
		cmd := exec.Command("sh", "-uc", healthy+fault+"\n"+script)
		cmd.Dir = t.TempDir()
		write(t, cmd.Dir+"/host", host.Content, 0o644)
		if out, _ := cmd.CombinedOutput(); !regexp.MustCompile(want).Match(out) {
			t.Errorf("%s: got %q, want %s", fault, out, want)
		}
	}
}

func TestProblemsScriptWithoutWebServer(t *testing.T) {
	s := newScene(site.WordPress, 3)
	s.Machines[0].Roles = []site.Role{site.Director}
	if script := ProblemsScript(s.Site, s.facts, s.Machines[0], false); strings.Contains(script, "curl") {
		t.Errorf("a director fetches a page from itself:\n%s", script)
	}
}

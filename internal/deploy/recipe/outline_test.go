package recipe

import (
	"flag"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
)

var update = flag.Bool("update", false, "rewrite the files in testdata")

// outline returns a plan's order and wiring, and the files in /etc that it writes on rs1.
func outline(t *testing.T, p plan.Plan, withFiles ...string) string {
	var text, scripts strings.Builder
	mark := func(set bool, word string) string { return map[bool]string{true: " +" + word}[set] }
	for _, phase := range p {
		fmt.Fprintln(&text, phase.Title+mark(phase.Rolling, "rolling")+mark(phase.Undoable, "undoable"))
		var lines []string
		machines := map[string]string{}
		contents := map[string]string{}
		for _, task := range phase.Tasks {
			line := task.Title + mark(task.Check, "check") + mark(task.Done != "" || task.Skip != nil || task.Func != nil && !task.Check, "done") + mark(task.Holds != "", "holds") +
				mark(task.Guard != "", "guard") + mark(task.Undo != "", "undo") + mark(task.Retry > 0, "retry")
			for _, in := range task.Inputs {
				line += " <" + in.Machine
			}

			if machines[line] == "" {
				lines = append(lines, line)
			}

			machines[line] += " " + task.Machine
			checkTask(t, task)
			fmt.Fprintln(&scripts, strings.Join([]string{task.Done, task.Holds, task.Guard, task.Script, task.Undo}, "\n"))
			if f := task.File; f != nil {
				fmt.Fprintln(&scripts, f.Validate+"\n"+f.Then+"\n"+f.Gone)
				if task.Machine == "rs1" && !f.Absent && slices.Contains(withFiles, path.Base(f.Path)) {
					contents[line] = "      | " + strings.Join(strings.Fields(f.Content), " ") + "\n"
				}

				if f.Path == proxyFile && !f.Absent {
					_, findings, err := proxyconf.Parse("proxy.conf", f.Content)
					if err != nil || len(findings) > 0 {
						t.Errorf("%v %v in\n%s", err, findings, f.Content)
					}
				}
			}
		}

		for _, line := range lines {
			fmt.Fprintf(&text, " %s: %s\n%s", machines[line], line, contents[line])
		}
	}

	parse := exec.Command("sh", "-n")
	parse.Stdin = strings.NewReader(scripts.String())
	if out, err := parse.CombinedOutput(); err != nil {
		t.Errorf("sh -n: %s", out)
	}

	return text.String()
}

var requiredVariable = regexp.MustCompile(`\$\{(\w+)\?}`)

// checkTask fails if one of a task's scripts lacks a variable that it requires, or if --print would leave its code out.
func checkTask(t *testing.T, task plan.Task) {
	t.Helper()

	if task.Func != nil && task.Manual == "" {
		t.Errorf("%s has no Manual", task.Title)
	}

	var inputs string
	for _, in := range task.Inputs {
		inputs += in.Name + "=\n"
	}

	all := []string{task.Done, task.Holds, task.Guard, inputs + task.Script, task.Undo}
	if task.Stdin != nil {
		all = append(all, task.Stdin.Script)
	}

	for _, script := range all {
		for _, at := range requiredVariable.FindAllStringSubmatchIndex(script, -1) {
			name := script[at[2]:at[3]]
			if !regexp.MustCompile(`(^|[\s'])` + name + "=").MatchString(script[:at[0]]) {
				t.Errorf("%s: a script lacks $%s", task.Title, name)
			}
		}
	}
}

// withAllLines adds every line that an owner may add to a running site.
func (s *scene) withAllLines() {
	s.Domain = "new.example"
	s.HTTPS = acme
	s.Closed = true
	s.VIP6 = netip.MustParseAddr("2001:db8::100")
	s.Hosting = site.Hosting{Aliases: []string{"www.example"}, Jobs: []site.Job{{Name: "a", Schedule: "@daily", Command: "echo '%'"}}}
	s.Extras = []site.Extra{{Name: "wiki", Domain: "wiki.example"}}
	s.Install = []string{"php-intl"}
	s.PHP = map[string]string{"post_max_size": "1G", "max_execution_time": "90s", "error_reporting": "E_ALL & ~8", "user_agent": "a; ${b}", "docref_ext": ""}
	s.Mail = &site.Mail{Host: "smtp.example", Port: 465, From: "a@example", TLS: true}
	s.AlertMail = []string{"b@example"}
	s.Webhooks = []site.Webhook{{Kind: "feishu", Words: []string{"https://a.example", "key"}}}
	s.BackupPolicy = site.BackupPolicy{BackupLines: []string{"keep_full 2"}, BackupCopy: "ssh://b@host:2/srv", Recipient: "age1", Identities: []string{"KEY"}}

	for i, m := range s.Machines {
		s.edit(m.Name, func(f *survey.Facts) {
			f.Addresses6 = []survey.Address{{Interface: "eth0", Prefix: netip.MustParsePrefix(fmt.Sprintf("2001:db8::1%d/64", i+1))}}
		})
	}
}

// released adds releases of WordPress whose origin is rs2. The copy on rs1 has missed a rollback.
func (s *scene) released() {
	for name, current := range map[string]int{"rs1": 5, "rs2": 4} {
		s.edit(name, func(f *survey.Facts) {
			f.Releases = []survey.Releases{{App: "blog", Origin: "rs2", Current: current, Kept: []int{2, 4, 5}}}
		})
	}
}

func (s *scene) releasePlan(t *testing.T) plan.Plan {
	x, err := NewReleaser(s.Site, s.facts, "")
	must.NoError(t, err)

	begin := x.Begin(survey.Switch{From: x.Current(), To: x.Next()})
	stage, err := x.Stage("code", "")
	must.NoError(t, err)

	return slices.Concat(begin, stage, x.Switch(x.Next(), nil), x.FreeCache())
}

// TestOutlines holds the order of each plan, on which "no request fails" rests. The tests in test/lamp run such plans.
func TestOutlines(t *testing.T) {
	change := func(t *testing.T, s *scene, files ...string) string {
		p, err := Change{Site: s.Site, Facts: s.facts}.Plan()
		must.NoError(t, err)
		return outline(t, p, files...)
	}

	const host = "000-drover-site.conf"
	for name, row := range map[string]struct {
		server, https string
		text          func(*testing.T, *scene) string
	}{
		"all-lines": {site.Nginx, "self-signed", func(t *testing.T, s *scene) string {
			s.edit("rs1", func(f *survey.Facts) {
				f.Files = []string{"site.pem", "site.key", "drover.ini"}
				f.Unsynchronized = true
			})

			s.add(site.Web, site.Database)
			s.released()
			s.withAllLines()

			return change(t, s, host, "000-drover-redirect.conf", "proxy.conf", "drover.conf", "keepalived.conf", "drover-site.ini", "mail.conf", "webhooks.conf", "drover-site")
		}},
		"other-domain": {site.Drover, acme, func(t *testing.T, s *scene) string {
			s.Domain = "new.example"
			s.Extras = []site.Extra{{Name: "wiki", Domain: "wiki.example"}}
			return change(t, s, "proxy.conf")
		}},
		"https-ends": {site.Apache, acme, func(t *testing.T, s *scene) string { s.HTTPS = ""; return change(t, s, host) }},
		"first-release": {site.Apache, acme, func(t *testing.T, s *scene) string {
			s.Migrate = "true"
			s.Writable = []string{"wp-content/cache", "wp-content/debug.log"}
			return outline(t, s.releasePlan(t), host, "drover.conf")
		}},
		"later-release": {site.Drover, "", func(t *testing.T, s *scene) string { s.released(); return outline(t, s.releasePlan(t), "proxy.conf") }},
		"absent-origin": {site.Nginx, "", func(t *testing.T, s *scene) string {
			s.released()
			s.edit("rs1", func(f *survey.Facts) { f.Absent = map[string]string{"rs1": "OLD"} })
			delete(s.facts, "rs2")

			x, err := NewReleaser(s.Site, s.facts, "")
			must.NoError(t, err)
			return outline(t, slices.Concat(x.Begin(survey.Switch{From: 5, To: 4}), x.Switch(4, nil), x.FreeCache()), host)
		}},
		"restore": {site.Nginx, "", func(t *testing.T, _ *scene) string {
			s := newScene(site.WordPress, 2)
			s.withAllLines()
			s.restored()

			return outline(t, RestoreData(s.Site, s.facts, Restore{From: s.BackupCopy})) + change(t, s, "drover.conf")
		}},
		"upkeep": {site.Apache, "", func(t *testing.T, s *scene) string {
			remove, remains := Remove(s.Site, s.facts, s.Machines)
			return outline(t, slices.Concat(Reboot(s.Site, s.facts, s.Machines[:1], nil), Rotate(s.Site, s.facts, Rotation{Salts: true}), TestAlerts(s.Site), remove)) + strings.Join(remains, "\n") + "\n"
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(site.WordPress, 2)
			s.WebServer = row.server
			s.HTTPS = row.https
			s.Domain = "old.example"
			s.deployed("rs1")

			got := row.text(t, s)
			file := "testdata/" + name + ".txt"
			if *update {
				must.NoError(t, os.WriteFile(file, []byte(got), 0o644))
			}

			want, err := os.ReadFile(file)
			if diff := cmp.Diff(string(want), got); err != nil || diff != "" {
				t.Errorf("%v; if this is intended, run with -update (-want +got):\n%s", err, diff)
			}
		})
	}
}

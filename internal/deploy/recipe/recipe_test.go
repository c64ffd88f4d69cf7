package recipe

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
)

// A scene is a site on bare machines rs1, rs2 and so on, which a test changes before it builds the plan.
type scene struct {
	site.Site
	facts survey.Machines
}

func address(host int) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, byte(host)}) }

// newScene returns what init writes for this many machines.
func newScene(app site.App, machines int) *scene {
	s := &scene{site.Site{VIP: address(100), WriterVIP: address(101), ReaderVIP: address(102), RouterID: 100, App: app, WebServer: site.Apache}, survey.Machines{}}
	for range machines {
		s.add(site.Web, site.Database)
	}

	for i := range 2 {
		s.Machines[i].Roles = append(s.Machines[i].Roles, site.Director)
	}

	s.Machines[machines-1].Roles = append(s.Machines[machines-1].Roles, site.Backup)

	switch app {
	case site.Folder:
		s.Folder = "/home/me/my site"
		s.Persistence = 30 * time.Minute

	case site.Existing:
		s.Folder = "/var/www"
		s.From = address(12)

		s.edit("rs2", func(f *survey.Facts) {
			f.Database = survey.Database{Kind: "mariadb", Running: true, Databases: []string{"forum"}}
			f.DocumentRoots = []string{"/var/www/html"}
			f.Packages = map[string]string{"apache2": "2", "libapache2-mod-php8.2": "8", "php-bcmath": "8", "phpmyadmin": "5", "vim": "9"}
		})

	case site.None:
		s.WriterVIP = netip.Addr{}
		s.ReaderVIP = netip.Addr{}
		s.Servers = []netip.Addr{address(21)}
		s.Ports = []uint16{80, 25}

		for i := range s.Machines {
			s.Machines[i].Roles = []site.Role{site.Director}
		}
	}

	return s
}

func (s *scene) add(roles ...site.Role) {
	n := len(s.Machines) + 1
	m := site.Machine{Name: fmt.Sprint("rs", n), Address: address(10 + n), Roles: roles}
	s.Machines = append(s.Machines, m)
	s.facts[m.Name] = survey.Facts{Release: "12", Interface: "eth0", Prefix: netip.PrefixFrom(m.Address, 24), HostKey: "ssh-ed25519 AAAA" + m.Name}
}

func (s *scene) edit(name string, change func(*survey.Facts)) {
	f := s.facts[name]
	change(&f)
	s.facts[name] = f
}

// deployed makes the facts those after a complete run, with this primary.
func (s *scene) deployed(primary string) {
	before := s.Site
	origin := newRecipe(s.Site, s.facts).FirstOrigin()
	for name := range s.facts {
		s.edit(name, func(f *survey.Facts) {
			f.Applied = &before
			f.Drover.Member = true
			f.Origin = origin
			f.Database = survey.Database{Kind: "mariadb", Running: true, Managed: true, Writable: name == primary, Databases: []string{"blog"}}
		})
	}
}

func (s *scene) tasks(t *testing.T) (tasks []plan.Task) {
	t.Helper()

	p, err := Build(s.Site, s.facts)
	must.NoError(t, err)

	for _, phase := range p {
		tasks = append(tasks, phase.Tasks...)
	}

	return tasks
}

// file returns the last content that the plan gives a file.
func (s *scene) file(t *testing.T, machine, path string) (content string) {
	t.Helper()

	for _, task := range s.tasks(t) {
		if task.Machine == machine && task.File != nil && task.File.Path == path {
			content = task.File.Content
		}
	}

	return content
}

// commands returns "MACHINE: LINE" for each line of the plan's scripts that has one of the texts.
func (s *scene) commands(t *testing.T, texts ...string) (found []string) {
	t.Helper()

	for _, task := range s.tasks(t) {
		for line := range strings.Lines(task.Script) {
			if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(line, text) }) {
				found = append(found, task.Machine+": "+strings.TrimSpace(line))
			}
		}
	}

	return found
}

// TestEveryVariant builds each app with each web server and kind of HTTPS. The shell must accept every script, and the
// director every keepalived.conf.
func TestEveryVariant(t *testing.T) {
	scripts, configs := map[string]bool{}, map[string]bool{}
	for _, app := range []site.App{site.WordPress, site.Shop, site.Folder, site.Existing, site.None} {
		for _, web := range []string{site.Apache, site.Nginx} {
			for _, https := range []string{"", "self-signed", acme} {
				s := newScene(app, 3)
				s.WebServer = web
				s.HTTPS = https
				s.Domain = "www.example.com"
				s.Closed = true

				titles := map[string]bool{}
				for _, task := range s.tasks(t) {
					if id := task.Machine + ": " + task.Title; titles[id] {
						t.Errorf("%s, %s, %q: two tasks are called %q", app, web, https, id)
					} else {
						titles[id] = true
					}

					checkTask(t, task)
					scripts[task.Done] = true
					scripts[task.Guard] = true
					scripts[task.Script] = true
					if task.File != nil {
						scripts[task.File.Then] = true
						scripts[task.File.Foreign] = true
					}

					if task.Stdin != nil {
						scripts[task.Stdin.Script] = true
					}
				}

				configs[s.file(t, "rs1", "/etc/keepalived/keepalived.conf")] = true
			}
		}
	}

	var all strings.Builder
	for script := range scripts {
		fmt.Fprintf(&all, "(:\n%s\n)\n", script)
	}

	parse := exec.Command("sh", "-n")
	parse.Stdin = strings.NewReader(all.String())
	if out, err := parse.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("sh -n: %v: %s", err, out)
	}

	for text := range configs {
		path := filepath.Join(t.TempDir(), "keepalived.conf")
		here := strings.NewReplacer("api_user drover-console", "api_user nobody", "include /etc/drover/", "include ")
		must.NoError(t, os.WriteFile(path, []byte(here.Replace(text)), 0o644))

		_, findings, err := parts.Load(path, config.Options{})
		findings = slices.DeleteFunc(findings, func(f syntax.Finding) bool { return f.Severity == syntax.Note })
		if err != nil || len(findings) > 0 {
			t.Errorf("%v %v in\n%s", err, findings, text)
		}
	}
}

// TestQuickProbe: the web services have quick_probe, and the web servers keep the same ports quiet.
func TestQuickProbe(t *testing.T) {
	for name, row := range map[string]struct {
		app    site.App
		https  string
		ports  string
		probed int
	}{
		"HTTP":           {site.Shop, "", "80", 1},
		"HTTPS":          {site.Shop, "self-signed", "80 443", 2},
		"ports, no site": {site.None, "", "80 25", 2},
	} {
		s := newScene(row.app, 3)
		s.HTTPS = row.https
		s.Machines[0].Roles = append(s.Machines[0].Roles, site.Web)
		if text := s.file(t, "rs1", AgentFile); !strings.Contains(text, "\n    quiet_ports "+row.ports+"\n") {
			t.Errorf("%s: want the quiet ports %s in\n%s", name, row.ports, text)
		}
		if text := s.file(t, "rs1", "/etc/keepalived/keepalived.conf"); strings.Count(text, "quick_probe") != row.probed {
			t.Errorf("%s: want quick_probe %d times in\n%s", name, row.probed, text)
		}
	}
}

func TestClientCheck(t *testing.T) {
	for name, row := range map[string]struct {
		app      site.App
		https    string
		machines int
		want     string // the port, the scheme and the statuses
	}{
		"HTTP":       {site.Shop, "", 3, "80 http 200-399"},
		"HTTPS":      {site.Shop, "self-signed", 3, "443 https 200-399"},
		"a folder":   {site.Folder, "", 2, "80 http 200-499"},
		"no site":    {site.None, "", 3, ""},
		"one server": {site.Shop, "", 1, ""},
	} {
		s := newScene(row.app, max(row.machines, 2))
		s.HTTPS = row.https
		if row.machines == 1 {
			s.Machines[1].Roles = []site.Role{site.Database, site.Backup}
		}

		text := s.file(t, "rs1", "/etc/keepalived/keepalived.conf")
		var got []string
		for _, m := range regexp.MustCompile(`virtual_server \S+ (\d+) {[^{]*client_check (\w+)://\S+/ {\s+status_code (\S+)`).FindAllStringSubmatch(text, -1) {
			got = append(got, m[1:]...)
		}

		if strings.Join(got, " ") != row.want {
			t.Errorf("%s: want %q in\n%s", name, row.want, text)
		}
	}
}

func TestWhoFounds(t *testing.T) {
	for name, row := range map[string]struct {
		app    site.App
		change func(*scene)
		want   []string
	}{
		"bare machines": {site.WordPress, func(*scene) {}, []string{
			"rs1: drover cluster init --name=rs1 --address 192.0.2.11 --role director,database >/dev/null",
			"rs1: drover mariadb init --primary", "rs2: drover mariadb init", "rs3: drover mariadb init",
		}},
		"an existing server is the primary": {site.Existing, func(*scene) {}, []string{
			"rs1: drover cluster init --name=rs1 --address 192.0.2.11 --role director,database >/dev/null",
			"rs2: drover mariadb init --primary --yes", "rs1: drover mariadb init", "rs3: drover mariadb init",
		}},
		"a new first machine founds nothing, and comes last": {site.WordPress, func(s *scene) {
			bare := s.facts["rs1"]
			s.deployed("rs3")
			s.facts["rs1"] = bare
		}, []string{
			"rs2: drover cluster init --name=rs2 --address 192.0.2.12 --role director,database >/dev/null",
			"rs3: drover mariadb init", "rs2: drover mariadb init", "rs1: drover mariadb init",
		}},
		"MySQL": {site.Shop, func(s *scene) {
			for name := range s.facts {
				s.edit(name, func(f *survey.Facts) { f.Database.Kind = mysql })
			}
		}, []string{
			"rs1: drover cluster init --name=rs1 --address 192.0.2.11 --role director,database >/dev/null",
			"rs1: drover mysql init --primary", "rs2: drover mysql init", "rs3: drover mysql init",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(row.app, 3)
			row.change(s)
			if diff := cmp.Diff(row.want, s.commands(t, "cluster init", "mariadb init", "mysql init")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestRunningSiteKeepsItsApp(t *testing.T) {
	for _, app := range []site.App{site.WordPress, site.Shop, site.Folder, site.Existing} {
		s := newScene(app, 3)
		first := s.file(t, "rs3", AgentFile)
		s.deployed("rs2")
		if diff := cmp.Diff(first, s.file(t, "rs3", AgentFile)); diff != "" {
			t.Errorf("%s: drover.conf (-first run +second run):\n%s", app, diff)
		}

		s.add(site.Web, site.Database)
		if got := s.commands(t, "DATABASE", ".settings.new", "ALTER TABLE", "wp_install"); got != nil {
			t.Errorf("%s: a run that adds a machine has %q", app, got)
		}
	}
}

func TestAutomaticFailoverNeedsThree(t *testing.T) {
	s := newScene(site.Shop, 2)
	for _, want := range []int{0, 2} { // the database, and the shop's code
		if got := strings.Count(s.file(t, "rs1", AgentFile), "failover auto"); got != want {
			t.Errorf("%d machines: %d lines with failover auto, want %d", len(s.Machines), got, want)
		}
		s.add(site.Witness)
	}
}

func TestSSHOnAnotherPort(t *testing.T) {
	s := newScene(site.Shop, 2)
	s.edit("rs2", func(f *survey.Facts) {
		f.Listeners = []survey.Listener{{Port: 6010, Program: "sshd"}, {Port: 8022, Program: "sshd"}}
	})

	got := s.file(t, "rs1", AgentFile) + s.file(t, "rs1", backupHosts)
	for _, want := range []string{"server rs2 192.0.2.12:8022\n", "ssh://backups@192.0.2.12:8022/", "[192.0.2.12]:8022 ssh-ed25519 AAAArs2\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

func TestExistingServersPackages(t *testing.T) {
	s := newScene(site.Existing, 2)
	want := []string{"apache2", "curl", "libapache2-mod-php8.2", "logrotate", "mariadb-backup", "mariadb-server", "php-bcmath", "rsync"}
	if diff := cmp.Diff(want, newRecipe(s.Site, s.facts).packagesOf(s.Machines[0])); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestRefusals(t *testing.T) {
	fact := func(name string, change func(*survey.Facts)) func(*scene) {
		return func(s *scene) { s.edit(name, change) }
	}
	for name, row := range map[string]struct {
		app    site.App
		change func(*scene)
		want   string
	}{
		"data on a new site":    {site.Shop, fact("rs1", func(f *survey.Facts) { f.Database.Databases = []string{"crm"} }), "rs1 has databases already: crm"},
		"data on a copy":        {site.Existing, fact("rs3", func(f *survey.Facts) { f.Database.Databases = []string{"crm"} }), "rs3 has databases already: crm"},
		"MySQL on one":          {site.Existing, fact("rs2", func(f *survey.Facts) { f.Database.Kind = mysql }), "rs1 has no MySQL"},
		"no login":              {site.Existing, fact("rs2", func(f *survey.Facts) { f.Database.Running = false }), "root can't log in to the database on rs2"},
		"another release":       {site.Existing, fact("rs3", func(f *survey.Facts) { f.Release = "13" }), "rs3 runs Debian 13, and rs2 runs 12"},
		"a site beside":         {site.Existing, fact("rs2", func(f *survey.Facts) { f.DocumentRoots = []string{"/var/www2"} }), "rs2 serves /var/www2, which is outside"},
		"no host key":           {site.Shop, fact("rs3", func(f *survey.Facts) { f.HostKey = "" }), "has no Ed25519 host key"},
		"a folder of Debian":    {site.Existing, func(s *scene) { s.Folder = "/var" }, "/var is a folder of the system"},
		"a name that ends":      {site.Shop, func(s *scene) { s.Domain = "a.example;" }, `deploy can't write ';'`},
		"S3 without a service":  {site.Shop, func(s *scene) { s.Backups = "s3://bucket/site" }, "expected the service's URL"},
		"no place for a backup": {site.Shop, func(s *scene) { s.Machines[2].Roles = s.Machines[2].Roles[:2] }, "the role backup"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(row.app, 3)
			row.change(s)
			if _, err := Build(s.Site, s.facts); err == nil || !strings.Contains(err.Error(), row.want) {
				t.Errorf("got %v, want %q", err, row.want)
			}
		})
	}
}

// An older site.conf keeps its meaning.
func TestOnlyAClosedSiteLimitsItsClients(t *testing.T) {
	s := newScene(site.WordPress, 3)
	s.Domain = "www.example.com"

	for _, s.HTTPS = range []string{acme, "self-signed"} {
		for closed, want := range map[bool]int{true: 5000, false: 0} {
			s.Closed = closed
			text := s.file(t, "rs2", "/etc/drover/proxy.conf")
			c, findings, err := proxyconf.Parse("proxy.conf", text)
			if err != nil || len(findings) > 0 || c.MaxClientRequests != want {
				t.Errorf("%v %v in\n%s", err, findings, text)
			}
		}
	}
}

func TestProxyAcceptsACME(t *testing.T) {
	s := newScene(site.WordPress, 3)
	s.HTTPS = acme
	s.Domain = "www.example.com"
	s.Email = "me@example.com"

	text := s.file(t, "rs2", "/etc/drover/proxy.conf")
	c, findings, err := proxyconf.Parse("proxy.conf", text)
	if err != nil || len(findings) > 0 || len(c.Sites) != 1 || c.Pools[0].Passive == nil {
		t.Errorf("%v %v in\n%s", err, findings, text)
	}
}

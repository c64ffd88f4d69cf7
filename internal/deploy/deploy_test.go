package deploy

import (
	"archive/tar"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

func address(host int) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, byte(host)}) }

// running returns a site with the machines rs11, rs12 and so on, and their facts after a complete run.
func running(hosts ...int) (site.Site, survey.Machines) {
	s := site.Site{VIP: address(100), App: site.WordPress, Serial: 2}
	facts := survey.Machines{}

	for _, host := range hosts {
		s.Machines = append(s.Machines, site.Machine{Address: address(host), Name: fmt.Sprint("rs", host), Roles: []site.Role{site.Web, site.Database}})
	}

	record := s
	record.Machines = slices.Clone(s.Machines)

	for _, m := range s.Machines {
		facts[m.Name] = survey.Facts{Applied: &record, Drover: survey.Drover{Member: true}}
	}

	return s, facts
}

func TestNames(t *testing.T) {
	_, facts := running(11)
	var contacts []*contact
	for i, hostname := range []string{"renamed", "web", "debian", "debian", "$(reboot)"} {
		f := survey.Facts{Hostname: hostname, Applied: facts["rs11"].Applied}
		contacts = append(contacts, &contact{Machine: site.Machine{Address: address(11 + i)}, facts: f})
	}

	var got []string
	for _, m := range name(contacts) {
		got = append(got, m.Name)
	}

	if diff := cmp.Diff([]string{"rs11", "web", "debian-13", "debian-14", "server-15"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestCheckHistory(t *testing.T) {
	for want, change := range map[string]func(s, before *site.Site, facts survey.Machines){
		"":                              func(s, _ *site.Site, _ survey.Machines) { s.Machines = s.Machines[1:] },
		"does not change a site's VIP":  func(s, _ *site.Site, _ survey.Machines) { s.VIP = address(99) },
		"runs with app wordpress":       func(s, _ *site.Site, _ survey.Machines) { s.App = site.Shop },
		"runs as rs11 with the roles":   func(s, _ *site.Site, _ survey.Machines) { s.Machines[0].Roles = []site.Role{site.Web} },
		"removed from the site while":   func(_, before *site.Site, _ survey.Machines) { before.Machines = before.Machines[1:] },
		"cluster that deploy has not s": func(_, _ *site.Site, f survey.Machines) { f["rs11"] = survey.Facts{Drover: f["rs11"].Drover} },
	} {
		s, facts := running(11, 12)
		before := *facts["rs11"].Applied
		change(&s, &before, facts)

		got := checkHistory(s, before, facts)
		if (len(got) == 0) != (want == "") || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}

func TestBackupsStayInPlace(t *testing.T) {
	before, _ := running(11, 12, 13)
	before.Machines[2].Roles = []site.Role{site.Backup}

	for want, hosts := range map[string][]int{"rs13": {11, 12, 13, 14}, "rs12": {11, 12}} {
		s, _ := running(hosts...)
		placeBackups(&s, before)
		if s.With(site.Backup)[0].Name != want {
			t.Errorf("%v: %v store the backups, want %s", hosts, s.With(site.Backup), want)
		}
	}
}

func TestNeedsInstall(t *testing.T) {
	p := Program{Version: "0.3.0+new", Arch: "amd64"}
	sources := map[string]source{"amd64": {version: p.Version, sha256: "new"}}
	ours := func(source, program string) survey.Drover {
		return survey.Drover{Version: "0.3.0+new", SHA256: "new", Installed: survey.Installed{Source: source, Program: program}}
	}
	for name, row := range map[string]struct {
		arch   string
		drover survey.Drover
		want   string
	}{
		"bare":                {"amd64", survey.Drover{}, "true <nil>"},
		"installed":           {"amd64", ours("new", "new"), "false <nil>"},
		"interrupted":         {"amd64", ours("new", ""), "true <nil>"},
		"another build":       {"amd64", ours("old", "new"), "true <nil>"},
		"the user's package":  {"amd64", survey.Drover{Version: "0.3.0+new", SHA256: "stripped"}, "false <nil>"},
		"an older package":    {"amd64", survey.Drover{Version: "0.2.0"}, "true <nil>"},
		"a newer package":     {"amd64", survey.Drover{Version: "0.10.0"}, "false it has Drover 0.10.0"},
		"hidden":              {"amd64", survey.Drover{Command: "/usr/local/sbin/drover"}, "false /usr/local/sbin/drover would hide"},
		"another CPU":         {"arm64", survey.Drover{}, "false it is arm64"},
		"another CPU has its": {"arm64", survey.Drover{Version: "0.3.0"}, "false <nil>"},
	} {
		f := survey.Facts{Arch: row.arch, Drover: row.drover}
		if row.drover.Version != "" {
			f.Packages = map[string]string{"drover": ""}
		}
		if needed, err := needsInstall(f, sources, p); !strings.HasPrefix(fmt.Sprint(needed, " ", err), row.want) {
			t.Errorf("%s: got %v, %v; want %s", name, needed, err, row.want)
		}
	}
}

func TestSources(t *testing.T) {
	program := filepath.Join(t.TempDir(), "drover")
	deb := filepath.Join(t.TempDir(), "drover_0.4.0_arm64.deb")
	for _, file := range []string{program, deb} {
		must.NoError(t, os.WriteFile(file, []byte(file), 0o644))
	}

	p := Program{Path: program, Arch: "amd64", Sources: map[string]fs.FS{"deploy": fstest.MapFS{"systemd/a.service": {}}}}
	sources, err := sourcesOf(site.Site{Packages: []string{deb}}, p)
	must.NoError(t, err)

	for arch, want := range map[string][]string{"amd64": {"program", "deploy/systemd/a.service"}, "arm64": {"drover.deb"}} {
		stream, _ := installTask("rs1", sources[arch]).Stdin.Open()
		var got []string
		for archive := tar.NewReader(stream); ; {
			header, err := archive.Next()
			if err != nil {
				break
			}
			got = append(got, header.Name)
		}

		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", arch, diff)
		}
	}
}

func TestCommonFolder(t *testing.T) {
	for roots, want := range map[string]string{"": "/var/www", "/var/www/html": "/var/www", "/srv/a/x /srv/ab": "/srv", "/srv/a /var/www": ""} {
		if got := commonFolder(strings.Fields(roots)); got != want {
			t.Errorf("%s: got %q, want %q", roots, got, want)
		}
	}
}

func TestBackupsOnAMachineAsTyped(t *testing.T) {
	for _, typed := range []string{"rs2", "192.0.2.12", "admin@store", "store"} {
		s := site.Site{Backups: typed, Machines: []site.Machine{{Name: "rs1"}, {Name: "rs2", Address: address(12), SSH: "admin@store"}}}
		if err := askBackups(&s, nil); err != nil || !s.Machines[1].Has(site.Backup) {
			t.Errorf("%s: got %v, and the machines %v", typed, err, s.Machines)
		}
	}
}

func TestFindMoved(t *testing.T) {
	for _, c := range []struct {
		name        string
		other, last int // the addresses of the other line, and of rs11 in the newest record
		member      bool
		moved       bool
	}{
		{"moved", 12, 11, true, true},
		{"the run was interrupted", 12, 21, true, true},
		{"reinstalled", 12, 11, false, false},
		{"replaced while it was off", 12, 31, true, false},
		{"the old address has a line", 11, 11, true, false},
	} {
		s, facts := running(11, 12)
		before, _ := running(11, 12)
		s.Machines[0].Address = address(21)
		s.Machines[1].Address = address(c.other)
		before.Machines[0].Address = address(c.last)

		m := &contact{Machine: s.Machines[0], facts: facts["rs11"]}
		m.facts.Drover.Member = c.member
		before = findMoved(s, before, []*contact{m})

		found := fmt.Sprint(checkHistory(s, before, facts))
		if (m.facts.MovedFrom == address(11)) != c.moved || strings.Contains(found, "with another address") == c.moved {
			t.Errorf("%s: moved from %v, with %s", c.name, m.facts.MovedFrom, found)
		}
	}
}

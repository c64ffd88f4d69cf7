package recipe

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

func TestClosedDirector(t *testing.T) {
	const allow = "allow 192.0.2.11;allow 192.0.2.12;allow 192.0.2.22;allow 203.0.113.0/24;"
	for closed, want := range map[bool]string{false: "", true: "no_accept;" + allow + allow} {
		s := newScene(site.Shop, 2)
		s.Closed = closed
		s.DatabaseClients = []netip.Prefix{netip.MustParsePrefix("203.0.113.0/24")}

		s.edit("rs2", func(f *survey.Facts) {
			for _, a := range []string{"127.0.0.1/8", "192.0.2.22/24", "192.0.2.12/24", "192.0.2.100/32", "198.51.100.1/24"} {
				f.Addresses = append(f.Addresses, survey.Address{Prefix: netip.MustParsePrefix(a)})
			}
		})

		got := ""
		for _, line := range regexp.MustCompile(`no_accept|allow .*`).FindAllString(s.file(t, "rs1", directorFile), -1) {
			got += line + ";"
		}

		r := newRecipe(s.Site, s.facts)
		if got != want || slices.Contains(r.packagesOf(s.Machines[0]), "nftables") != closed {
			t.Errorf("closed %v: got %q, and the packages %v", closed, got, r.packagesOf(s.Machines[0]))
		}
		if got := fmt.Sprint(r.OwnAddresses(s.Machines[1])); got != "[192.0.2.12 192.0.2.22 198.51.100.1]" {
			t.Errorf("rs2 has %s", got)
		}
	}
}

// TestRedirectOrder: a server redirects only while the directors serve port 443, and a new one before it gets visitors.
func TestRedirectOrder(t *testing.T) {
	const none = "rs3 serve;rs1 open;rs2 open;rs2 serve;rs1 serve;rs1 write;rs2 write;"
	for name, row := range map[string]struct {
		closed      bool
		https, want string
	}{
		"closed": {true, "self-signed", "rs3 redirect;rs1 open;rs2 open;rs2 redirect;rs1 redirect;rs1 write;rs2 write;"},
		"open":   {false, "self-signed", none},
		"HTTP":   {true, "", none},
	} {
		s := newScene(site.Shop, 2)
		s.deployed("rs1")
		s.add(site.Web, site.Database)
		s.Closed = row.closed
		s.HTTPS = row.https

		got := ""
		for _, task := range s.tasks(t) {
			if strings.Contains(task.Title, "port 80") || task.File != nil && task.File.Path == directorFile {
				got += task.Machine + " " + strings.Fields(task.Title)[0] + ";"
			}
		}

		if got != row.want {
			t.Errorf("%s: got %s, want %s", name, got, row.want)
		}
	}
}

func TestRedirectStrandsNoName(t *testing.T) {
	for name, row := range map[string]struct {
		https, keep, line string
		stops             bool
	}{
		"the domain":        {acme, "", "ServerName WWW.example.com # not a.example", false},
		"another name":      {acme, "", "server_name _ www.example.com a.example;", true},
		"the owner's proxy": {acme, "/etc/drover/proxy.conf", "ServerAlias a.example", false},
		"a proxy for all":   {"self-signed", "", "ServerAlias a.example", false},
	} {
		s := newScene(site.Existing, 2)
		folder := t.TempDir()
		s.Closed = true
		s.HTTPS = row.https
		s.Domain = "www.example.com"
		s.Keep = []string{row.keep}
		must.NoError(t, os.WriteFile(folder+"/sites-enabled", []byte(row.line), 0o600))

		task := newRecipe(s.Site, s.facts).redirect(s.Machines[0])
		out, err := exec.Command("sh", "-euc", strings.NewReplacer("/etc/apache2", folder, "/etc/$service", folder).Replace(task.Guard)).CombinedOutput()
		if (err != nil) != row.stops || !strings.HasPrefix(task.File.Then, "a2enmod") {
			t.Errorf("%s: %v: %s, and then %s", name, err, out, task.File.Then)
		}
	}
}

// TestRemovalDoesNotClose: a removal comes before the upgrade, and an older director refuses allow lines.
func TestRemovalDoesNotClose(t *testing.T) {
	for _, before := range []bool{false, true} {
		c := replaceFirst(3, true)
		c.Site.Closed = true
		c.Facts["rs2"].Applied.Closed = before

		p, err := c.Plan()
		must.NoError(t, err)
		if text := p[2].Tasks[0].File.Content; strings.Contains(text, "allow") != before {
			t.Errorf("closed before: %v, and the file is\n%s", before, text)
		}
	}
}

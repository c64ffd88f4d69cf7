//go:build lamp

package lamp

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// trusting returns a browser that connects to the VIP, and trusts the certificate in a machine's file.
func trusting(t *testing.T, s lamp.Site, node, path string) lamp.Browser {
	roots := x509.NewCertPool()
	b := s.Browser()
	roots.AppendCertsFromPEM([]byte(run(t, s, node, "cat "+path)))
	b.Trust(roots)
	return b
}

// TestSoakDeployShop has five machines of Debian 13, of which two are only directors, and nginx.
func TestSoakDeployShop(t *testing.T) {
	s := bareMachines(t, "shop", 5, debian.Trixie, false)
	defer logsOnFailure(t, s)

	deploy(t, s, twoCommands("--app shop --web-server nginx --director 192.0.2.14 --director 192.0.2.15", 3))
	token := order(t, s.Browser())
	for _, node := range lab.Servers {
		must.NoError(t, s.HasOrders(t.Context(), node, []string{token}))
	}

	run(t, s, "rs2", "echo '<?php echo 6 * 7;' >/var/www/uploads/a.php")
	onAllServers(t, only(s, 3), lamp.Shop+"/uploads/a.php", http.StatusOK, "6 * 7")
}

// TestSoakDeployHTTPS has WordPress and nginx on two machines, with HTTPS from the start.
func TestSoakDeployHTTPS(t *testing.T) {
	s := bareMachines(t, "https", 2, debian.Bookworm, false)
	defer logsOnFailure(t, s)

	deploy(t, s, twoCommands("--app wordpress --https self-signed --domain blog.example.test --web-server nginx", 2))
	useSecureBlog(t, s)
}

// TestSoakDeployLaterHTTPS gives a running site on Debian 13 a name and HTTPS, and closes it.
func TestSoakDeployLaterHTTPS(t *testing.T) {
	s := bareMachines(t, "later", 2, debian.Trixie, true)
	defer logsOnFailure(t, s)

	older := strings.Replace(twoCommands("--app wordpress", 2), "\n", "\nsed -i /^other_ports/d site.conf\n", 1)
	expectText(t, deploy(t, s, older), `(?s)other_ports\s+closed.*192.0.2.101:3306.*TCP\s+22,`)
	deploy(t, s, "printf 'domain blog.example.test\\nhttps self-signed\\nother_ports closed\\n' >>site.conf\ndrover deploy apply")
	useSecureBlog(t, s)
}

func useSecureBlog(t *testing.T, s lamp.Site) {
	expectClosed(t, s, "100:tcp:443 100:tcp:80")
	expectOnlyRedirects(t, s)

	a := logInToDeployed(t, s, trusting(t, s, "rs1", "/etc/drover/site.pem"), secureBlog)
	for from, to := range map[string]string{lamp.Blog + "/a%20b?p=1": secureBlog + "/a%20b?p=1", secureBlog + "/wp-admin": secureBlog + "/wp-admin/"} {
		got := a.checked(a.browser.Get(t.Context(), from)).Header.Get("Location")
		if got != to && secureBlog+got != to {
			t.Errorf("%s leads to %q, want %s", from, got, to)
		}
	}

	a.savePermalinks()
	run(t, s, "rs1", "drover files sync")
	run(t, s, "rs2", "drover files sync")

	path := strings.TrimPrefix(a.publish("By HTTPS"), secureBlog)
	for range 2 {
		a.securePage(path, "By HTTPS")
	}
}

// ownApp is a folder with a framework's layout, on the administrator's machine.
const ownApp = `mkdir -p 'my site/public' 'my site/.git'
cd 'my site'
echo secret | tee .git/config public/.env >/dev/null
cat >public/index.php <<'END'
<?php
$c = parse_ini_file('/var/www/site/database.ini', false, INI_SCANNER_RAW);
$db = new mysqli($c['writer'], $c['user'], $c['password'], $c['database']);
$db->query('CREATE TABLE IF NOT EXISTS notes (text TEXT)');
session_start();
if ($_POST) {
    $db->execute_query('INSERT INTO notes VALUES (?)', [$_SESSION['last'] = $_POST['text']]);
}
echo 'all: ', $db->query('SELECT GROUP_CONCAT(text) FROM notes')->fetch_column(), '; yours: ', $_SESSION['last'] ?? '';
END`

// TestSoakDeployFolder uploads a folder to two servers.
func TestSoakDeployFolder(t *testing.T) {
	s := bareMachines(t, "folder", 2, debian.Bookworm, true)
	defer logsOnFailure(t, s)

	run(t, s, lab.Client, ownApp)
	deploy(t, s, twoCommands("--app './my site'", 2))
	a := author{t, s, s.Browser(), vipURL}
	a.post("/", url.Values{"text": {"baa"}})

	for range 2 {
		a.expect(a.get("/"), "all: baa; yours: baa")
	}

	onAllServers(t, s, vipURL, http.StatusOK, "all: baa")
	onAllServers(t, s, vipURL+"/.env", http.StatusNotFound, "")
	run(t, s, "rs2", "[ -e /var/www/site/public/index.php -a ! -e /var/www/site/app/.git ]")
}

// withoutTimeService makes a machine look as if nothing set its clock. A time service may then run, without the right to
// set the clock, which is the host's.
const withoutTimeService = `dpkg --purge systemd-timesyncd
printf '#!/bin/sh\nexit 1\n' | install /dev/stdin /usr/local/bin/systemd-detect-virt
printf '#!/bin/sh\necho no\n' | install /dev/stdin /usr/local/bin/timedatectl
install -D -m 644 /dev/stdin /etc/systemd/system/systemd-timesyncd.service.d/lab.conf <<'END'
[Unit]
ConditionCapability=
ConditionVirtualization=
[Service]
AmbientCapabilities=
CapabilityBoundingSet=
END`

// TestSoakDeployNone puts two directors in front of a server that deploy gives the VIP, and of one
// that it never logs in to.
func TestSoakDeployNone(t *testing.T) {
	s := bareMachines(t, "none", 4, debian.Bookworm, true)
	defer logsOnFailure(t, s)

	for _, node := range []string{"rs3", "rs4"} {
		run(t, s, node, "hostname >/var/www/html/index.html")
	}

	run(t, s, "rs2", withoutTimeService)
	run(t, s, "rs4", "rm .ssh/authorized_keys")
	out, err := tryDeploy(t, s, "drover deploy init --vip 192.0.2.100 --app none --server 192.0.2.14 --director 192.0.2.11 --director 192.0.2.12 192.0.2.13\ndrover deploy apply")
	if err == nil {
		t.Fatal("the proof has passed, though rs4 lacks the VIP")
	}

	expectText(t, out, "(?s)rs2: have the time of rs1.*192.0.2.14 does not answer for the VIP")
	run(t, s, "rs2", "systemctl is-active systemd-timesyncd")
	run(t, s, "rs4", "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2; ip address add 192.0.2.100/32 dev lo")
	deploy(t, s, "drover deploy apply")

	seen := map[string]int{}
	for range 4 {
		seen[strings.TrimSpace(author{t, s, s.Browser(), vipURL}.get("/").Body)]++
	}

	if got, want := fmt.Sprint(seen), "map[rs3:2 rs4:2]"; got != want {
		t.Errorf("answers: %s, want %s", got, want)
	}
}

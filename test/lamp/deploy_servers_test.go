//go:build lamp

package lamp

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// pebble is Let's Encrypt's test authority. It validates the names through the VIP.
const pebble = `apt-get update -qq; apt-get install -qq pebble
echo '192.0.2.100 blog.example.test www.example.test wiki.example.test' >>/etc/hosts
echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80, "tlsPort": 443,
    "certificate": "own.pem", "privateKey": "own.pem"}}' >pebble.json
systemd-run --same-dir -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json`

const moreSites = `mkdir blog wiki
drover deploy run -- tar -c --exclude=uploads . | tar -x -C blog
echo '<?php return "second";' >blog/version.php
echo '<?php echo "wiki ", $_SERVER["HTTPS"], " ", $_SERVER["REMOTE_ADDR"], " ", ini_get("memory_limit");' >wiki/index.php
echo secret >wiki/.env
cat >>site.conf <<'END'
vip6 2001:db8::100
https acme
acme_directory https://acme.example.org:14000/dir
alias www.example.test
php memory_limit 200M
build "pwd -P >built.txt"
site wiki {
    domain wiki.example.test
    folder wiki
}
END
drover deploy apply`

// TestSoakDeployDroverServer and TestSoakDeployNginxServer give a site on two machines IPv6,
// certificates, a second site and a release, while visitors post.
func TestSoakDeployDroverServer(t *testing.T) { growWith(t, "drover", debian.Trixie) }
func TestSoakDeployNginxServer(t *testing.T)  { growWith(t, "nginx", debian.Bookworm) }

func growWith(t *testing.T, server string, release debian.Release) {
	s := bareMachines(t, server, 3, release, false)
	defer logsOnFailure(t, s)

	deploy(t, s, twoCommands("--app wordpress --domain blog.example.test --web-server "+server, 2))
	expectText(t, run(t, s, "rs1", "ls /usr/sbin | grep -xE 'apache2|nginx' | tail -n 1 || echo drover"), "^"+server+"$")
	visitors := startPosting(t, s)
	run(t, s, "rs3", "apt-get update -qq; apt-get install -qq ca-certificates")
	run(t, s, "rs3", "echo "+shell.Quote(trustName(t, s, "192.0.2.13", "acme.example.org"))+" >own.pem\n"+pebble)

	for i, node := range lab.Servers {
		run(t, s, node, fmt.Sprintf("sysctl net.ipv6.conf.all.disable_ipv6=0; ip address add 2001:db8::1%d/64 dev eth0 nodad\nip -6 route add default dev eth0", i+1))
		awaitSuccess(t, s, node, "curl -fsS https://acme.example.org:15000/roots/0 >/usr/local/share/ca-certificates/pebble.crt; update-ca-certificates")
	}

	deploy(t, s, moreSites)
	const curl = "curl -sSL --connect-to '::[2001:db8::100]:' "
	for range 2 {
		expectText(t, run(t, s, "rs3", curl+"http://wiki.example.test/"), "^wiki on 2001:db8::13 200M$")
		expectText(t, run(t, s, "rs3", curl+"-o /dev/null -w '%{http_code}' https://wiki.example.test/.env"), "^404$")
		expectText(t, run(t, s, "rs3", curl+"https://www.example.test/"), "Hello world!")
	}

	run(t, s, "rs3", "timeout 2 bash -c ': </dev/tcp/2001:db8::100/22' && exit 1; [ $? = 124 ]")
	deploy(t, s, "echo '<?php echo require \"version.php\";' >blog/which.php; drover deploy release blog")

	for range 2 {
		expectText(t, run(t, s, "rs3", curl+"https://blog.example.test/which.php"), "^second$")
		expectText(t, run(t, s, "rs3", curl+"https://blog.example.test/built.txt"), "^/var/www/releases/blog/releases/2/app$")
		expectText(t, run(t, s, "rs3", curl+"https://blog.example.test/wp-content/uploads/post-0-1"), "^x$")
	}

	out, _ := tryDeploy(t, s, "echo '<?php fail();' >blog/index.php; drover deploy release blog")
	expectText(t, out, "at 127.0.0.2 answers with the status 500")
	expectText(t, deploy(t, s, "drover deploy apply --check; drover deploy logs"), "undefined function fail")
	visitors.expectNoFailure("the changes")

	visitors.stop()
	visitors.expectNothingLost("rs1", "rs2")
	run(t, s, "rs2", "systemctl stop 'php*-fpm.service'")
	awaitSuccess(t, s, "rs1", `[ $(drover status | grep -cE '12\]:tcp:(80|443) +down') = 4 ]`)
}

// Package apps_test runs Debian's WordPress, Laravel and Django behind the proxy, and no other web server.
package apps_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

const address = "192.0.2.1"

func TestMain(m *testing.M) { os.Exit(links.Apart(m, address)) }

// A machine is a folder that stands for /, as far as /var/www and /run go. Its applications run as www-data.
type machine struct {
	*testing.T
	root string
}

func newMachine(t *testing.T) machine {
	tier.Slow(t)
	m := machine{t, must.Get(os.MkdirTemp("", "apps"))} // a socket's name must be short
	t.Cleanup(func() { must.NoError(t, os.RemoveAll(m.root)) })
	must.NoError(t, binary.Install(m.root+"/drover"))
	m.shell("chmod 755 .; mkdir -p var/www run/php; chown www-data run run/php")
	return m
}

// local moves the paths in a text into the machine's folder.
func (m machine) local(text string) string {
	return strings.NewReplacer("/var/www", m.root+"/var/www", "/run/", m.root+"/run/").Replace(text)
}

func (m machine) write(name, text string) {
	must.NoError(m.T, os.WriteFile(filepath.Join(m.root, name), []byte(m.local(text)), 0o644))
}

func (m machine) shell(script string) string {
	m.Helper()
	return must.Run(m.T, "sh", "-ec", "cd "+m.root+"; "+m.local(script))
}

// start runs a server until the test ends, and waits until it listens. Its output is in the file NAME.log.
func (m machine) start(name, command, network, listens string) {
	m.Helper()

	cmd := exec.Command("sh", "-c", fmt.Sprintf("exec %s >%s.log 2>&1", m.local(command), name))
	cmd.Dir = m.root
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	must.NoError(m.T, cmd.Start())
	m.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // it may have ended
		_ = cmd.Wait()
		if m.Failed() {
			m.Log(m.shell("tail -n 20 " + name + ".log"))
		}
	})

	must.Eventually(m.T, name, func() bool {
		conn, err := net.Dial(network, m.local(listens))
		return err == nil && conn.Close() == nil
	})
}

// startPHP starts PHP-FPM with Debian's socket, which only www-data may use. It would run any file,
// so only the proxy protects uploads.
func (m machine) startPHP() {
	m.write("fpm.conf", `[global]
error_log = /dev/stderr
[www]
user = www-data
listen = /run/php/php8-fpm.sock
listen.owner = www-data
listen.group = www-data
listen.mode = 0660
pm = static
pm.max_children = 2
security.limit_extensions =
php_admin_value[sendmail_path] = /bin/true
php_admin_value[upload_max_filesize] = 10M
`)

	m.shell("ln -s php8-fpm.sock /run/php/php-fpm.sock")
	m.start("php", "$(ls /usr/sbin/php-fpm* | tail -n 1) -F -y fpm.conf", "unix", "/run/php/php-fpm.sock")
}

// startProxy starts the proxy as root, so that it serves as nobody.
func (m machine) startProxy(config string) {
	m.Helper()
	must.NoError(m.T, os.WriteFile(m.root+"/proxy.conf", []byte(config), 0o644))
	m.shell("./drover proxy check -f proxy.conf")
	m.start("proxy", "./drover proxy -f proxy.conf --state state --stop-timeout 0", "tcp", address+":80")
}

// imported returns the import of the nginx file from an application's documentation. It must be whole.
func (m machine) imported(application string) string {
	m.Helper()
	m.write("nginx.conf", string(must.Get(os.ReadFile("../../convert/testdata/apps/"+application+".conf"))))
	m.shell("cp /etc/nginx/fastcgi* .; ./drover proxy import nginx nginx.conf >imported.conf")
	return m.shell("cat imported.conf")
}

package proxy

import (
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

var testHelper = NewHelper(func(file string) (*model.Config, []string, error) {
	c, _, err := proxyconf.Load(file, syntax.Options{})
	return c, []string{"a warning of the helper"}, err
})

// rootOnly returns a fixture without a proxy, in a folder that only root can enter.
func rootOnly(t *testing.T) *fixture {
	need.Root(t)
	f := &fixture{t: t, folder: must.Get(os.MkdirTemp("", "proxy"))}
	t.Cleanup(func() { _ = os.RemoveAll(f.folder) })
	f.api = NewClient("test", f.folder+"/sock")
	return f
}

func (f *fixture) shell(script string) string {
	cmd := exec.Command("sh", "-ec", "umask 077; "+script)
	cmd.Dir = f.folder
	out, _ := cmd.CombinedOutput() // the output shows a failure
	return strings.TrimSpace(string(out))
}

// spawn starts a proxy in a process group that ends with the test.
func (f *fixture) spawn(program string, args ...string) *exec.Cmd {
	log := must.Get(os.Create(f.folder + "/stderr"))
	defer log.Close()

	cmd := exec.Command(program, args...)
	cmd.Stderr = log
	cmd.Env = append(os.Environ(), "DROVER_RUN="+f.folder)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must.Get(0, cmd.Start())
	f.t.Cleanup(func() {
		_ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL)
		_ = cmd.Wait()
		if f.t.Failed() {
			f.t.Log(f.shell("cat stderr"))
		}
	})

	must.Eventually(f.t, "the proxy answers", func() bool {
		_, err := f.api.Status(f.t.Context())
		return err == nil
	})

	return cmd
}

func (f *fixture) expectNoRoot(pid int) {
	f.t.Helper()
	expect(f.t, "user, capabilities, no_new_privs", f.shell(fmt.Sprintf("grep -E '^(Uid|CapPrm|NoNewPrivs)' /proc/%d/status | cut -f2 | xargs", pid)), "65534 0000000000000000 1")
}

func (f *fixture) disable(server string) {
	must.Get(f.api.Override(f.t.Context(), OverrideRequest{ServerQuery: status.ServerQuery{RealServer: server}, Disabled: new(true)}))
}

func nameAt(address string) string {
	c := must.Get(tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true}))
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0].DNSNames[0]
}

func TestRootsFilesWorkWithoutRoot(t *testing.T) {
	links.Enter(t)
	f := rootOnly(t)
	f.shell(`mkdir www; echo page >www/index.html; printf '#!/bin/sh\nid -u >%s/ran' $PWD >check; chmod +x check
		echo '[{"targets": ["127.0.0.3:81"]}]' >list.json`)
	writeCertificate(t, f.folder+"/key", "one.example")

	blocks := strings.ReplaceAll(`proxy {
		access_log @/log
	}
	pool web {
		warmup 0
		real_server 127.0.0.2 81 {
			MISC_CHECK {
				misc_path @/check
				user root
			}
		}
		discover {
			file @/list.json
			network 127.0.0.0/8
			real_server {
				PING_CHECK {
				}
			}
		}
	}
	site * {
		listen 127.0.0.1:80 plain
		files @/www
	}
	`, "@", f.folder)

	f.write(blocks)
	cmd := f.spawn(os.Args[0], "separate", f.folder)
	f.expectNoRoot(cmd.Process.Pid)
	expect(t, "the helper's warning", f.shell("grep -c WARN.a.warning stderr"), "1")

	for range 2 {
		expect(t, "a local file", once("127.0.0.1:80", plainGet), "page\n")
		must.Eventually(t, "the log has the request", func() bool { return f.shell("grep -c GET log; mv log old") == "1" })
	}

	must.Eventually(t, "the script has run, and the list is stored", func() bool { return f.shell("cat ran; ls found/lists") == "0\nweb.json" })

	blocks = strings.Replace(blocks, "127.0.0.1:80 plain", ":80 plain\nlisten :443 tls\ncertificate "+f.folder+"/key", 1)
	f.reload(blocks + "api_user nobody read\n")
	expect(t, "a new low port, with root's key", nameAt("127.0.0.1:443"), "one.example")
	f.shell("chmod 711 .")
	expect(t, "the role of the proxy's user", f.shell("setpriv --reuid 65534 --regid 65534 --clear-groups "+
		"curl -s -o /dev/null -w '%{http_code}' -X POST --noproxy '*' --unix-socket sock http://proxy/v1/reload; chmod 700 ."), "403")
	f.write(strings.Replace(blocks, "/www", "/alias", 1))
	f.shell("ln -s . alias")

	_, err := f.api.Reload(t.Context())
	expect(t, fmt.Sprint("a site that serves its key: ", err), strings.Contains(fmt.Sprint(err), "would serve its private key"), true)

	f.disable("127.0.0.2:81")
	expect(t, "the state's owner", f.shell("stat -c %u:%a overrides.json audit.jsonl | uniq"), "0:600")
	must.Get(0, cmd.Process.Signal(unix.SIGTERM))
	expect(t, "the exit", cmd.Wait(), nil)
	expect(t, "the socket", f.shell("find . -type s"), "")
	expect(t, "the helper", unix.Kill(-cmd.Process.Pid, 0), unix.ESRCH)
}

func TestUpgradeWithoutRoot(t *testing.T) {
	f := rootOnly(t)
	listen := freePort(t)
	blocks := site(listen, addressOf(backend(t, "a")))
	f.write(blocks + "api_user nobody read\n")

	cmd := f.spawn(os.Args[0], "separate", f.folder)
	l := startLoad(t, listen)
	f.write("mistake\n")

	_, err := f.api.Upgrade(t.Context())
	expect(t, "an upgrade that fails", strings.Contains(fmt.Sprint(err), "mistake"), true)
	f.write(blocks)

	pid := f.upgrade()
	f.expectNoRoot(pid)
	_, err = unix.Getxattr(f.folder+"/sock", "system.posix_acl_access", nil)
	expect(t, "the old ACL", err, unix.ENODATA)
	l.await(100)
	l.stop()
	expect(t, "the old process's exit", cmd.Wait(), nil)

	helper := f.shell(fmt.Sprintf("grep -ls '^PPid:.%d$' /proc/[0-9]*/status | cut -d/ -f3", pid))
	must.Get(0, unix.Kill(must.Get(strconv.Atoi(helper)), unix.SIGKILL))
	must.Eventually(t, "the verdict names the helper", func() bool { return f.codes() == "critical proxy_helper_ended" })
	expect(t, "a request without a helper", once(listen, plainGet), "a")
}

// TestSlowReleasedProxyDropsRoot upgrades to a program that only root can run, and back.
func TestSlowReleasedProxyDropsRoot(t *testing.T) {
	tier.Slow(t)

	f := rootOnly(t)
	old := release.Program(t, release.V030)
	listen := freePort(t)
	secure := freePort(t)
	disabled := addressOf(backend(t, "disabled"))

	must.Get(0, binary.Install(filepath.Join(f.folder, "built")))
	f.shell("install -m 700 built new; ln -s " + old + " drover")
	writeCertificate(t, f.folder+"/key", "one.example")
	f.write(site(listen+" plain\nlisten "+secure+" tls\ncertificate "+f.folder+"/key", addressOf(backend(t, "a")), disabled))
	f.api = NewClient("main", f.folder+"/proxy/"+must.Get(socketPrefix())+"main.sock")
	f.spawn(f.folder+"/drover", "proxy", "-f", f.folder+"/conf", "--name", "main")
	f.disable(disabled)

	l := startLoad(t, listen)
	f.shell("ln -sf new drover")
	pid := f.upgrade()
	f.expectNoRoot(pid)
	writeCertificate(t, f.folder+"/key", "two.example")
	must.Eventually(t, "the renewed key is in use", func() bool { return nameAt(secure) == "two.example" })
	must.Get(0, unix.Kill(pid, unix.SIGHUP))
	must.Eventually(t, "it has reloaded", func() bool { return !must.Get(f.api.Status(t.Context())).Reload.At.IsZero() })
	f.disable(disabled)
	f.shell("ln -sf " + old + " drover")
	f.upgrade()
	l.await(200)
	l.stop()
}

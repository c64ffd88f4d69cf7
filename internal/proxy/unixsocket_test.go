package proxy

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

func dialUnix(t *testing.T, path string) *conn {
	c := must.Get(net.Dial("unix", path))
	t.Cleanup(func() { c.Close() })

	must.NoError(t, c.SetDeadline(time.Now().Add(time.Minute)))
	return &conn{Conn: c, in: bufio.NewReader(c)}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func TestUnixClients(t *testing.T) {
	server := addressOf(backend(t, "w"))
	folder := t.TempDir()
	large := strings.Repeat("x", 100<<10)
	must.NoError(t, os.WriteFile(folder+"/client", []byte(large), 0o600))

	const get = "GET /client HTTP/1.1\r\nHost: example.com\r\nX-Forwarded-For: 192.0.2.9\r\n\r\n"
	for name, c := range map[string]struct{ proxy, more, first, want string }{
		"not trusted":      {"trusted_proxies 127.0.0.1", "", "", "0.0.0.0"},
		"not this machine": {"", "\nallow 127.0.0.1 ::1", "", "403 <nil>"},
		"among all":        {"", "\ndeny all", "", "403 <nil>"},
		"trusted":          {"trusted_proxies unix:", "\nallow 192.0.2.9", "", "192.0.2.9, 0.0.0.0"},
		"PROXY protocol":   {"", " accept_proxy unix:", "PROXY TCP4 192.0.2.7 192.0.2.1 7 1\r\n", "192.0.2.7"},
		"a local file":     {"", "\npath /* { files " + folder + " }", "", large},
	} {
		t.Run(name, func(t *testing.T) {
			start(t, block("proxy", c.proxy)+site("unix:"+folder+"/s"+c.more, server))
			expect(t, "answer", dialUnix(t, folder+"/s").send(c.first+get), c.want)
		})
	}
}

func TestUnixSocketFile(t *testing.T) {
	folder := t.TempDir()
	at := func(names ...string) string {
		return block("pool p", serveTCP(t, greeter("a"))) + tcpSite("*", "pool p;listen unix:"+folder+"/"+strings.Join(names, ";listen unix:"+folder+"/"))
	}
	stale := must.Get(net.ListenUnix("unix", &net.UnixAddr{Name: folder + "/a"}))
	stale.SetUnlinkOnClose(false)
	stale.Close()
	defer must.Get(net.Listen("unix", folder+"/live")).Close()

	must.NoError(t, os.WriteFile(folder+"/file", nil, 0o600))

	f := start(t, at("a"))
	expect(t, "address", f.address, "unix:"+folder+"/a")
	expect(t, "mode", must.Get(os.Stat(folder+"/a")).Mode().Perm(), os.FileMode(0o666))

	for name, want := range map[string]string{"live": "the file is in use", "file": "is no socket", "no/folder": "no such file or directory: expected a folder"} {
		f.write(at("a", "new", name))
		if _, err := f.api.Reload(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", name, err, want)
		}
	}

	expect(t, "files after refusals", fmt.Sprint(exists(folder+"/a"), exists(folder+"/live"), exists(folder+"/file"), exists(folder+"/new")), "true true true false")
	f.reload(at("b"))
	expect(t, "a removed listener's file", exists(folder+"/a"), false)
	f.stop()
	expect(t, "the file after a stop", exists(folder+"/b"), false)

	f.run()
	f.upgrade()
	<-f.ended
	expect(t, "after an upgrade", talk(dialUnix(t, folder+"/b"), "ping"), "a\npingbye")
}

func TestUnixSocketWithHelper(t *testing.T) {
	f := rootOnly(t)
	f.write(block("site *", "status 200 text w;listen unix:"+f.folder+"/web"))
	process := f.spawn(os.Args[0], "separate", f.folder).Process
	expect(t, "answer", dialUnix(t, f.folder+"/web").send(plainGet), "w")
	must.NoError(t, process.Signal(unix.SIGTERM))
	must.Eventually(t, "the file is gone", func() bool { return !exists(f.folder + "/web") })
}

func TestOpenToAllFollowsNoLink(t *testing.T) {
	folder := t.TempDir()
	defer must.Get(net.Listen("unix", folder+"/other")).Close()

	must.NoError(t, os.Symlink("other", folder+"/link"))
	expect(t, "error", fmt.Sprint(openToAll(folder+"/link")), "another program has replaced the socket")
}

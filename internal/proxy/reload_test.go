package proxy

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

func TestNoGetFailsWhileServerIsKilled(t *testing.T) {
	a, b := backend(t, "a"), backend(t, "b")
	f := start(t, site(freePort(t), addressOf(a), addressOf(b)))
	l := startLoad(t, f.address)
	l.await(300)
	b.Config.Close() // cuts the requests in progress too
	l.await(300)
	expect(t, "verdict", f.codes(), "warning proxy_server_down")
}

func TestNothingIsLostThroughReloadsAndAnUpgrade(t *testing.T) {
	a := addressOf(backend(t, "a"))
	b := addressOf(backend(t, "b"))
	listen := freePort(t)
	f := start(t, site(listen, a))
	tunnel := must.Get(dial(f.address))
	defer tunnel.Close()

	expect(t, "the WebSocket opens", tunnel.send("GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"), "101 <nil>")
	echoes := func(text string) {
		t.Helper()
		fmt.Fprintln(tunnel, text)
		line, _ := tunnel.in.ReadString('\n')
		expect(t, "the WebSocket's echo", line, text+"\n")
	}

	l := startLoad(t, f.address)
	for i := range 20 { // each renames the pool and changes its server, and each second one replaces the HTTP server
		blocks := strings.ReplaceAll(site(listen, []string{a, b}[i%2]), "web", fmt.Sprint("web", i))
		f.reload(blocks + fmt.Sprintf("proxy {\nidle_timeout %d\n}\n", 100+i/2))
		l.await(20)
		echoes(fmt.Sprint("reload ", i))
	}

	pid := f.upgrade()
	l.await(200)
	echoes("upgraded")
	expect(t, "the PID in the status", must.Get(f.api.Status(t.Context())).PID, pid)
	tunnel.Close()
	<-f.ended
	l.await(50)
	l.stop()
}

func TestFailedUpgradeLeavesOldProcessServing(t *testing.T) {
	blocks := site(freePort(t), addressOf(backend(t, "a")))
	f := start(t, blocks)
	f.write("pool {\n}\n")

	for _, row := range []struct{ program, want string }{
		{os.Args[0], "conf:2"}, {"/bin/false", "exit status 1"}, {"/nonexistent", "no such file"},
	} {
		f.options.Command[0] = row.program
		if _, err := f.Upgrade(status.Cause{}); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: got %v, want %q in it", row.program, err, row.want)
		}
		expect(t, "the answer", once(f.address, plainGet), "a")
		expect(t, "verdict", f.codes(), "warning proxy_upgrade_failed")
	}
}

func TestRefusedReloadChangesNothing(t *testing.T) {
	a := addressOf(backend(t, "a"))
	b := addressOf(backend(t, "b"))
	listen := freePort(t)
	second := freePort(t)
	f := start(t, site(listen, a))
	for _, row := range []struct{ name, blocks, want string }{
		{"an unknown keyword", site(listen+"\npoool x", b), "poool"},
		{"a port in use", site(listen+"\nlisten "+second+"\nlisten "+a, b), "address already in use"},
		{"a missing certificate", site(listen+" tls\ncertificate /nonexistent.pem", b), "/nonexistent.pem"},
	} {
		f.write(row.blocks)
		if _, err := f.api.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: got %v, want %q in it", row.name, err, row.want)
		}

		expect(t, row.name, once(listen, plainGet), "a")
		expect(t, row.name, strings.HasSuffix(once(second, plainGet), "refused"), true)
		expect(t, row.name, f.codes(), "warning proxy_reload_refused")
	}

	f.reload(site(second, b))
	expect(t, "the new port", once(second, plainGet), "b")
	expect(t, "the old port is closed", strings.HasSuffix(once(listen, plainGet), "refused"), true)
	expect(t, "verdict", f.codes(), "ok")
}

func TestAddressCanOverlapWithOneThatLeaves(t *testing.T) {
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	old := must.Get(socketOf(l))
	defer old.close()

	if _, err := new(Proxy).listen(l.Addr().String(), nil); err == nil {
		t.Fatal("two sockets have one address")
	}

	next := must.Get(new(Proxy).listen(l.Addr().String(), []*socket{old}))
	defer next.close()

	if _, err := new(Proxy).listen(l.Addr().String(), nil); err == nil {
		t.Error("the port stays shared")
	}
}

func TestStopLetsRequestFinish(t *testing.T) {
	arrived, answer := make(chan bool), make(chan bool)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		arrived <- true
		<-answer
		fmt.Fprint(w, "late")
	}))
	defer slow.Close()

	f := start(t, site(freePort(t), addressOf(slow)))
	go func() {
		defer close(answer)

		<-arrived
		go f.stop()

		must.Eventually(t, "the control socket is gone", func() bool {
			_, err := os.Stat(f.options.Socket)
			return err != nil
		})
	}()

	expect(t, "the answer", once(f.address, plainGet), "late")
	<-f.ended
}

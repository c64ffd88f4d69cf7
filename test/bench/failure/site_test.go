//go:build bench

package failure

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

// victim is the server that dies.
const victim = "rs2"

// A balancer is what runs on the director.
type balancer struct {
	name       string
	rate       int  // new connections a second
	quickProbe bool // with quiet ports on the servers
	keepalived bool
	expire     bool // net.ipv4.vs.expire_nodest_conn: ip_vs forgets the connections of a removed server
}

// config returns the keepalived.conf that all balancers share, apart from quick_probe.
func (b balancer) config(mode lab.Mode) string {
	network := "192.0.2"
	if mode == lab.NAT {
		network = "198.51.100"
	}

	var text strings.Builder
	fmt.Fprintf(&text, "virtual_server 192.0.2.100 80 {\n delay_loop %.0f\n lb_algo rr\n lb_kind %s\n protocol TCP\n",
		delayLoop.Seconds(), strings.ToUpper(string(mode)))
	if b.quickProbe {
		text.WriteString(" quick_probe\n")
	}

	for i := range lab.Servers {
		fmt.Fprintf(&text, " real_server %s.%d 80 {\n  TCP_CHECK {\n   connect_timeout 3\n  }\n }\n", network, 11+i)
	}

	return text.String() + "}\n"
}

var labsMade atomic.Int32

// newSite returns a lab with three nginx servers behind the balancer. It is gone after the test.
func newSite(t *testing.T, b balancer, mode lab.Mode) *lab.Lab {
	t.Helper()

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(b.config(mode)), 0o644))

	cfg := lab.Config{
		Name: fmt.Sprint(leftover.Prefix(), labsMade.Add(1)), Mode: mode, Family: lab.V4, Server: lab.Nginx, Program: os.Getenv("DROVER"),
	}
	if cfg.Program == "" {
		t.Fatal("DROVER must be the path of the program: run make bench-failure")
	}
	if !b.keepalived {
		cfg.Keepalived = file
	}

	l, err := lab.Up(t.Context(), cfg)
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, l.Down()) })

	if b.quickProbe {
		must.NoError(t, l.QuietPorts(80))
	}
	if b.expire {
		must.NoError(t, l.Do(lab.Director, func() error { return os.WriteFile("/proc/sys/net/ipv4/vs/expire_nodest_conn", []byte("1"), 0o644) }))
	}

	if b.keepalived {
		cmd := l.Command(t.Context(), "keepalived", "--check", "-nf", file, "-p", file+".pid", "-c", file+".check")
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		cmd.WaitDelay = time.Minute
		must.NoError(t, l.Start(lab.Director, cmd))
		t.Cleanup(func() { _ = cmd.Wait() }) // it ends by the signal
	}

	return l
}

// awaitCheck returns when the next health check has reached the victim. No client may connect meanwhile.
func awaitCheck(l *lab.Lab) error {
	before, err := l.Accepted(victim)
	for n, end := before, time.Now().Add(time.Minute); err == nil && n == before; n, err = l.Accepted(victim) {
		if time.Now().After(end) {
			return fmt.Errorf("no check has reached %s in a minute", victim)
		}
		time.Sleep(50 * time.Millisecond)
	}

	return err
}

// dialer connects from the lab's client.
func dialer(l *lab.Lab) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = l.Do(lab.Client, func() (err error) {
			conn, err = (&net.Dialer{KeepAlive: -1}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}
}

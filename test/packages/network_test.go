//go:build packages

package packages

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/test/links"
)

// A network is one Ethernet segment, 192.0.2.0/24, with a namespace for each machine.
type network struct {
	t       *testing.T
	prefix  string
	release debian.Release // of its machines
	ending  chan struct{}  // closed when long answers are to end
	finish  func()         // closes it
}

func newNetwork(t *testing.T, name string) *network {
	n := &network{t: t, prefix: fmt.Sprintf("%s%s-", processPrefix(), name), ending: make(chan struct{})}
	n.finish = sync.OnceFunc(func() { close(n.ending) })
	t.Cleanup(n.finish)

	wire := n.prefix + "wire"
	n.ip("netns", "add", wire)
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "delete", wire).Run() })

	n.ip("-n", wire, "link", "add", "br0", "type", "bridge")
	n.ip("-n", wire, "link", "set", "br0", "up")
	return n
}

func (n *network) ip(args ...string) {
	n.t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		n.t.Fatalf("ip %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

// connect makes a network namespace with eth0 on the segment.
func (n *network) connect(name, address string) {
	n.t.Helper()

	host, wire := n.prefix+name, n.prefix+"wire"
	n.ip("netns", "add", host)
	mac := fmt.Sprintf("02:00:00:00:00:%02x", netip.MustParseAddr(address).As4()[3]) // the same after a reboot
	n.ip("-n", wire, "link", "add", name, "type", "veth", "peer", "name", "eth0", "address", mac, "netns", host)
	n.ip("-n", wire, "link", "set", name, "master", "br0", "up")
	n.ip("-n", host, "link", "set", "lo", "up")
	n.ip("-n", host, "address", "add", address+"/24", "dev", "eth0")
	n.ip("-n", host, "link", "set", "eth0", "up")
}

func (n *network) disconnect(name string) {
	_ = exec.Command("ip", "-n", n.prefix+"wire", "link", "delete", name).Run()
	_ = exec.Command("ip", "netns", "delete", n.prefix+name).Run()
}

// in runs f on a thread in the namespace of a machine.
func (n *network) in(name string, f func() error) error {
	return links.InNamed(n.prefix+name, f)
}

// serve runs a web server on a machine. It responds with its name; /long repeats that every 100 ms
// until stop is closed.
func (n *network) serve(name string, stop <-chan struct{}) {
	n.t.Helper()

	var l net.Listener
	if err := n.in(name, func() (err error) { l, err = net.Listen("tcp", ":80"); return err }); err != nil {
		n.t.Fatal(err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) })

	mux.HandleFunc("/long", func(w http.ResponseWriter, r *http.Request) {
		flusher := http.NewResponseController(w)
		for {
			fmt.Fprintln(w, name)
			_ = flusher.Flush()

			select {
			case <-stop:
				fmt.Fprintln(w, "end")
				return
			case <-r.Context().Done():
				return
			case <-time.After(100 * time.Millisecond):
			}
		}
	})

	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(l) })
	n.t.Cleanup(func() {
		_ = server.Close()
		running.Wait()
	})
}

// client returns an HTTP client on the machine "client", which opens a connection for each request.
func (n *network) client(timeout time.Duration) *http.Client {
	dial := func(ctx context.Context, network, address string) (c net.Conn, err error) {
		err = n.in("client", func() (err error) {
			c, err = (&net.Dialer{Timeout: timeout}).DialContext(ctx, network, address)
			return err
		})
		return c, err
	}

	return &http.Client{Timeout: timeout, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}

// realServer adds a host with a web server and VIPs on lo, set up without Drover.
func (n *network) realServer(name, address string, vips ...string) {
	n.t.Helper()

	n.connect(name, address)
	n.t.Cleanup(func() { n.disconnect(name) })

	n.ip("netns", "exec", n.prefix+name, "sysctl", "-qw", "net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2")
	for _, vip := range vips {
		n.ip("-n", n.prefix+name, "address", "add", vip+"/32", "dev", "lo")
	}

	n.serve(name, n.ending)
}

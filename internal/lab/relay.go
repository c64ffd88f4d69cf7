package lab

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"time"
)

// startRelays lets a browser on the host reach the consoles, without a link or a route into the
// lab. Each director gets a loopback address of its own, because browsers share cookies between the
// ports of one address.
func (l *Lab) startRelays(ctx context.Context) error {
	for i, node := range l.Topology.directors {
		record := func(h *helper, at net.Addr) { h.Console = Console{Node: node, URL: "https://" + at.String()} }
		if err := l.startRelay(ctx, net.IPv4(127, 0, 0, byte(1+i)), node, "", record); err != nil {
			return err
		}
	}

	return nil
}

// startSiteRelay starts a TCP relay on 127.0.0.1, so that a browser on the host can reach the lab's site. The
// relay connects to the VIP from the client node.
func (l *Lab) startSiteRelay(ctx context.Context) error {
	record := func(h *helper, at net.Addr) { h.SiteURL = "http://" + at.String() + "/" }
	return l.startRelay(ctx, net.IPv4(127, 0, 0, 1), Client, netip.AddrPortFrom(l.Topology.VIP(V4), 80).String(), record)
}

// SiteURL returns where a browser on the host reaches the site of a LAMP lab: WordPress if it has
// that, or else the shop. It returns "" in other labs.
func (l *Lab) SiteURL() string {
	for _, h := range l.helpers {
		if h.SiteURL != "" {
			return h.SiteURL
		}
	}
	return ""
}

// startRelay listens on a host address, and passes the socket to a new relay process. That process
// runs in the bridges' namespace (Segment), which never reboots. It forwards each connection from
// inside node to target, or to the console if target is empty. The callback record stores the
// listener's address in the process's entry in the lab's state.
func (l *Lab) startRelay(ctx context.Context, address net.IP, node, target string, record func(*helper, net.Addr)) error {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: address})
	if err != nil {
		return err
	}
	defer listener.Close()

	socket, err := listener.File()
	if err != nil {
		return err
	}
	defer socket.Close()

	cmd := exec.Command(l.Config.Program, "lab", "relay", l.Namespace(node))
	if target != "" {
		cmd.Args = append(cmd.Args, target)
	}

	cmd.ExtraFiles = []*os.File{socket}
	h := job(Segment, "relay-"+node)
	record(&h, listener.Addr())

	return l.startHelper(ctx, h, cmd)
}

// Relay implements `drover lab relay`. It forwards each connection on the listener at file descriptor 3 to target,
// inside the network namespace. An empty target means the console.
func Relay(namespace, target string) error {
	listener, err := net.FileListener(os.NewFile(3, "listener"))
	if err != nil {
		return fmt.Errorf("only lab up can start a relay: %w", err)
	}

	for {
		browser, err := listener.Accept()
		if err != nil {
			return err
		}
		go relay(browser, namespace, cmp.Or(target, consoleAddress))
	}
}

func relay(browser net.Conn, namespace, target string) {
	defer browser.Close()

	server, err := dialIn(namespace, target)
	if err != nil {
		return // the browser sees that the machine is down
	}

	go func() {
		defer server.Close()
		_, _ = io.Copy(server, browser) // until either side hangs up
	}()

	_, _ = io.Copy(browser, server)
}

// dialIn connects to an IP address and port from inside a namespace.
func dialIn(namespace, address string) (conn net.Conn, err error) {
	err = inNamespace(namespace, func() error {
		conn, err = net.DialTimeout("tcp", address, 3*time.Second)
		return err
	})
	return conn, err
}

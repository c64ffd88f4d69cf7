package lab

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"time"
)

// startRelays lets a browser on the host reach the consoles, without a link or a route into the lab. Each director gets a
// loopback address of its own, because browsers share cookies between the ports of one address.
func (l *Lab) startRelays(ctx context.Context) error {
	for i, node := range l.Topology.directors {
		if err := l.startRelay(ctx, node, net.IPv4(127, 0, 0, byte(1+i))); err != nil {
			return err
		}
	}
	return nil
}

// startRelay listens on the host, and hands the socket to a process in the one node that never reboots.
func (l *Lab) startRelay(ctx context.Context, node string, address net.IP) error {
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
	cmd.ExtraFiles = []*os.File{socket}
	h := job(Segment, "relay-"+node)
	h.Console = Console{Node: node, URL: "https://" + listener.Addr().String()}
	return l.startHelper(ctx, h, cmd)
}

// Relay is the program behind `drover lab relay`. It joins each connection on its file descriptor 3 to the console in a
// namespace.
func Relay(namespace string) error {
	listener, err := net.FileListener(os.NewFile(3, "listener"))
	if err != nil {
		return fmt.Errorf("only lab up can start a relay: %w", err)
	}
	for {
		browser, err := listener.Accept()
		if err != nil {
			return err
		}
		go relay(browser, namespace)
	}
}

func relay(browser net.Conn, namespace string) {
	defer browser.Close()
	console, err := dialIn(namespace, consoleAddress)
	if err != nil {
		return // the browser sees that the machine is down
	}
	go func() {
		defer console.Close()
		_, _ = io.Copy(console, browser) // until either side hangs up
	}()
	_, _ = io.Copy(browser, console)
}

// dialIn connects to an IP address and port from inside a namespace.
func dialIn(namespace, address string) (conn net.Conn, err error) {
	err = inNamespace(namespace, func() error {
		conn, err = net.DialTimeout("tcp", address, 3*time.Second)
		return err
	})
	return conn, err
}

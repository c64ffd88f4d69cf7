package system

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/namespace"
	"github.com/drover-lvs/drover/internal/pins"
)

// A host is a network namespace made by hand, as its users make them.
type host struct {
	t    *testing.T
	name string
}

func newHost(t *testing.T, name string) host {
	t.Helper()
	h := host{t, fmt.Sprintf("%s%d-%s", labPrefix(), labsMade.Add(1), name)}
	if out, err := exec.Command("ip", "netns", "add", h.name).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("ip", "netns", "delete", h.name).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
	})
	h.run("ip link set lo up")
	return h
}

// do runs f on a thread in the host's namespace.
func (h host) do(f func() error) error {
	file, err := os.Open("/run/netns/" + h.name)
	if err != nil {
		return err
	}
	defer file.Close()
	return namespace.OnOwnThread(func() error {
		if err := unix.Setns(int(file.Fd()), unix.CLONE_NEWNET); err != nil {
			return err
		}
		return f()
	})
}

// run types a command.
func (h host) run(line string) {
	h.t.Helper()
	var out []byte
	err := h.do(func() (err error) {
		words := strings.Fields(line)
		out, err = exec.Command(words[0], words[1:]...).CombinedOutput()
		return err
	})
	if err != nil {
		h.t.Fatalf("%s: %s: %v\n%s", h.name, line, err, out)
	}
}

// link joins two hosts by a plain veth pair, with the networks of a number on it: the first host is .1.
func link(a, b host, aName, bName string, number int) {
	a.t.Helper()
	a.run(fmt.Sprintf("ip link add %s type veth peer name %s netns %s", aName, bName, b.name))
	for i, end := range []struct {
		host
		name string
	}{{a, aName}, {b, bName}} {
		end.run(fmt.Sprintf("ip address add 198.51.100.%d/28 dev %s", 16*number+i+1, end.name))
		end.run(fmt.Sprintf("ip address add 2001:db8:%d::%d/64 dev %s nodad", number, i+1, end.name))
		end.run("ip link set " + end.name + " up")
	}
}

// serve answers HTTP on a port until the test ends.
func (h host) serve(port int) {
	h.t.Helper()
	var listener net.Listener
	err := h.do(func() (err error) {
		listener, err = net.Listen("tcp", ":"+strconv.Itoa(port))
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}
	server := &http.Server{Handler: lab.Handler("server"), ReadHeaderTimeout: limit}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	h.t.Cleanup(func() {
		if err := errors.Join(server.Close(), <-served); !errors.Is(err, http.ErrServerClosed) {
			h.t.Error(err)
		}
	})
}

// client asks from the host, with a connection for each request.
func (h host) client() *http.Client {
	dial := func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = h.do(func() error {
			conn, err = (&net.Dialer{Timeout: limit}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}
	return &http.Client{Timeout: limit, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}

// transfer moves data each way by an HTTP service, and compares it.
func (h host) transfer(address string) error {
	client, body := h.client(), random(bulk)
	for _, way := range []struct {
		path string
		body []byte
		want string
	}{
		{fmt.Sprintf("/bytes/%d", bulk), nil, string(pattern(bulk))},
		{"/", body, sumOf(body)},
	} {
		method := http.MethodGet
		if way.body != nil {
			method = http.MethodPost
		}
		request, err := http.NewRequestWithContext(h.t.Context(), method, "http://"+address+way.path, bytes.NewReader(way.body))
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		got, err := io.ReadAll(response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil {
			return err
		}
		if string(got) != way.want {
			return fmt.Errorf("%s: %d bytes came, and not those that were sent", way.path, len(got))
		}
	}
	return nil
}

// TestThreeHosts has the layout in which Linux tests ip_vs: client, director and server, each joined to both others
// by a veth pair that nobody has touched. With direct routing and tunnels the server answers by its own link.
func TestThreeHosts(t *testing.T) {
	t.Parallel()
	vips := []netip.Addr{netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8:9::100")}
	for _, method := range []struct{ name, how, server string }{
		{"DR", "-g", "--tunnel none"}, {"NAT", "-m", ""}, {"TUN", "-i", "--tunnel xdp -i eth0"},
	} {
		t.Run(method.name, func(t *testing.T) {
			t.Parallel()
			t.Cleanup(func() { // the last thing: what the commands have mounted
				if err := pins.Unmount(); err != nil {
					t.Error(err)
				}
			})
			client, director, server := newHost(t, "client"), newHost(t, "director"), newHost(t, "server")
			link(client, director, "eth0", "eth0", 1)
			link(director, server, "eth1", "eth0", 2)
			link(client, server, "eth1", "eth1", 3)
			server.serve(httpPort)
			// Replies of the VIP come back by another link than requests leave by.
			client.run("sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.eth1.rp_filter=0")
			if method.server == "" {
				server.run("ip route add 198.51.100.16/28 via 198.51.100.33")
				server.run("ip route add 2001:db8:1::/64 via 2001:db8:2::1")
			} else {
				server.run("ip route add 198.51.100.16/28 via 198.51.100.49")
				server.run("ip route add 2001:db8:1::/64 via 2001:db8:3::1")
				server.run("sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.eth0.rp_filter=0")
				server.run(fmt.Sprintf("%s realserver up --vip %v --vip %v %s", program, vips[0], vips[1], method.server))
				t.Cleanup(func() { server.run(program + " realserver down") })
			}
			client.run("ip route add " + prefix(vips[0]) + " via 198.51.100.18 src 198.51.100.17")
			client.run("ip route add " + prefix(vips[1]) + " via 2001:db8:1::2 src 2001:db8:1::1")
			for i, rip := range []string{"198.51.100.34", "[2001:db8:2::2]"} {
				service := netip.AddrPortFrom(vips[i], httpPort).String()
				director.run("ip address add " + prefix(vips[i]) + " dev lo")
				director.run(program + " ipvsadm -A -s rr -t " + service)
				if i == 0 {
					t.Cleanup(func() { director.run(program + " datapath unload") })
				}
				director.run(fmt.Sprintf("%s ipvsadm -a -t %s -r %s:%d %s", program, service, rip, httpPort, method.how))
				if err := client.transfer(service); err != nil {
					t.Errorf("%s: %v", service, err)
				}
			}
		})
	}
}

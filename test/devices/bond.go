package devices

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// A BondSite is a director whose only interface is an active-backup bond of two ports, which takes the MAC of its
// active port (fail_over_mac active). The client and the server are on the same switch, in networks of their own.
type BondSite struct {
	Site
	services []service
}

// The networks of a BondSite.
const (
	clientLink link = 1
	serverLink link = 2
)

// NewBondSite makes a site that ends with the test. The namespaces' names begin with prefix.
func NewBondSite(t *testing.T, prefix string) *BondSite {
	t.Helper()

	s := &BondSite{Site: Site{
		Director: newHost(t, prefix+"-director"),
		client:   newHost(t, prefix+"-client"),
		server:   newHost(t, prefix+"-server"),
		wires:    newHost(t, prefix+"-switch"),
	}}

	s.plug(t)

	for _, f := range families {
		bits, flag := "/30", "-4"
		if f == lab.V6 {
			bits, flag = "/64", "-6"
		}

		s.Director.ip(t, "address add %v%s dev bond0; address add %v%[2]s dev bond0; address add %[4]v dev bond0",
			clientLink.addr(near, f), bits, serverLink.addr(near, f), vips[f])
		s.client.ip(t, "address add %v%s dev eth0; route add %v dev eth0", clientLink.addr(far, f), bits, vips[f])
		s.server.ip(t, "address add %v%s dev eth0; route add default via %v; address add %v dev lo; route add %v dev eth0 table 100",
			serverLink.addr(far, f), bits, serverLink.addr(near, f), vips[f], clientLink.addr(far, f))
		s.server.run(t, fmt.Sprintf("ip %s rule add from %v table 100", flag, vips[f]))

		for i, how := range []string{"-g", "-m"} {
			port := uint16(8000 + i)
			s.services = append(s.services, service{
				name:   fmt.Sprintf("%s %s", how, f),
				how:    how,
				vip:    netip.AddrPortFrom(vips[f], port),
				server: netip.AddrPortFrom(serverLink.addr(far, f), port),
			})
		}
	}

	return s
}

// plug joins the hosts. The director's ports are fit for XDP.
func (s *BondSite) plug(t *testing.T) {
	t.Helper()

	s.wires.run(t, "sysctl -w net.ipv6.conf.default.disable_ipv6=1")
	for _, h := range []Host{s.Director, s.client, s.server} {
		h.run(t, "sysctl -w net.ipv6.conf.default.accept_dad=0 net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2")
	}

	s.Director.run(t, "sysctl -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
	s.wires.ip(t, "link add switch up type bridge mcast_snooping 0")

	for _, p := range []struct {
		name, peer string
		host       Host
	}{{"port0", "port0", s.Director}, {"port1", "port1", s.Director}, {"client", "eth0", s.client}, {"server", "eth0", s.server}} {
		s.wires.ip(t, "link add %s up master switch type veth peer name %s netns %s", p.name, p.peer, p.host.name)
		s.wires.offload(t, p.name, lab.TXChecksum, false)
		s.wires.offload(t, p.name, lab.GRO, true)
	}

	// A redirect would send the server's NAT replies straight to the client.
	s.server.run(t, "sysctl -w net.ipv4.conf.all.accept_redirects=0 net.ipv4.conf.eth0.accept_redirects=0 net.ipv6.conf.eth0.accept_redirects=0")
	s.client.ip(t, "link set eth0 up")
	s.server.ip(t, "link set eth0 up")
	s.Director.ip(t, "link add bond0 type bond mode active-backup fail_over_mac active miimon 100 num_grat_arp 5;"+
		"link set port0 master bond0; link set port1 master bond0; link set bond0 up")
}

// UseDrover has Drover forward, at a hook. No process of it stays.
func (s *BondSite) UseDrover(t *testing.T, program, hook string) {
	t.Helper()

	t.Cleanup(func() {
		if t.Failed() {
			status, _ := s.Director.try(program+" datapath status --all", "")
			t.Log(status)
		}
		s.Director.run(t, program+" datapath unload")
		must.NoError(t, pins.Unmount())
	})

	s.Director.run(t, program+" datapath load --interface bond0 --hook "+hook)
	s.UseIPVS(t, program+" ipvsadm")
}

// UseIPVS adds the services with an ipvsadm command.
func (s *BondSite) UseIPVS(t *testing.T, ipvsadm string) {
	t.Helper()
	var rules []string
	for _, v := range s.services {
		rules = append(rules, fmt.Sprintf("-A -t %v -s rr\n-a -t %[1]v -r %v %s", v.vip, v.server, v.how))
	}
	s.Director.run(t, ipvsadm+" -R", rules...)
}

// CheckFailover pulls the cable of each port in turn. Open connections must go on.
func (s *BondSite) CheckFailover(t *testing.T) {
	var clients []net.Conn
	for _, v := range s.services {
		clients = append(clients, s.openEcho(t, v))
	}

	for _, ports := range [][2]string{{"port0", "port1"}, {"port1", "port0"}} {
		s.wires.ip(t, "link set %s up; link set %s down", ports[1], ports[0])

		began := time.Now()
		for !strings.Contains(s.Director.run(t, "ip -d link show bond0"), "active_slave "+ports[1]) {
			if time.Since(began) > waitTimeout {
				t.Fatalf("%s does not become the active port", ports[1])
			}
		}

		for i, client := range clients {
			if err := ping(client); err != nil {
				t.Errorf("%s, by %s: %v", s.services[i].name, ports[1], err)
			}
		}

		t.Logf("by %s after %.1f s", ports[1], time.Since(began).Seconds())
	}
}

// openEcho connects to a service whose server sends back what it gets.
func (s *BondSite) openEcho(t *testing.T, v service) net.Conn {
	t.Helper()

	listener := in(t, s.server, func() (*net.TCPListener, error) {
		return net.ListenTCP("tcp", net.TCPAddrFromAddrPort(v.listens()))
	})
	defer listener.Close()

	client := in(t, s.client, func() (net.Conn, error) { return net.DialTimeout("tcp", v.vip.String(), waitTimeout) })
	t.Cleanup(func() { client.Close() })

	must.NoError(t, listener.SetDeadline(time.Now().Add(waitTimeout)))
	server, err := listener.Accept()
	must.NoError(t, err)
	t.Cleanup(func() { server.Close() })

	go func() { _, _ = io.Copy(server, server) }() // the client notices an error
	must.NoError(t, ping(client))
	return client
}

func ping(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		return err
	}

	if _, err := conn.Write([]byte{1}); err != nil {
		return err
	}

	_, err := conn.Read(make([]byte, 1))
	return err
}

//go:build kernel61

package kernel

import (
	"fmt"
	"net"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// cable is the interface by which the two directors reach each other, in both.
const cable = "sync"

// cableAddresses are theirs on it: front has a longer network around them.
var cableAddresses = map[string]string{"ip_vs": "203.0.113.129/30", "drover": "203.0.113.130/30"}

// join lays a cable between the directors.
func (p *pair) join(t *testing.T) {
	t.Helper()

	tid := 0
	must.NoError(t, p.drover.run(func() error {
		tid = unix.Gettid()
		return nil
	}))

	must.NoError(t, p.kernel.run(func() error {
		veth := netlink.NewVeth(netlink.LinkAttrs{Name: cable, TxQLen: -1})
		veth.PeerName = cable
		veth.PeerNamespace = netlink.NsPid(tid)
		return netlink.LinkAdd(veth)
	}))

	must.NoError(t, p.both(func(d *director) error {
		l, err := netlink.LinkByName(cable)
		if err != nil {
			return err
		}

		address, err := netlink.ParseAddr(cableAddresses[d.name])
		if err != nil {
			return err
		}
		if err := netlink.AddrAdd(l, address); err != nil {
			return fmt.Errorf("address of %s: %w", cable, err)
		}

		return netlink.LinkSetUp(l)
	}))
}

// plug gives both directors an interface that leads nowhere.
func (p *pair) plug(t *testing.T, name string, mtu int) {
	t.Helper()

	must.NoError(t, p.both(func(*director) error {
		veth := netlink.NewVeth(netlink.LinkAttrs{Name: name, MTU: mtu, TxQLen: -1})
		veth.PeerName = name + "-end"
		if err := netlink.LinkAdd(veth); err != nil {
			return fmt.Errorf("add %s: %w", name, err)
		}

		end, err := netlink.LinkByName(veth.PeerName)
		if err != nil {
			return err
		}

		return firstError(netlink.LinkSetUp(end), netlink.LinkSetUp(veth))
	}))
}

// syncGroup is where ip_vs's daemons send to.
var syncGroup = &net.UDPAddr{IP: net.IPv4(224, 0, 0, 81), Port: 8848}

// hearing opens a socket that gets what a director's backup daemon gets.
func (d *director) hearing(t *testing.T) *net.UDPConn {
	t.Helper()

	var conn *net.UDPConn
	must.NoError(t, d.run(func() error {
		on, err := net.InterfaceByName(cable)
		if err == nil {
			conn, err = net.ListenMulticastUDP("udp4", on, syncGroup)
		}
		return err
	}))
	t.Cleanup(func() { conn.Close() })

	return conn
}

// speak has a director send datagrams as a master daemon would.
func (d *director) speak(datagrams ...[]byte) error {
	return d.run(func() error {
		on, err := net.InterfaceByName(cable)
		if err != nil {
			return err
		}

		conn, err := net.ListenUDP("udp4", nil)
		if err != nil {
			return err
		}
		defer conn.Close()

		if err := ipv4.NewPacketConn(conn).SetMulticastInterface(on); err != nil {
			return err
		}

		for _, datagram := range datagrams {
			if _, err := conn.WriteToUDP(datagram, syncGroup); err != nil {
				return fmt.Errorf("send to %s: %w", syncGroup, err)
			}
		}

		return nil
	})
}

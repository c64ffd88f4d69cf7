package forward

import (
	"net"
	"net/netip"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

// A peer is what the requests of one client connection share.
type peer struct {
	id            uint64 // an Owner for pools that share no connections
	handler       *Handler
	listener      string
	socket        net.Conn // without TLS
	remote, local netip.AddrPort
	ip            string     // the address of remote, as text
	room          *tcp.Gauge // nil until it is needed
	private
}

// newPeer returns the peer of a connection. It may wait for a PROXY protocol header.
func newPeer(socket net.Conn) *peer {
	p := &peer{socket: socket, remote: addrPortOf(socket.RemoteAddr()), local: addrPortOf(socket.LocalAddr())}
	p.id = lastOwner.Add(1)
	p.ip = p.remote.Addr().String()
	return p
}

// addrPortOf returns a TCP address without its zone or IPv4 mapping, and the zero value for any other address.
func addrPortOf(addr net.Addr) netip.AddrPort {
	tcpAddr, _ := addr.(*net.TCPAddr)
	a := tcpAddr.AddrPort() // accepts nil
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}

// gauge returns the gauge of an HTTP/1 connection.
func (p *peer) gauge() *tcp.Gauge {
	if p.room == nil {
		p.room = tcp.NewGauge(p.socket)
	}
	return p.room
}

// reset closes the connection so that the client sees an error, not an end.
func (p *peer) reset() {
	if socket, ok := p.socket.(interface{ SetLinger(int) error }); ok {
		_ = socket.SetLinger(0)
	}
	p.socket.Close()
}

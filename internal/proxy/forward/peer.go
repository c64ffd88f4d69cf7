package forward

import (
	"net"
	"net/netip"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

// A peer is what the requests of one client connection share.
type peer struct {
	handler       *Handler
	listener      string
	socket        net.Conn // without TLS
	remote, local netip.AddrPort
	ip            string     // of remote
	room          *tcp.Gauge // nil until it is needed
	private
}

// newPeer may wait for a PROXY protocol header.
func newPeer(socket net.Conn) *peer {
	p := &peer{socket: socket, remote: addrPortOf(socket.RemoteAddr()), local: addrPortOf(socket.LocalAddr())}
	p.ip = p.remote.Addr().String()
	return p
}

func addrPortOf(addr net.Addr) netip.AddrPort {
	a, _ := addr.(*net.TCPAddr) // nil has no address
	return netip.AddrPortFrom(a.AddrPort().Addr().Unmap().WithZone(""), a.AddrPort().Port())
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

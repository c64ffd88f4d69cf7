package verdict

import (
	"io"
	"net"
	"net/netip"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// junk is what strangers send to any open port. None of it is a request that a server has to answer.
var junk = []string{
	"junk",
	"\r\n\r\n",
	"SSH-2.0-scanner\r\n",
	"OPTIONS sip:nm SIP/2.0\r\n\r\n",
	"\x16\x03\x00\x00\x06\x01\x00\x00\x02\x03\x00",                 // the start of a ClientHello of SSL 3.0
	"\x03\x00\x00\x13\x0e\xe0\x00\x00\x00\x00\x00\x01\x00\x08\x00", // the start of RDP's first message
}

// sendJunk sends junk, and waits a little for whatever comes.
func (r *rig) sendJunk(d dice, from netip.Addr) {
	socket, err := r.dial(from, soon())
	if err != nil {
		return
	}
	defer r.closeAtEnd(socket)()

	// A stranger's errors are no part of the truth.
	_ = socket.SetDeadline(time.Now().Add(time.Duration(d.between(1, 5)) * time.Second))
	_, _ = io.WriteString(socket, pick(d, junk...))
	_, _ = io.Copy(io.Discard, socket)
}

// vanish is a client that leaves at some point of its visit, through no fault of the site. So it has no result.
func (r *rig) vanish(d dice, from netip.Addr) {
	const (
		thinking = 300 * time.Millisecond // the server's
		silence  = 2 * time.Minute
	)

	s, err := r.open(from, soon())
	if err != nil {
		return
	}
	defer s.close()

	switch pick(d, "before it asks", "before the answer", "after the answer") {
	case "before the answer":
		q := r.drawQuestion(d)
		q.hold = thinking
		r.tasks.Go(func() { _ = s.ask(q, soon()) })
		r.pause(thinking / 3)

	case "after the answer":
		_ = s.ask(smallQuestion, soon())
	}

	if d.percent(30) {
		abort(s.socket)
		return
	}

	mute(s.socket, from)
	r.pause(silence)
}

// abort closes a socket, with a reset if it is TCP's.
func abort(socket net.Conn) {
	if tcp, ok := socket.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if the socket is closed
	}
	socket.Close()
}

// mute makes all further packets of a socket end at the router, as if the client had lost its network.
func mute(socket net.Conn, from netip.Addr) {
	// These fail only if the socket is closed.
	if from.Is4() {
		_ = ipv4.NewConn(socket).SetTTL(1)
	} else {
		_ = ipv6.NewConn(socket).SetHopLimit(1)
	}
}

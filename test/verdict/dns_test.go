package verdict

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/test/must"
)

const (
	dnsTries      = 3                     // as a resolver does, a client repeats its question
	dnsSize       = 4096                  // the largest datagram that either side takes
	dnsNameScheme = "%d.%d." + zone + "." // the answer's size, and the milliseconds to hold it
)

// A dnsDialog is a resolver. Its socket is connected, so it ignores replies from other addresses than the VIP.
type dnsDialog struct{ net.Conn }

func (c dnsDialog) ask(q question) (err error) {
	query := new(dns.Msg).SetQuestion(fmt.Sprintf(dnsNameScheme, q.down, q.hold.Milliseconds()), dns.TypeTXT)
	query.SetEdns0(dnsSize, false)
	query.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_PADDING{Padding: make([]byte, q.up)}}

	var reply *dns.Msg
	for range dnsTries {
		reply, err = c.try(query)

		// The first large query through a tunnel only teaches the kernel the path's MTU.
		isLost := os.IsTimeout(err) || errors.Is(err, syscall.EMSGSIZE)
		if !isLost {
			break
		}
	}

	if err != nil {
		return failure("answer", err)
	}
	if reply.Rcode != dns.RcodeSuccess {
		return fmt.Errorf("rcode %s", dns.RcodeToString[reply.Rcode])
	}

	return nil
}

// try sends a query once, and waits for its reply.
func (c dnsDialog) try(query *dns.Msg) (*dns.Msg, error) {
	_ = c.SetDeadline(time.Now().Add(timeout / dnsTries)) // fails only if the socket is closed

	conn := dns.Conn{Conn: c.Conn, UDPSize: dnsSize}
	if err := conn.WriteMsg(query); err != nil {
		return nil, err
	}

	for {
		reply, err := conn.ReadMsg()
		if err != nil || reply.Id == query.Id {
			return reply, err
		}
	}
}

// A nameServer is the application of a DNS site's real server.
type nameServer struct {
	changeable

	rig    *rig
	node   string
	socket net.PacketConn
}

func (s *nameServer) become(a Application) error {
	s.current.Store(&a)

	switch {
	case s.socket == nil:
		return s.listen("")
	case a.Does == Stops:
		return s.socket.Close()
	case a.Does == BindsOwn:
		s.socket.Close()
		return s.listen(s.rig.Site.server(s.node).String())
	}

	return nil
}

func (s *nameServer) listen(host string) error {
	r := s.rig
	err := r.lab.Do(s.node, func() (err error) {
		s.socket, err = net.ListenPacket(inFamily(r.Site, "udp4", "udp6"), net.JoinHostPort(host, fmt.Sprint(r.Site.port())))
		return err
	})
	if err != nil {
		return err
	}

	r.closeAtEnd(s.socket)
	server := dns.Server{PacketConn: s.socket, UDPSize: dnsSize, Handler: s}
	r.tasks.Go(func() { _ = server.ActivateAndServe() }) // it ends when the socket closes

	return nil
}

// ServeDNS answers any name. The client reports what goes wrong.
func (s *nameServer) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	a := s.applicationFor(rand.IntN(100))
	if a.Does == Stalls || len(query.Question) == 0 {
		return
	}

	name := query.Question[0].Name

	var size, hold int
	_, _ = fmt.Sscanf(name, dnsNameScheme, &size, &hold) // the checks ask for the zone itself
	s.rig.pause(a.Delay + time.Duration(hold)*time.Millisecond)

	reply := new(dns.Msg).SetReply(query)
	switch a.Does {
	case ServerFailure:
		reply.Rcode = dns.RcodeServerFailure
	case RefusesQueries:
		reply.Rcode = dns.RcodeRefused
	default:
		reply.Answer = []dns.RR{dnsRecord(name, size)}
	}

	if a.Does == WrongSource {
		// The kernel chooses the source, and not the query's destination.
		_, _ = s.socket.WriteTo(must.Get(reply.Pack()), w.RemoteAddr())
		return
	}

	_ = w.WriteMsg(reply)
}

// dnsRecord returns a TXT record of about this size, or for size 0 the zone's SOA.
func dnsRecord(name string, size int) dns.RR {
	const piece = 200 // a string of a TXT record has up to 255 bytes

	if size == 0 {
		return must.Get(dns.NewRR(zone + ". 60 SOA ns." + zone + ". admin." + zone + ". 1 3600 600 86400 60"))
	}

	return &dns.TXT{
		Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeTXT, Class: dns.ClassINET},
		Txt: slices.Repeat([]string{filler[:piece]}, size/piece),
	}
}

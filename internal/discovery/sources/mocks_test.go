package sources

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/test/must"
)

func file(extension string, content text) func(*testing.T) discoverconf.Source {
	return func(t *testing.T) discoverconf.Source {
		path := filepath.Join(t.TempDir(), "list."+extension)
		must.NoError(t, os.WriteFile(path, []byte(content()), 0o600))
		return discoverconf.Source{File: path}
	}
}

// web returns the URL of a server that answers with body, and to a watch with events without end.
// event is a format for their number.
func web(t *testing.T, body, event string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Consul-Index", "1")
		if !r.URL.Query().Has("watch") {
			_, _ = io.WriteString(w, body) // the client may have had enough
			return
		}

		for i, err := 0, error(nil); event != "" && err == nil; i++ {
			_, err = fmt.Fprintf(w, event, i)
		}
	}))
	t.Cleanup(server.Close)

	return server.URL
}

func url(body text) func(*testing.T) discoverconf.Source {
	return func(t *testing.T) discoverconf.Source {
		return discoverconf.Source{URL: &discoverconf.URLSource{URL: web(t, body(), ""), Interval: time.Hour}}
	}
}

func endless(t *testing.T) discoverconf.Source {
	return discoverconf.Source{URL: &discoverconf.URLSource{URL: web(t, "", "%65536d") + "?watch", Interval: time.Hour}}
}

func consulWith(body text) func(*testing.T) discoverconf.Source {
	return func(t *testing.T) discoverconf.Source {
		return discoverconf.Source{Consul: &discoverconf.ConsulSource{Server: web(t, body(), ""), Service: "web"}}
	}
}

func kubernetesWith(list text, event string) func(*testing.T) discoverconf.Source {
	return func(t *testing.T) discoverconf.Source {
		return discoverconf.Source{Kubernetes: &discoverconf.KubernetesSource{Server: web(t, list(), event), Service: "web"}}
	}
}

func listen(t *testing.T) net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener
}

// dnsWith serves SRV records whose target has many addresses. Over UDP, each answer is truncated.
func dnsWith(targets, addresses int) func(*testing.T) discoverconf.Source {
	answer := dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		reply := new(dns.Msg).SetReply(question)
		q := question.Question[0]
		reply.Authoritative = true
		reply.Compress = true
		reply.Truncated = w.LocalAddr().Network() == "udp"

		header := dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: dns.ClassINET}
		for i := 0; !reply.Truncated && q.Qtype == dns.TypeSRV && i < targets; i++ {
			reply.Answer = append(reply.Answer, &dns.SRV{Hdr: header, Port: uint16(1 + i), Target: "web.example."})
		}

		for i := 0; !reply.Truncated && q.Qtype == dns.TypeA && i < addresses; i++ {
			reply.Answer = append(reply.Answer, &dns.A{Hdr: header, A: net.IPv4(192, 0, 2, byte(i))})
		}

		_ = w.WriteMsg(reply) // the client may have had enough
	})

	return func(t *testing.T) discoverconf.Source {
		tcp := listen(t)
		udp, err := net.ListenPacket("udp", tcp.Addr().String())
		for tries := 0; err != nil && tries < 10; tries++ { // another program has that UDP port
			tcp = listen(t)
			udp, err = net.ListenPacket("udp", tcp.Addr().String())
		}

		must.NoError(t, err)
		t.Cleanup(func() { udp.Close() })

		go dns.ActivateAndServe(tcp, nil, answer) //nolint:errcheck // it ends with its socket
		go dns.ActivateAndServe(nil, udp, answer) //nolint:errcheck // the same

		return discoverconf.Source{DNS: &discoverconf.DNSSource{
			Name: "example.", Types: []string{"SRV"}, Families: []string{"A"}, Interval: time.Hour,
			Servers: []netip.AddrPort{netip.MustParseAddrPort(tcp.Addr().String())},
		}}
	}
}

// A zooKeeper serves one folder to one session.
type zooKeeper struct {
	children int
	name     text   // a format for a child's number: Dubbo 2's layout
	data     text   // of each child: Dubbo 3's layout
	raw      []byte // sent instead of the list; if there are children, instead of their data
	event    string // the path of events that come without end, instead of the list
}

func ints(numbers ...int) (b []byte) {
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint32(b, uint32(n))
	}
	return b
}

func frame(numbers ...int) []byte { return append(ints(4*len(numbers)), ints(numbers...)...) }

func counted(s string) []byte { return append(ints(len(s)), s...) }

func (z zooKeeper) serve(t *testing.T) discoverconf.Source {
	listener := listen(t)
	source := &discoverconf.ZooKeeperSource{Hosts: []string{listener.Addr().String()}, Root: "/dubbo", Protocol: "dubbo", Application: "app"}
	format := "%d"
	list := ints(z.children)

	data := ints(0)
	if z.name != nil {
		format = z.name()
		source.Interface = "Greeter"
		source.Application = ""
	} else if z.data != nil {
		data = counted(z.data())
	}

	if z.children > most {
		list = append(list, make([]byte, 4*z.children)...) // empty names
	} else {
		for i := range z.children {
			list = append(list, counted(fmt.Sprintf(format, i))...)
		}
	}

	go func() {
		if c, err := listener.Accept(); err == nil {
			defer c.Close()
			z.session(c, list, data)
		}
	}()

	return discoverconf.Source{ZooKeeper: source}
}

func (z zooKeeper) session(c net.Conn, list, data []byte) {
	const opGetData, opGetChildren2, statSize, timeout = 4, 12, 68, 120_000 // milliseconds
	reply := func(xid int, body []byte) error {
		_, err := (&net.Buffers{ints(16+len(body)+statSize, xid, 0, 0, 0), body, make([]byte, statSize)}).WriteTo(c)
		return err
	}

	for first := true; ; first = false {
		var size uint32
		err := binary.Read(c, binary.BigEndian, &size)
		request := make([]byte, size)
		if _, failure := io.ReadFull(c, request); err != nil || failure != nil {
			return
		}

		// A failed write shows at the next read.
		switch xid, op := int(int32(binary.BigEndian.Uint32(request))), binary.BigEndian.Uint32(request[4:]); {
		case first:
			_, _ = c.Write(frame(0, timeout, 0, 1, 16, 0, 0, 0, 0)) // session 1, and its password
		case z.event != "":
			for event := append(ints(3, 3), counted(z.event)...); err == nil; {
				err = reply(-1, event)
			}
		case op == opGetChildren2 && z.children > 0:
			_ = reply(xid, list)
		case z.raw != nil:
			_, _ = c.Write(z.raw)
		case op == opGetData:
			_ = reply(xid, data)
		default:
			_ = reply(xid, nil)
		}
	}
}

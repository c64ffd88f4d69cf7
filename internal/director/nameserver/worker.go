package nameserver

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

const (
	maxQuery      = 4096    // bytes; real ones have less than 400
	receiveBuffer = 1 << 20 // bytes; net.core.rmem_max may allow less
)

// A view is what queries are answered from. It is immutable.
type view struct {
	zone    *answer.Zone
	health  answer.Health
	limiter *answer.Limiter
}

// An update changes the worker's view.
type update struct {
	Zone   *zoneconf.Zone // nil if it stays
	Health answer.Health
}

// The worker's calls.
const (
	setView privsep.Method[update, privsep.None] = "set view"
	// setSockets comes with the UDP and the TCP socket of an address, or with none to close them.
	setSockets privsep.Method[netip.AddrPort, privsep.None] = "set sockets"
	// takeCounts returns the queries since its last call.
	takeCounts privsep.Method[privsep.None, [2][answer.Outcomes]uint64] = "take counts"
)

// Worker is the process that answers queries, without privileges.
var Worker = privsep.Worker[privsep.None]{Name: "drover-dns", SetUp: func(_ privsep.None, h privsep.Handlers) error {
	s := &responder{started: time.Now(), sockets: map[netip.AddrPort][]io.Closer{}}
	setView.Handle(h, s.setView)
	setSockets.Handle(h, s.setSockets)
	takeCounts.Handle(h, s.takeCounts)
	return nil
}}

// A responder is the state of the worker.
type responder struct {
	view        atomic.Pointer[view]
	counts      counts
	started     time.Time
	connections connections

	mu        sync.Mutex // protects what follows
	sockets   map[netip.AddrPort][]io.Closer
	rateLimit int
}

func (s *responder) setView(_ context.Context, u update, _ []*os.File) (none privsep.None, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var v view
	if old := s.view.Load(); old != nil {
		v = *old
	}

	v.health = u.Health

	if u.Zone != nil {
		if v.zone == nil || u.Zone.RateLimit != s.rateLimit {
			v.limiter = answer.NewLimiter(u.Zone.RateLimit)
			s.rateLimit = u.Zone.RateLimit
		}
		v.zone = answer.New(u.Zone)
	}

	s.view.Store(&v)
	return none, nil
}

func (s *responder) setSockets(_ context.Context, at netip.AddrPort, files []*os.File) (none privsep.None, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, socket := range s.sockets[at] {
		socket.Close()
	}

	delete(s.sockets, at)
	if len(files) == 0 {
		return none, nil
	}

	udp, err := net.FilePacketConn(files[0])
	if err != nil {
		return none, err
	}

	tcp, err := net.FileListener(files[1])
	if err != nil {
		udp.Close()
		return none, err
	}

	s.sockets[at] = []io.Closer{udp, tcp}
	go s.serveUDP(udp.(*net.UDPConn))
	go s.serveTCP(tcp.(*net.TCPListener))

	return none, nil
}

func (s *responder) takeCounts(context.Context, privsep.None, []*os.File) (taken [2][answer.Outcomes]uint64, _ error) {
	for by := range taken {
		for outcome := range taken[by] {
			taken[by][outcome] = s.counts[by][outcome].Swap(0)
		}
	}
	return taken, nil
}

// respond counts a query and returns its response, or nil.
func (s *responder) respond(buffer, query []byte, from netip.Addr, by transport) []byte {
	v := s.view.Load()
	response, outcome := v.zone.Respond(buffer, &answer.Request{
		Message: query,
		From:    from.Unmap().WithZone(""),
		TCP:     by == byTCP,
		Health:  v.health,
		Random:  rand.Uint32(),
		Limiter: v.limiter,
		Now:     time.Since(s.started),
	})

	s.counts[by][outcome].Add(1)
	return response
}

// serveUDP answers on one goroutine, so a flood at one address takes at most one core from checks and VRRP.
func (s *responder) serveUDP(socket *net.UDPConn) {
	query := make([]byte, maxQuery)
	buffer := make([]byte, 0, maxQuery)
	for {
		n, from, err := socket.ReadFromUDPAddrPort(query)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}

		if response := s.respond(buffer, query[:n], from.Addr(), byUDP); response != nil {
			_, _ = socket.WriteToUDPAddrPort(response, from) // the resolver asks again
		}
	}
}

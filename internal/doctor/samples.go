package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A sample is a sampled connection with its outcome.
type sample struct {
	*lvs.Sample
	outcome outcome
	regular bool // its client has got further before, so it is no scanner and not forged
}

func (v sample) failed() bool { return v.outcome > served }

// A clientKey is a client's address at one port of a VIP.
type clientKey struct {
	client netip.Addr
	vip    netip.AddrPort
}

// A clientHistory says when a client has last got how far.
type clientHistory struct{ connected, served time.Time }

// traits are what all samples of a service show of its protocol.
type traits struct {
	greets bool // its server speaks first
	polls  bool // its answers can take long
	web    bool // its clients begin with HTTP or TLS
}

// greetingPorts are the ports of FTP, SSH, SMTP, POP3, IMAP, submission and MySQL, whose servers speak first.
var greetingPorts = []uint16{21, 22, 25, 110, 143, 587, 3306}

// traitsOf returns the traits of each VIP and port that has served a sample.
func traitsOf(samples []lvs.Sample, now time.Time) map[netip.AddrPort]traits {
	all := map[netip.AddrPort]traits{}
	for i := range samples {
		if c := &samples[i]; outcomeOf(c, now) == served {
			h := all[c.Virtual]
			all[c.Virtual] = traits{
				greets: h.greets || c.FromClient.Greeted,
				polls:  h.polls || answeredLate(c),
				web:    h.web || needsAnswer(&c.FromClient),
			}
		}
	}

	return all
}

// readSamples fills in f.sampled, f.known and f.open. A failure that a scan or a one-way protocol
// would explain becomes undecided.
func (f *Facts) readSamples() error {
	if f.Samples == nil {
		return nil
	}

	samples, err := f.Samples()
	if err != nil {
		return fmt.Errorf("read the sampled connections: %w", err)
	}

	byPath := map[path]*server{}
	for _, s := range f.servers {
		byPath[s.path] = s
	}

	f.sampled = map[*server][]sample{}
	f.known = map[clientKey]clientHistory{}
	f.open = map[[2]netip.AddrPort]bool{}

	now := time.Now()
	traits := traitsOf(samples, now)
	for i := range samples {
		c := &samples[i]
		s := f.serverOf(&lvs.Connection{
			Protocol:    lvs.TCP,
			Virtual:     c.Virtual,
			Destination: c.Destination,
			Forwarding:  c.Forwarding,
		}, byPath)
		if s == nil || s.service == nil || f.Senders[c.Client.Addr()] {
			continue
		}

		who := clientKey{c.Client.Addr(), c.Virtual}
		known := f.known[who]
		v := s.weigh(sample{Sample: c, outcome: outcomeOf(c, now)}, known, traits[c.Virtual])

		if c.FromClient.ACK && (c.FromClient.SYNs > 0 || c.FromServer.SYNs > 0) {
			known.connected = c.Began
			s.openedAt = later(s.openedAt, c.Began)
			f.open[[2]netip.AddrPort{c.Client, c.Virtual}] = !c.FromClient.FIN &&
				!c.FromClient.RST &&
				!c.FromServer.FIN &&
				!c.FromServer.RST
		}

		if v.outcome == served || v.outcome == lossy {
			known.served = c.Began
		}

		f.known[who] = known
		if now.Sub(c.Began) < recently && c.Began.After(s.joined) {
			f.sampled[s] = append(f.sampled[s], v)
		}
	}

	return nil
}

// weigh sets v.regular, and drops a failure that says nothing about the server.
func (s *server) weigh(v sample, known clientHistory, h traits) sample {
	client := &v.FromClient
	counts := true
	v.regular = !known.served.IsZero()
	switch v.outcome {
	case rejected: // some requests are simply bad
		if s.service.Flags&lvs.ProxyProtocol == 0 {
			v.outcome = served
		}

	case unfinished, stuck, refused, repliesLost:
		v.regular = !known.connected.IsZero() && !client.BareSYN
		onePort := s.service.Mark == 0 && s.vip.Port() != 0
		mayBeForged := client.BareSYN || v.outcome == unfinished && v.FromServer.SYNs != 0
		counts = v.regular || onePort && !mayBeForged

	case closedEmpty, stalled, waiting:
		switch {
		case client.Bytes > 0:
			counts = v.regular || needsAnswer(client)
		case !h.greets && !slices.Contains(greetingPorts, v.Virtual.Port()): // a browser's spare connection, unless all are like it
			counts = h.web && v.regular && (!client.FIN || client.Acked == 0)
			v.outcome = waiting
		}

		counts = counts && (v.outcome != waiting || !h.polls)

	case aborted:
		counts = v.regular && needsAnswer(client)
		v.outcome = stalled

	case denied: // a scanner asks for pages that don't exist
		counts = v.regular

	case undecided, served, tooLarge, serverError, lossy:
	}

	if !counts {
		v.outcome = undecided
	}

	return v
}

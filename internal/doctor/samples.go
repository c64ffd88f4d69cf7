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
	// suspicion is a failure that healthy connections look like too, or undecided. It becomes
	// the outcome if its server stands out.
	suspicion outcome
	standsOut bool
	// background is the share of its service's connections that may fail while all is well. It is 0 if its server
	// has a finding, whose own failures would count too.
	background float64
}

func (v sample) failed() bool { return v.outcome > served }

// mayBeProvoked reports whether a healthy server would fail a client like this, such as one with an old version of TLS.
func (v sample) mayBeProvoked() bool { return v.outcome == turnedAway || v.outcome == tlsBroken }

// mayBeLimited reports whether the answer is that of a rate limit. nginx's is 503.
func (v sample) mayBeLimited() bool {
	code := httpStatus(&v.FromServer)
	return code == "503" || code == "429"
}

// A clientKey is a client's address at one port of a VIP.
type clientKey struct {
	client netip.Addr
	vip    netip.AddrPort
}

// A clientHistory says when a client has last got how far.
type clientHistory struct{ connected, served time.Time }

// traits are what all samples of a service show of its protocol.
type traits struct {
	answers bool     // it has served a sample
	greets  bool     // its server speaks first
	polls   bool     // its answers can take long
	speaks  language // what those clients have begun with
}

// An entrance is where clients reach a service.
type entrance struct {
	protocol lvs.Protocol
	vip      netip.AddrPort
}

// traitsOf returns the traits of each VIP and port that has served a sample.
func traitsOf(samples []lvs.Sample, now time.Time) map[entrance]traits {
	all := map[entrance]traits{}
	for i := range samples {
		c := &samples[i]
		if o := outcomeOf(c, now); o != served && o != silent {
			continue
		}

		at := entrance{c.Protocol, c.Virtual}
		all[at] = traits{
			answers: true,
			greets:  all[at].greets || c.FromClient.Greeted,
			polls:   all[at].polls || answeredLate(c),
			speaks:  all[at].speaks | languageOf(c),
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
	pasts := map[entrance]past{}
	for i := range samples {
		c := &samples[i]
		s := f.serverOf(&lvs.Connection{
			Protocol:    c.Protocol,
			Virtual:     c.Virtual,
			Destination: c.Destination,
			Forwarding:  c.Forwarding,
		}, byPath)
		if s == nil || s.service == nil || f.Senders[c.Client.Addr()] || c.Protocol == lvs.UDP && !f.remote(s) {
			continue
		}

		who := clientKey{c.Client.Addr(), c.Virtual}
		known := f.known[who]
		at := entrance{c.Protocol, c.Virtual}
		v := s.weigh(sample{Sample: c, outcome: outcomeOf(c, now)}, known, traits[at])

		if now.Sub(c.Began) >= recently {
			pasts[at] = pasts[at].with(v)
		} else if s.finding == nil {
			v.background = pasts[at].background()
			s.background = v.background
		}

		f.known[who] = f.noteProgress(s, v, known)
		if now.Sub(c.Began) < comparedFor && c.Began.After(s.joined) {
			f.sampled[s] = append(f.sampled[s], v)
		}
	}

	f.compareServers(now)
	for s, all := range f.sampled {
		f.sampled[s] = slices.DeleteFunc(all, func(v sample) bool { return now.Sub(v.Began) >= recently })
	}

	return nil
}

// noteProgress notes that a sample's handshake has finished, and returns its client's history with it.
func (f *Facts) noteProgress(s *server, v sample, known clientHistory) clientHistory {
	client, server := &v.FromClient, &v.FromServer
	if client.ACK && (client.SYNs > 0 || server.SYNs > 0) {
		known.connected = v.Began
		s.openedAt = later(s.openedAt, v.Began)
		f.open[[2]netip.AddrPort{v.Client, v.Virtual}] = !client.FIN && !client.RST && !server.FIN && !server.RST
	}

	if v.outcome == served || v.outcome == lossy {
		known.served = v.Began
	}
	if v.outcome == served && v.Protocol == lvs.UDP { // it has no handshake
		known.connected = v.Began
	}

	return known
}

// weigh sets v.regular and v.suspicion, and drops a failure that says nothing about the server.
func (s *server) weigh(v sample, known clientHistory, h traits) sample {
	client := &v.FromClient
	counts := true
	v.regular = !known.served.IsZero()

	switch {
	case v.isOnlyGreeted(h) && v.regular && v.outcome == silent: // its login does not arrive
		v.outcome = waiting
	case v.isOnlyGreeted(h) && v.regular && (client.FIN || client.RST): // with DR, the greeting may be an error
		v.outcome = undecided
		v.suspicion = cutOff
	case v.isOnlyGreeted(h), v.isJunk(h), v.outcome == silent && isSpareTLS(v.Sample):
		v.outcome = undecided
	case v.outcome == rejected && s.service.Flags&lvs.ProxyProtocol == 0: // some requests are simply bad
		v.outcome = denied
	}

	switch v.outcome {
	case unfinished, stuck, refused, repliesLost:
		v.regular = !known.connected.IsZero() && !client.BareSYN
		onePort := s.service.Mark == 0 && s.vip.Port() != 0
		mayBeForged := client.BareSYN || v.outcome == unfinished && v.FromServer.SYNs != 0
		counts = v.regular || onePort && !mayBeForged

	case closedEmpty: // a server that closes at once does not wait for a request
		closedAt := later(v.FromServer.LastAt, client.AckedAt)
		counts = v.expectsAnswer(h) || v.regular && client.Bytes == 0 && closedAt.Sub(v.Began) < leastWait

	case stalled:
		counts = v.expectsAnswer(h)
		if h.polls { // a visitor who moves on ends a long poll
			v.outcome = waiting
		}

	case waiting: // until a service has answered, its usual delay is unknown
		prompt := h.answers && !h.polls
		counts = prompt && v.expectsAnswer(h)
		if counts || prompt && v.Protocol == lvs.UDP {
			v.suspicion = waiting
		}

	case unanswered:
		counts = h.answers || slices.Contains(answeredUDP, v.Virtual.Port())

	case aborted:
		counts = v.regular && needsAnswer(v.Sample)
		v.outcome = stalled

	case denied: // a scanner asks for pages that don't exist
		counts = v.regular

	case silent, cutOff: // a connection that is kept alive ends like this too
		v.suspicion = v.outcome
		v.outcome = served

	case undecided, served, tooLarge, rejected, serverError, lossy, turnedAway, tlsBroken:
	}

	if !counts {
		v.outcome = undecided
	}

	return v
}

// isJunk reports whether the client has begun with something that the service's clients don't speak. A longer
// request without an opening has lost its first segment.
func (v sample) isJunk(h traits) bool {
	const shortestRequest = 12
	client := &v.FromClient
	hasBegun := client.Opening != "" || client.Bytes > 0 && client.Bytes < shortestRequest
	return hasBegun && h.speaks != 0 && h.speaks&languageOf(v.Sample) == 0
}

// isOnlyGreeted reports whether the client has got a greeting, as any scanner does, and has not gone on like the
// service's clients. MySQL soon blocks its address.
func (v sample) isOnlyGreeted(h traits) bool {
	return h.speaks != 0 && v.FromClient.Greeted && v.FromClient.Bytes == 0 && v.outcome != turnedAway
}

// expectsAnswer reports whether the client waits for data. A connection that has asked nothing,
// such as a browser's spare one, waits only for a greeting.
func (v sample) expectsAnswer(h traits) bool {
	client := &v.FromClient
	switch {
	case v.Protocol == lvs.UDP:
		return needsAnswer(v.Sample) || v.regular && v.Virtual.Port() != dnsPort && slices.Contains(answeredUDP, v.Virtual.Port())
	case client.Bytes == 0:
		return h.greets || slices.Contains(greetingPorts, v.Virtual.Port())
	}

	return v.regular || needsAnswer(v.Sample) || h.answers && client.Opening == "" && client.SentAt.IsZero()
}

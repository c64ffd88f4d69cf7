package doctor

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// An outcome is what became of a sampled connection.
type outcome int

// The outcomes. All after served are failures.
const (
	undecided outcome = iota // it is too young, or shows nothing: a scan, a monitor's handshake, a one-way protocol
	served                   // the server sent data, and nothing of the following happened

	unfinished  // the client sent one SYN and nothing more: it was rejected, or the SYN was forged
	stuck       // the client repeats its SYN
	refused     // the server reset the SYN
	repliesLost // the server's packets pass the director again and again
	tooLarge    // full-sized packets get lost
	closedEmpty // the server closed it without data
	stalled     // the client gave up, or repeats its request
	aborted     // the client, or a firewall in its name, reset it at once after the request
	waiting     // the client still waits for the first byte, as with a long poll
	rejected    // the server answered with HTTP's 400
	serverError // the server answered with one of HTTP's 5xx
	denied      // the server answered with one of HTTP's other 4xx that asks for no login, with DNS's error, or with a ban
	lossy       // it gets through, but lost packets have made it slow
	turnedAway  // the server's first answer is its protocol's refusal
	tlsBroken   // it was closed in the TLS handshake, after the server had sent data
	unanswered  // the client repeats its UDP question
	silent      // it had data, and then the client fell silent, or gave up after a pause
	cutOff      // it had data, and then the server reset it
)

const (
	answerTime = 4 * time.Second // after which a client that has got nothing counts as waiting
	leastWait  = time.Second / 2 // a client that leaves sooner has not given up on an answer
	leastPause = time.Second     // a client that leaves sooner after data has what it came for
	lostAfter  = 3               // repeats of one segment, which take over a second
	slowAfter  = 2 * time.Second // from which a connection with losses counts as slow
	longUpload = 100             // packets, which only a server that acknowledges them gets
	fullSized  = 1000            // bytes of data from which a segment may exceed a link's MTU
)

// outcomeOf returns what a sample shows at a time.
func outcomeOf(s *lvs.Sample, now time.Time) outcome {
	if s.Protocol == lvs.UDP {
		return datagramOutcome(s, now)
	}

	o := progressOf(s, now)
	switch {
	case (o == undecided || o == served || o == waiting) && slowedByLoss(s):
		return lossy
	case o == served:
		return endOf(s, now)
	}

	return o
}

// datagramOutcome returns what became of the first question of a UDP client. If replies bypass
// the director, only a client that asks again shows that it has got none.
func datagramOutcome(s *lvs.Sample, now time.Time) outcome {
	client := &s.FromClient
	askedFor := client.SentAt.Sub(s.Began)
	_, refuses := refusalOf(s)
	direct := !s.Forwarding.Translates()
	numbered := slices.Contains(numberedUDP, s.Virtual.Port())
	young := now.Sub(s.Began) < answerTime

	switch {
	case refuses:
		return denied
	case numbered && young: // its client may yet ask again
		return undecided
	case numbered && repliesAreLost(s):
		return unanswered
	case s.FromServer.Packets > 0:
		return served
	case young, direct && !numbered:
		return undecided
	case askedFor >= answerTime, askedFor >= leastWait && (!direct || client.Repeats > 1):
		return unanswered
	case direct:
		return served
	}

	return waiting
}

// repliesAreLost reports whether a UDP client keeps repeating its question, although the server answers each one
// at once. A slow server's answers come long after the repeats.
func repliesAreLost(s *lvs.Sample) bool {
	const atOnce = 200 * time.Millisecond
	client, server := &s.FromClient, &s.FromServer
	keepsAsking := client.Repeats > 1 && client.SentAt.Sub(s.Began) >= leastWait

	return keepsAsking && server.Packets >= client.Packets && server.LastAt.Sub(client.SentAt) < atOnce
}

// endOf returns how a connection went on after the server's first data.
func endOf(s *lvs.Sample, now time.Time) outcome {
	client, server := &s.FromClient, &s.FromServer
	left := client.FIN || client.RST
	followed := !left && !s.Left
	gotData := later(client.AckedAt, server.SentAt)

	switch {
	case inTLSHandshake(client) && (left || server.FIN || server.RST):
		return tlsBroken
	case server.RST && !left:
		return cutOff
	case server.FIN, gotData.IsZero(): // a long upload has got none yet
	case left && client.LastAt.Sub(gotData) >= leastPause, followed && now.Sub(client.LastAt) >= answerTime:
		return silent
	case followed && client.Bytes > client.FirstFlight && now.Sub(s.Began) < answerTime: // after a handshake or a login
		return undecided
	}

	return served
}

// slowedByLoss reports whether a connection has lost three segments, and a tenth of all, and was
// still at work seconds after its start. A sender's repeats and the receiver's gaps show the same
// losses.
func slowedByLoss(s *lvs.Sample) bool {
	client, server := &s.FromClient, &s.FromServer
	lost := max(client.Resent, server.Gaps) + max(server.Resent, client.Gaps)
	last := later(later(client.SentAt, client.AckedAt), server.SentAt)
	return lost >= lostAfter && 10*lost >= max(client.Packets, server.Packets) && last.Sub(s.Began) >= slowAfter
}

// progressOf returns how far a connection has got, however slowly.
func progressOf(s *lvs.Sample, now time.Time) outcome {
	client, server := &s.FromClient, &s.FromServer
	proxied := client.SYNs == 0 // the SYN proxy has answered the client
	switch {
	case server.RST && server.SYNs == 0:
		return refused
	case !client.ACK, proxied && server.Packets == 0 && client.Acked == 0:
		return handshakeOutcome(s, now)
	}

	if o := lossOutcome(s, now); o != undecided {
		return o
	}

	asked := later(client.SentAt, s.Began)
	direct := server.Packets == 0
	left := client.FIN || client.RST
	switch {
	case server.Bytes > 0:
		return answerOutcome(s)
	case direct && client.Acked > 1, client.Packets > longUpload:
		return served
	case (server.FIN || server.RST) && !client.FIN, direct && client.Acked == 1 && (left || now.Sub(asked) >= answerTime):
		return closedEmpty
	case left && client.LastAt.Sub(asked) >= leastWait:
		return stalled
	case client.RST && client.Bytes > 0:
		return aborted
	case now.Sub(asked) < answerTime, client.RST, server.FIN, server.RST:
	case !client.FIN, !direct && client.Bytes > 0: // a client may close its half, and wait
		return waiting
	}

	return undecided
}

func handshakeOutcome(s *lvs.Sample, now time.Time) outcome {
	switch client := &s.FromClient; {
	case client.RST && client.SYNs < 2, now.Sub(s.Began) < handshakeTime*3/2: // a half-open scan resets what the server accepts
		return undecided
	case client.SYNs == 1:
		return unfinished
	case s.FromServer.SYNs > 0:
		return repliesLost
	}

	return stuck
}

// lossOutcome returns the outcome of a connection whose data does not get through, or undecided.
func lossOutcome(s *lvs.Sample, now time.Time) outcome {
	client, server := &s.FromClient, &s.FromServer
	bySize := func(side *lvs.Side, small outcome) outcome {
		if side.RepeatSize >= fullSized {
			return tooLarge
		}
		return small
	}

	switch {
	case server.Repeats >= lostAfter && client.Acked < server.Bytes:
		return bySize(server, repliesLost)
	case client.Repeats >= lostAfter && client.AckedAt.Before(client.SentAt):
		return bySize(client, stalled)
	case client.Gap && !s.Left && now.Sub(client.LastAt) >= answerTime, client.Gap && (client.FIN || client.RST) && client.Acked == 0:
		return tooLarge // the short end of an answer has arrived, and what came before it has not
	}

	return undecided
}

// answerOutcome returns what the first bytes of a server's answer show.
func answerOutcome(s *lvs.Sample) outcome {
	_, refuses := refusalOf(s)
	switch status := httpStatus(&s.FromServer); {
	case bansClient(s):
		return denied
	case refuses:
		return turnedAway
	case strings.HasPrefix(status, "5"):
		return serverError
	case status == "400":
		return rejected
	case strings.HasPrefix(status, "4") && status != "401" && status != "407":
		return denied
	}

	return served
}

// answeredLate reports whether the first answer has taken so long that its client counted as waiting.
func answeredLate(s *lvs.Sample) bool {
	client := &s.FromClient
	return client.Waited >= answerTime ||
		client.Acked == 0 && s.FromServer.SentAt.Sub(later(client.SentAt, s.Began)) >= answerTime
}

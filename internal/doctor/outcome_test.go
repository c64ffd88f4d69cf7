package doctor

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// An exchange is what both sides of a connection have sent, as a function of its start.
type exchange func(began time.Time) (client, server lvs.Side)

func sides(client, server lvs.Side) exchange {
	return func(began time.Time) (lvs.Side, lvs.Side) {
		c, s := client, server
		c.Packets = max(c.Packets, 1)
		c.SentAt = began
		c.LastAt = began
		if s != (lvs.Side{}) {
			s.Packets = 1
		}

		return c, s
	}
}

// request returns a client's side after a GET, with the bytes that it has acknowledged.
func request(acked uint32, edits ...func(*lvs.Side)) lvs.Side {
	s := lvs.Side{SYNs: 1, ACK: true, Bytes: 80, FirstFlight: 80, Opening: "GET ", Acked: acked}
	for _, edit := range edits {
		edit(&s)
	}
	return s
}

func fin(s *lvs.Side) { s.FIN = true }
func rst(s *lvs.Side) { s.RST = true }
func gap(s *lvs.Side) { s.Gap = true }

func greeted(s *lvs.Side) { s.Greeted = true }

func opening(text string) func(*lvs.Side) { return func(s *lvs.Side) { s.Opening = text } }

func repeats(n, size int) func(*lvs.Side) {
	return func(s *lvs.Side) {
		s.Repeats = n
		s.RepeatSize = size
	}
}

func answer(status string, edits ...func(*lvs.Side)) lvs.Side {
	s := lvs.Side{SYNs: 1, ACK: true, Bytes: 300, Opening: "HTTP/1.1 " + status}
	for _, edit := range edits {
		edit(&s)
	}
	return s
}

// edited returns an exchange whose client's side gets times that sides can't express.
func edited(s exchange, edit func(client *lvs.Side, began time.Time)) exchange {
	return func(began time.Time) (lvs.Side, lvs.Side) {
		client, server := s(began)
		edit(&client, began)
		return client, server
	}
}

func leavesAfter(d time.Duration, s exchange) exchange {
	return edited(s, func(c *lvs.Side, began time.Time) { c.LastAt = began.Add(d) })
}

// lasts returns an exchange whose client gets its last data after a time.
func lasts(d time.Duration, s exchange) exchange {
	return edited(s, func(c *lvs.Side, began time.Time) {
		c.AckedAt = began.Add(d)
		c.LastAt = c.AckedAt
	})
}

func losses(resent, gaps, packets int) func(*lvs.Side) {
	return func(s *lvs.Side) {
		s.Resent = resent
		s.Gaps = gaps
		s.Packets = packets
	}
}

var (
	unseen   lvs.Side
	accepted = lvs.Side{SYNs: 1, ACK: true}

	isServed   = sides(request(300), unseen)
	isRejected = sides(lvs.Side{SYNs: 1}, unseen)
	isStuck    = sides(lvs.Side{SYNs: 3}, unseen)
	isForged   = sides(lvs.Side{SYNs: 1, BareSYN: true}, unseen)
	isRefused  = sides(lvs.Side{SYNs: 1}, lvs.Side{RST: true})
	isClosed   = sides(request(1, fin), unseen)
	isWaiting  = sides(request(0), unseen)
	isLossy    = lasts(slowAfter, sides(request(9000, losses(0, 3, 30)), unseen))
	givesUp    = leavesAfter(leastWait, sides(request(0, fin), unseen))
	isAnswered = lasts(0, sides(request(300, fin), unseen))

	mute               = lvs.Side{SYNs: 1, ACK: true}
	refusesCertificate = lasts(0, sides(overTLS(30, 1500, fin), unseen))
	losesRequest       = edited(sides(request(0, fin, opening("")), unseen), func(c *lvs.Side, began time.Time) {
		c.SentAt = time.Time{}
		c.LastAt = began.Add(time.Second)
	})
)

const (
	hello      = "\x16\x03\x01"
	mysqlError = "\x28\x01\x00\x00\xff\x6a\x04Host " // in a packet of 300 bytes
)

// overTLS returns a client's side that has sent some bytes after its hello.
func overTLS(afterHello, acked uint32, edits ...func(*lvs.Side)) lvs.Side {
	s := request(acked, edits...)
	s.Opening = hello
	s.FirstFlight = 500
	s.Bytes = s.FirstFlight + afterHello
	return s
}

func sampleOf(s exchange, client netip.Addr, began time.Time) lvs.Sample {
	c := lvs.Sample{Protocol: lvs.TCP, Client: netip.AddrPortFrom(client, 40000), Virtual: vip, Began: began}
	c.FromClient, c.FromServer = s(began)
	return c
}

func TestOutcomeOf(t *testing.T) {
	const young, old = time.Second, answerTime
	for _, row := range []struct {
		name     string
		exchange exchange
		age      time.Duration
		want     outcome
	}{
		{"DR, answered", isServed, young, served},
		{"DR, two bytes", sides(request(2), unseen), young, served},
		{"NAT, answered", sides(request(0), answer("200")), young, served},
		{"one SYN, young", isRejected, young, undecided},
		{"one SYN", isRejected, 1500 * time.Millisecond, unfinished},
		{"repeated SYN", isStuck, old, stuck},
		{"half-open scan", sides(lvs.Side{SYNs: 1, RST: true}, unseen), old, undecided},
		{"a router resets the SYN-ACK", sides(lvs.Side{SYNs: 2, RST: true}, accepted), old, repliesLost},
		{"reset SYN", isRefused, 0, refused},
		{"SYN proxy, silent server", sides(lvs.Side{ACK: true, Bytes: 80}, unseen), old, stuck},
		{"SYN proxy, server on this host", sides(lvs.Side{ACK: true, Bytes: 80, Acked: 9}, unseen), old, served},
		{"SYN proxy, answered", sides(lvs.Side{ACK: true, Bytes: 80}, answer("200")), old, served},
		{"no greeting", leavesAfter(old, sides(lvs.Side{SYNs: 1, ACK: true, FIN: true}, unseen)), old, stalled},
		{"a monitor's handshake", sides(lvs.Side{SYNs: 1, ACK: true, FIN: true}, accepted), old, undecided},
		{"NAT, half closed", sides(request(0, fin), accepted), old, waiting},
		{"NAT, left at once", sides(request(0, rst), accepted), old, aborted},
		{"a scan resets the open connection", sides(lvs.Side{SYNs: 1, ACK: true, RST: true}, accepted), old, undecided},
		{"DR, closed", isClosed, young, closedEmpty},
		{"DR, closed, and the client resets", sides(request(1, rst), unseen), young, closedEmpty},
		{"DR, one byte so far", sides(request(1), unseen), young, undecided},
		{"DR, closed and reset", sides(request(1), unseen), old, closedEmpty},
		{"NAT, closed", sides(request(0), lvs.Side{SYNs: 1, FIN: true}), young, closedEmpty},
		{"NAT, reset", sides(request(0), lvs.Side{SYNs: 1, RST: true}), young, closedEmpty},
		{"NAT, the client closes first", sides(request(1, fin), lvs.Side{SYNs: 1, FIN: true}), old, undecided},
		{"sends and leaves", sides(request(0, fin), unseen), old, undecided},
		{"gives up", givesUp, young, stalled},
		{"gives up with a reset", leavesAfter(young, sides(request(0, rst), accepted)), young, stalled},
		{"waits a little", isWaiting, old - 1, undecided},
		{"a slow download with gaps", isLossy, old, lossy},
		{"a slow upload with repeats", lasts(slowAfter, sides(request(0, losses(3, 0, 9)), accepted)), old, lossy},
		{"an upload that still crawls", lasts(slowAfter, sides(request(0, losses(3, 0, 9)), unseen)), slowAfter, lossy},
		{"losses both ways", lasts(slowAfter, sides(request(9, losses(2, 0, 9)), answer("200", losses(1, 0, 9)))), old, lossy},
		{"both sides show the same losses", lasts(slowAfter, sides(request(9, losses(1, 1, 9)), answer("200", losses(1, 1, 9)))), old, served},
		{"a few losses among many packets", lasts(slowAfter, sides(request(9000, losses(0, 3, 31)), unseen)), old, served},
		{"losses that cost no time", lasts(slowAfter-1, sides(request(9000, losses(0, 3, 30)), unseen)), old, served},
		{"not found", sides(request(0), answer("404")), young, denied},
		{"a login is asked for", sides(request(0), answer("401")), young, served},
		{"a proxy's login is asked for", sides(request(0), answer("407")), young, served},
		{"waits", isWaiting, old, waiting},
		{"repeats its request twice", sides(request(0, repeats(2, 80)), unseen), young, undecided},
		{"repeats its request", sides(request(0, repeats(3, 999)), unseen), young, stalled},
		{"repeats its upload", sides(request(0, repeats(3, 1000)), unseen), young, tooLarge},
		{"answered after repeats", edited(sides(request(300, repeats(3, 1448)), unseen), func(c *lvs.Side, at time.Time) { c.AckedAt = at.Add(1) }), young, served},
		{"repeated answer", sides(request(0), answer("200", repeats(3, 300))), young, repliesLost},
		{"repeated download", sides(request(299), answer("200", repeats(3, 1448))), young, tooLarge},
		{"download after repeats", sides(request(300), answer("200", repeats(3, 1448))), young, served},
		{"a fresh gap", sides(request(200, gap), unseen), young, served},
		{"a lasting gap", sides(request(200, gap), unseen), old, tooLarge},
		{"leaves with only the end", sides(request(0, gap, fin), unseen), young, tooLarge},
		{"resets with only the end", sides(request(0, gap, rst), unseen), young, tooLarge},
		{"status 503", sides(request(0), answer("503")), young, serverError},
		{"status 400", sides(request(0), answer("400")), young, rejected},
		{"TLS alert", sides(request(0), answer("", opening("\x15\x03\x01"))), young, turnedAway},
		{"no TLS in answer to TLS", sides(request(0, opening(hello)), answer("400")), young, turnedAway},
		{"TLS in answer to TLS", sides(request(0, opening(hello)), answer("", opening(hello))), young, served},
		{"MySQL's error", sides(mute, answer("", opening(mysqlError))), young, turnedAway},
		{"MySQL's greeting", sides(mute, answer("", opening("\x28\x01\x00\x00\x0a11.4"))), young, served},
		{"like MySQL's error, with another length", sides(mute, answer("", opening("\x27\x01\x00\x00\xff"))), young, served},
		{"SMTP is closing", sides(mute, answer("", opening("421 4.3.2 Se"))), young, turnedAway},
		{"Redis is full", sides(request(0, opening("*1\r\n")), answer("", opening("-ERR max num"))), young, turnedAway},
		{"Redis lacks a command", sides(request(0, opening("*1\r\n")), answer("", opening("-ERR unknown"))), young, served},
		{"the client refuses the certificate", refusesCertificate, young, tlsBroken},
		{"the server closes in the handshake", sides(request(0, opening(hello)), answer("", opening(hello), fin)), young, tlsBroken},
		{"a TLS handshake and nothing else", lasts(0, sides(overTLS(leastTLSFinish, 1500, fin), unseen)), young, served},
		{"a request behind TLS, so far", lasts(0, sides(overTLS(200, 1500), unseen)), young, undecided},
		{"the client leaves after a pause", leavesAfter(leastPause, isAnswered), old, silent},
		{"the client leaves at once", leavesAfter(leastPause-1, isAnswered), old, served},
		{"the client stays", lasts(0, isServed), old, silent},
		{"the server ends a connection that was kept alive", lasts(0, sides(request(300), answer("200", fin))), old, served},
		{"the server resets after its data", lasts(0, sides(request(300), answer("200", rst))), young, cutOff},
		{"the request is lost before the director", losesRequest, young, stalled},
		{"another protocol", sides(request(0), answer("500", opening("220 "))), young, served},
	} {
		began := time.Now()
		if s := sampleOf(row.exchange, farAway, began); outcomeOf(&s, began.Add(row.age)) != row.want {
			t.Errorf("%s: outcome %d, want %d", row.name, outcomeOf(&s, began.Add(row.age)), row.want)
		}
	}
}

func TestOutcomeOfLongConnections(t *testing.T) {
	for name, row := range map[string]struct {
		client lvs.Side
		want   outcome
	}{
		"upload":            {request(0, func(s *lvs.Side) { s.Packets = 128 }), served},
		"download with gap": {request(9000, gap), served},
		"no answer":         {request(0), waiting},
	} {
		s := sampleOf(sides(row.client, unseen), farAway, time.Now().Add(-time.Minute))
		s.Left = true
		if outcomeOf(&s, time.Now()) != row.want {
			t.Errorf("%s: outcome %d, want %d", name, outcomeOf(&s, time.Now()), row.want)
		}
	}
}

func TestAnsweredLate(t *testing.T) {
	began := time.Now()
	for name, row := range map[string]struct {
		client   lvs.Side
		answerAt time.Duration
		want     bool
	}{
		"at once":         {lvs.Side{}, 0, false},
		"late, by NAT":    {lvs.Side{}, answerTime, true},
		"late, by DR":     {lvs.Side{Acked: 300, Waited: answerTime}, 0, true},
		"a long download": {lvs.Side{Acked: 300}, answerTime, false},
	} {
		s := lvs.Sample{Began: began, FromClient: row.client, FromServer: lvs.Side{SentAt: began.Add(row.answerAt)}}
		if got := answeredLate(&s); got != row.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

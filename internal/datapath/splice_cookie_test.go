package datapath

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

var cookieAge = flag.Bool("cookie-age", false, "run TestSoakCookieAge, which waits for up to three minutes")

// TestSoakCookieAge: a cookie is valid in the kernel's next minute, and not in the one after. No
// test can set that clock.
func TestSoakCookieAge(t *testing.T) {
	if !*cookieAge {
		t.Skip("needs -cookie-age")
	}

	const clients = 100
	r := newRig(t, spliceConnections)
	var talks []*talk
	for _, p := range splicePools[:2] {
		key := p.front.service(lvs.TCP, masqPort)
		r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: lvs.SynProxy}, p.back.destination(serverPort, p.forwarding, 1))

		for port := range uint16(2 * clients) {
			c := &talk{rig: r, pool: p, request: p.front.request(lvs.TCP, masqPort)}
			c.request.from = withPort(c.request.from, 2000+port)
			talks = append(talks, c)
		}
	}

	// The cookie changes when the kernel's minute begins. From a minute's last second, 61 seconds
	// would skip the next one.
	for first, begin := talks[0].greet(fullSYN).seq, time.Now(); talks[0].greet(fullSYN).seq == first; time.Sleep(time.Second) {
		if time.Since(begin) > 2*time.Minute {
			t.Fatal("the cookie never changes")
		}
	}

	for _, c := range talks {
		c.greet(fullSYN)
	}

	time.Sleep(61 * time.Second)
	for pair := range slices.Chunk(talks, 2) {
		if c := pair[0]; c.fromClient(c.thirdACK()) == nil {
			t.Errorf("%v: no SYN after a minute", c.request.from)
		}
	}

	time.Sleep(61 * time.Second)
	for pair := range slices.Chunk(talks, 2) {
		r.passes("after two minutes", r.front, pair[1].thirdACK().in(t, pair[1].request))
	}
}

// TestSynProxyMalformedOptions: whatever the options are, the packet goes on with a right checksum.
func TestSynProxyMalformedOptions(t *testing.T) {
	random := rand.New(rand.NewPCG(newSeed(), 0))
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.open()

		for range 200 {
			s := c.thirdACK().with()
			for range 4 * random.IntN(11) {
				s.options = append(s.options, nop)
			}

			frame := s.in(t, c.request)
			tcp := frame[ethernetHeader+c.pool.front.header:]
			for i := range s.options {
				tcp[20+i] = []byte{0, 1, 1, 2, 3, 5, 5, 8, 10, 18, 34, 255}[random.IntN(12)]
			}

			sum := ^tcpSum(frame)
			sum = onesSum([]byte{tcp[16], tcp[17], byte(sum >> 8), byte(sum)})
			tcp[16] = byte(sum >> 8)
			tcp[17] = byte(sum)
			if out := c.pass(c.front, frame); out == nil || tcpSum(frame) != 0xffff || tcpSum(out) != 0xffff {
				t.Fatalf("%x became %x", frame, out)
			}
		}
	})
}

// tcpSum returns the sum of a frame's TCP header, without data, and its pseudo-header.
func tcpSum(frame []byte) uint16 {
	ip := frame[ethernetHeader:]
	addresses := 12
	header := 20
	if ip[0]>>4 == 6 {
		addresses, header = 8, 40
	}

	return onesSum(append(numbers(uint32(lvs.TCP), uint32(len(ip)-header)), ip[addresses:]...))
}

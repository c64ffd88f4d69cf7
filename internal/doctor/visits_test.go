package doctor

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// sampleRows is how many samples a site keeps. The data path keeps more, but these tests would be slow.
const sampleRows = 320

// A visit is the connections that one client opens at once. Each depends on its server, from 0.
type visit []func(server int) exchange

func anywhere(e exchange) func(int) exchange { return func(int) exchange { return e } }

// atSecond returns a connection that fares differently at the second server.
func atSecond(there, elsewhere exchange) func(int) exchange {
	return func(server int) exchange {
		if server == 1 {
			return there
		}
		return elsewhere
	}
}

// visitors come to a watched site at random times. Its servers take turns.
type visitors struct {
	*site
	*rand.Rand
	t       *testing.T
	watch   *Watch
	clients int
	jobs    int // percent of the visits, which come from two other clients

	// What the polls have shown since the last call of come, without notices.
	words  []string // each problem's level, code and servers, when they changed
	latest []status.Problem
}

func newVisitors(t *testing.T, s *site) *visitors {
	s.Samples = func() ([]lvs.Sample, error) { return s.samples, nil }
	return &visitors{site: s, Rand: rand.New(rand.NewPCG(1, 2)), t: t, watch: s.watch(), clients: 40}
}

// come has visits begin at a rate for a time, and polls once a second. It returns the changes of the verdict.
func (v *visitors) come(rate float64, d time.Duration, draw func() visit) []string {
	v.words = nil
	for range d / time.Second {
		time.Sleep(time.Second)
		for at := v.ExpFloat64() / rate; at < 1; at += v.ExpFloat64() / rate {
			v.open(draw(), time.Now().Add(time.Duration((at-1)*float64(time.Second))))
		}

		v.poll()
	}

	return v.words
}

func (v *visitors) open(connections visit, at time.Time) {
	service := &v.Services[0]
	client := netip.AddrFrom4([4]byte{203, 0, 113, byte(1 + v.IntN(v.clients))})
	if v.jobs > 0 && v.IntN(100) < v.jobs {
		client = netip.AddrFrom4([4]byte{203, 0, 113, byte(250 + v.IntN(2))})
	}

	for i, connection := range connections {
		v.turn++
		server := v.turn % len(service.Destinations)

		c := sampleOf(connection(server), client, at.Add(time.Duration(i)*time.Millisecond))
		c.Protocol = service.Protocol
		c.Virtual = service.Addr
		c.Destination = service.Destinations[server].Addr
		c.Forwarding = service.Destinations[server].Forwarding

		v.samples = append(v.samples[max(len(v.samples)+1-sampleRows, 0):], c)
		service.Stats.Conns++
		service.Stats.InPkts += 5
	}
}

func (v *visitors) poll() {
	result, err := v.watch.Poll(v.t.Context(), true)
	must.NoError(v.t, err)

	before := wordsOf(v.latest)
	v.latest = slices.DeleteFunc(result.Problems, func(p status.Problem) bool { return p.Level == status.Notice })
	if now := wordsOf(v.latest); now != before {
		v.words = append(v.words, now)
	}
}

func wordsOf(problems []status.Problem) string {
	words := "ok"
	for i, p := range problems {
		if i == 0 {
			words = ""
		} else {
			words += "; "
		}

		words += string(p.Level) + " " + string(p.Code)
		if p.Values["address"] != "" {
			words += " " + p.Values["address"]
		}
	}

	return words
}

// each returns a draw of the same visit every time.
func each(connections ...func(int) exchange) func() visit {
	return func() visit { return connections }
}

// sometimes returns a draw of one of two visits.
func (v *visitors) sometimes(percent int, rare, usual func() visit) func() visit {
	return func() visit {
		if v.IntN(100) < percent {
			return rare()
		}
		return usual()
	}
}

package doctor

import (
	"math"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"
)

func TestVolume(t *testing.T) {
	type step struct {
		rate, seconds int
		fallen        bool
	}

	steady := step{8, 20, false}
	for name, steps := range map[string][]step{
		"it halves":              {steady, {4, 10, false}, {4, 7, true}, {4, 50, true}, {4, 15, false}, {4, 100, false}},
		"it recovers":            {steady, {2, 17, true}, {8, 6, false}},
		"the second time":        {steady, {2, 17, true}, {8, 60, false}, {2, 30, false}},
		"again after an hour":    {steady, {2, 17, true}, {8, 3700, false}, {2, 17, true}},
		"again after 25 minutes": {{8, 1700, false}, {2, 17, true}, {8, 1500, false}, {2, 17, false}},
		"after ten minutes":      {{8, 600, false}, {2, 590, true}, {2, 40, false}},
		"after a day":            {{8, 86400, false}, {2, 3590, true}, {2, 40, false}},
		"by a quarter":           {{1000, 20, false}, {750, 30, false}},
		"by two fifths":          {{1000, 20, false}, {600, 17, true}},
		"too few to tell":        {{2, 20, false}, {1, 17, false}},
		"a short past":           {{8, 4, false}, {2, 30, false}},
		"a burst ends":           {steady, {500, 100, false}, {8, 30, false}},
		"slowly":                 {{40, 40, false}, {30, 40, false}, {23, 40, false}, {18, 40, false}, {14, 40, false}},
	} {
		var v volume
		conns := uint64(0)
		now := time.Now()
		for i, s := range steps {
			for range s.seconds {
				conns += uint64(s.rate)
				now = now.Add(time.Second)
				v.count(conns, now)
			}

			if v.fellAt.IsZero() == s.fallen || len(v.readings) > 12 {
				t.Errorf("%s, step %d: fallen is %v, with %d readings", name, i, !s.fallen, len(v.readings))
			}
		}
	}
}

// TestVolumeIgnoresChance runs a day of clients that come at random, and ten times as often at noon as at midnight.
func TestVolumeIgnoresChance(t *testing.T) {
	const day = 86400
	for _, peak := range []float64{1, 10, 50} {
		var v volume
		random := rand.New(rand.NewPCG(1, uint64(peak)))
		conns := uint64(0)
		next := 0.0
		began := time.Now()
		for second := range day {
			for ; next < float64(second); conns++ {
				next += random.ExpFloat64() / (peak * (0.55 - 0.45*math.Cos(2*math.Pi*next/day)))
			}

			v.count(conns, began.Add(time.Duration(second)*time.Second))
			if !v.fellAt.IsZero() {
				t.Fatalf("with a peak of %v, a fall at second %d: from %v to %v", peak, second, v.usual(), v.rate)
			}
		}
	}
}

func TestOpenedLeavesOutChecks(t *testing.T) {
	var o opened
	for _, step := range []struct {
		name  string
		all   uint64
		ports []uint16 // of client_check's entries
		want  uint64
	}{
		{"clients", 10, nil, 10},
		{"two checks", 15, []uint16{2, 1}, 13},
		{"their entries stay", 20, []uint16{1, 2}, 18},
		{"a check begins after the counter was read", 20, []uint16{3, 2}, 18},
		{"the counter has it", 25, []uint16{3}, 22},
		{"the counter is zeroed", 4, nil, 26},
	} {
		var checks []netip.AddrPort
		for _, port := range step.ports {
			checks = append(checks, netip.AddrPortFrom(director, port))
		}

		o.count(step.all, checks)
		if o.byClients != step.want {
			t.Errorf("%s: %d connections, want %d", step.name, o.byClients, step.want)
		}
	}
}

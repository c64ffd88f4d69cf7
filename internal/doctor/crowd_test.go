package doctor

import (
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/tier"
)

var weekSeed = flag.Uint64("week-seed", 1, "draws the traffic of TestSoakWeek")

func TestOnlyACrowdIsMissed(t *testing.T) {
	t.Parallel()

	page := each(anywhere(isAnswered))
	for _, row := range []struct {
		name          string
		clients       int
		before, after float64 // visits a second
		lasts         time.Duration
		want          []string
	}{
		{"a crowd is gone", 40, 5, 0, 11 * time.Minute, []string{"warning traffic_stopped"}},
		{"most of a crowd is gone", 40, 20, 2, 11 * time.Minute, []string{"warning traffic_fell"}},
		{"a batch of many ends", 40, 5, 0, 9 * time.Minute, nil},
		{"a long job of a few ends", 5, 5, 0, 11 * time.Minute, nil},
		{"a trickle ends", 40, 1, 0, 11 * time.Minute, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisitors(t, dr())
			v.clients = row.clients
			v.come(row.before, row.lasts, page)

			if diff := cmp.Diff(row.want, v.come(row.after, 3*time.Minute, page)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", row.name, diff)
			}
		})
	}
}

// TestCrowdBesideJobs has two jobs that each open twice as many connections as the crowd.
func TestCrowdBesideJobs(t *testing.T) {
	t.Parallel()

	page := each(anywhere(isAnswered))
	for name, row := range map[string]struct {
		after float64 // the crowd's visits a second
		want  []string
	}{
		"the jobs end":           {4, nil},
		"the crowd goes as well": {1, []string{"warning traffic_fell"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisitors(t, dr())
			v.clients = 40
			v.jobs = 80
			v.come(20, 11*time.Minute, page)

			v.jobs = 0
			if diff := cmp.Diff(row.want, v.come(row.after, 3*time.Minute, page)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", name, diff)
			}
		})
	}
}

func TestTrickleEndsNoWarning(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		page := each(anywhere(isAnswered))
		v := newVisitors(t, dr())
		v.come(5, 11*time.Minute, page)

		if changes := v.come(0.1, 5*time.Minute, page); len(changes) == 0 || slices.Contains(changes, "ok") {
			t.Errorf("got %q, want a warning that lasts", changes)
		}

		if changes := slices.Concat(v.come(6, 4*time.Second, page), v.come(0.1, 20*time.Second, page)); slices.Contains(changes, "ok") {
			t.Errorf("after a burst: %q", changes)
		}
		if v.come(5, 15*time.Second, page); len(v.latest) > 0 {
			t.Errorf("after the crowd has returned: %s", wordsOf(v.latest))
		}
	})
}

// TestStrayPacketsEndNoWarning has a packet of an old connection after a crowd has gone.
func TestStrayPacketsEndNoWarning(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		page := each(anywhere(isAnswered))
		v := newVisitors(t, dr())
		v.come(5, 11*time.Minute, page)
		v.come(0, 9*time.Second, nil)

		v.Services[0].Stats.InPkts++
		if changes := v.come(0, 10*time.Second, nil); len(changes) > 0 || wordsOf(v.latest) != "warning traffic_stopped" {
			t.Errorf("after a stray packet: %q, and then %q", changes, wordsOf(v.latest))
		}

		if v.come(5, 20*time.Second, page); len(v.latest) > 0 {
			t.Errorf("after the crowd has returned: %s", wordsOf(v.latest))
		}
	})
}

func TestLessTrafficBesideAFailingCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVisitors(t, dr())
		v.come(5, 20*time.Second, each(anywhere(isAnswered)))

		failing := status.ServerStatus{Address: v.Services[0].Destinations[1].Addr, Forwarding: "Route"}
		v.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{failing}}}

		if v.come(0, 15*time.Second, nil); wordsOf(v.latest) != "warning traffic_stopped" {
			t.Errorf("got %q", wordsOf(v.latest))
		}
	})
}

func TestFullPoolsAreNoFall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		commands := func(s *site) { s.Services[0].Stats.InPkts += 60 }
		fills := func(s *site) {
			for range 5 {
				from(farAway)(s)
			}
			commands(s)
		}

		run(t, w, s, fills, 30*time.Second, false)
		if during, _ := run(t, w, s, commands, 40*time.Second, false); len(during) > 0 {
			t.Errorf("reported %q", during)
		}
	})
}

// TestSoakWeek replays a week of a healthy site in each of three sizes. It must raise no warning.
func TestSoakWeek(t *testing.T) {
	tier.Slow(t)

	for name, peak := range map[string]float64{"tiny": 0.05, "small": 1, "busy": 8} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { replayWeek(t, peak) })
		})
	}
}

// replayWeek has days with up to about peak visits a second, nights with few or none, and a quiet weekend. The rate
// also wanders from minute to minute, and jumps when a campaign or a job begins or ends.
func replayWeek(t *testing.T, peak float64) {
	const minutesOfDay = 24 * 60
	v := newVisitors(t, dr())
	v.Rand = rand.New(rand.NewPCG(*weekSeed, uint64(100*peak)))
	mood, campaign := 0.0, 0.0

	for minute := range 7 * minutesOfDay {
		day, hour := minute/minutesOfDay, float64(minute%minutesOfDay)/60
		daylight := math.Pow(0.5-0.5*math.Cos(2*math.Pi*(hour-3)/24), 2)
		if day >= 5 {
			daylight /= 3
		}

		mood = 0.95*mood + 0.1*v.NormFloat64()
		campaign *= 0.95
		if v.IntN(minutesOfDay) == 0 {
			campaign = 2
		}

		rate := peak * daylight * (math.Exp(mood) + campaign)
		v.clients = 200
		if hour >= 2 && hour < 2.5 { // a job of three machines
			rate = 6
			v.clients = 3
		}

		if changes := v.come(rate, time.Minute, v.healthyVisit); len(changes) > 0 {
			t.Fatalf("seed %d, day %d at %.2f h, with %.2f visits a second: %q", *weekSeed, day, hour, rate, changes)
		}
	}
}

// healthyVisit draws what clients do at a site that works.
func (v *visitors) healthyVisit() visit {
	page := anywhere(isAnswered)
	switch n := v.IntN(100); {
	case n < 15:
		return visit{page, anywhere(sides(mute, unseen))} // a spare connection
	case n < 25:
		return visit{page, anywhere(isWaiting)} // a long poll, whose answer no sample sees
	case n < 45:
		return visit{anywhere(keptAlive)}
	case n < 47:
		return visit{anywhere(givesUp)}
	case n < 48:
		return visit{anywhere(isStuck)} // it has lost its network
	case n < 52:
		return visit{anywhere(isForged)}
	case n < 54:
		return visit{anywhere(refusesCertificate)}
	}

	return visit{page}
}

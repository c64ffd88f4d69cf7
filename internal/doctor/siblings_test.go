package doctor

import (
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

var (
	pageOverTLS = lasts(0, sides(overTLS(200, 2000, fin), unseen))
	// The client has the handshake and its session tickets.
	hangsBehindTLS = leavesAfter(2*time.Second, lasts(0, sides(overTLS(200, 1800, fin), unseen)))
	keptAlive      = lasts(0, sides(overTLS(200, 2005), unseen))
	isCutOff       = lasts(0, sides(request(9000), answer("200", rst)))
	logsIn         = lasts(0, sides(request(300, fin, greeted, opening("\x4c\x00\x00\x01")), unseen))
	skipsLogin     = lasts(0, sides(lvs.Side{SYNs: 1, ACK: true, FIN: true, Acked: 70, Greeted: true}, unseen))
	notFound       = sides(request(0), answer("404"))
)

func TestServerBesideItsSiblings(t *testing.T) {
	page := anywhere(isAnswered)
	sticky := func(v *visitors) { v.Services[0].Scheduler = "sh" }
	twoServers := func(v *visitors) { v.Services[0].Destinations = v.Services[0].Destinations[:2] }

	clients := 0
	hangsOrLeaves := func(began time.Time) (client, server lvs.Side) {
		clients++
		if clients > 60 && clients%20 == 0 {
			return lasts(0, sides(overTLS(200, 1800, fin), unseen))(began)
		}
		return hangsBehindTLS(began)
	}

	for _, row := range []struct {
		name          string
		setUp         func(*visitors)
		before, after func() visit
		want          []string
	}{
		{"the application hangs behind TLS", nil, each(anywhere(pageOverTLS)), each(atSecond(hangsBehindTLS, pageOverTLS)), []string{"warning clients_stalled 192.0.2.12"}},
		{"some of its clients leave at once", nil, each(anywhere(pageOverTLS)), each(atSecond(hangsOrLeaves, pageOverTLS)), []string{"warning clients_stalled 192.0.2.12"}},
		{"it hangs, with hashing", sticky, each(anywhere(pageOverTLS)), each(atSecond(hangsBehindTLS, pageOverTLS)), []string{"warning clients_stalled 192.0.2.12"}},
		{"one client's habit with hashing", func(v *visitors) { sticky(v); v.clients = 1 }, each(anywhere(pageOverTLS)), each(atSecond(hangsBehindTLS, pageOverTLS)), nil},
		{"the only client suffers", func(v *visitors) { v.clients = 1 }, each(page), each(atSecond(isWaiting, isAnswered)), []string{"warning clients_stalled 192.0.2.12"}},
		{"a server resets its downloads", nil, each(page), each(atSecond(isCutOff, isAnswered)), []string{"warning clients_cut_off 192.0.2.12"}},
		{"one MySQL server allows no client", nil, each(anywhere(logsIn)), each(atSecond(skipsLogin, logsIn)), []string{"warning clients_cut_off 192.0.2.12"}},
		{"monitors read the greetings", nil, each(anywhere(logsIn)), each(anywhere(skipsLogin)), nil},
		{"all servers close with a reset", nil, each(page), each(anywhere(isCutOff)), nil},
		{"one server gets all spare connections", nil, each(anywhere(pageOverTLS)), each(atSecond(lasts(0, sides(overTLS(64, 1800), unseen)), pageOverTLS)), nil},
		{"only one server keeps connections alive", nil, each(anywhere(pageOverTLS)), each(atSecond(keptAlive, pageOverTLS)), nil},
		{"all clients pause before they leave", nil, each(anywhere(pageOverTLS)), each(anywhere(hangsBehindTLS)), nil},
		{"each page has a long poll", twoServers, each(page), each(page, anywhere(isWaiting)), nil},
		{"each page lacks its icon", twoServers, each(page), each(page, anywhere(notFound)), nil},
		{"browsers, and one server hangs", twoServers, each(page, page), each(atSecond(isWaiting, isAnswered), atSecond(isWaiting, isAnswered)), []string{"warning clients_stalled 192.0.2.12"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisitors(t, dr())
			if row.setUp != nil {
				row.setUp(v)
			}

			v.come(5, 20*time.Second, row.before)
			early := v.come(5, 25*time.Second, row.after)
			if diff := cmp.Diff(row.want, early); diff != "" {
				t.Errorf("%s (-want +got):\n%s", row.name, diff)
			}
			if later := v.come(5, 3*time.Minute, row.after); later != nil {
				t.Errorf("%s: later the verdict changes to %q", row.name, later)
			}
			if v.come(5, 35*time.Second, row.before); len(v.latest) > 0 {
				t.Errorf("%s: after the repair: %s", row.name, wordsOf(v.latest))
			}
		})
	}
}

// TestHangBesideKeptConnections: a client that falls silent after a whole answer does not excuse one that got none.
func TestHangBesideKeptConnections(t *testing.T) {
	for percent, want := range map[int]string{33: "warning clients_stalled 192.0.2.12", 90: "ok"} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisitors(t, dr())
			v.come(5, 30*time.Second, v.sometimes(percent, each(atSecond(hangsBehindTLS, keptAlive)), each(atSecond(hangsBehindTLS, pageOverTLS))))
			if got := wordsOf(v.latest); got != want {
				t.Errorf("with %d%% kept alive: got %q, want %q", percent, got, want)
			}
		})
	}
}

// TestStandingOutEndsLater: it takes less evidence to keep a finding than to begin one, so that it does not flap.
func TestStandingOutEndsLater(t *testing.T) {
	now := time.Now()
	samples := func(n int, suspicion outcome) []sample {
		return slices.Repeat([]sample{{Sample: &lvs.Sample{Began: now.Add(-time.Minute)}, outcome: served, suspicion: suspicion}}, n)
	}

	s := &server{history: &history{}, service: &lvs.ServiceState{}}
	s.service.Scheduler = "rr"

	for i, step := range []struct {
		cutOff int // of the server's 20 samples; its siblings have none among their 20
		want   bool
	}{{8, false}, {20, true}, {8, true}, {2, false}, {8, false}} {
		own := slices.Concat(samples(step.cutOff, cutOff), samples(20-step.cutOff, undecided))
		s.singleOut(own, slices.Concat(own, samples(20, undecided)), 0, now)

		if s.standsOut != step.want {
			t.Errorf("step %d, with %d cut off: stands out is %v, want %v", i, step.cutOff, s.standsOut, step.want)
		}
	}
}

// TestYoungSamplesAreNoRecovery: a client that will fall silent looks served for its first seconds.
func TestYoungSamplesAreNoRecovery(t *testing.T) {
	start := time.Now()
	var samples []sample
	addSeconds := func(n int, v sample) {
		for range n {
			v.Sample = &lvs.Sample{Began: start.Add(time.Duration(len(samples)) * time.Second)}
			samples = append(samples, v)
		}
	}

	addSeconds(5, sample{outcome: silent, standsOut: true})
	addSeconds(4, sample{outcome: served})
	if young := tallyOf(samples); young.recovered() {
		t.Error("the server has recovered, although its latest clients may yet fall silent")
	}

	addSeconds(5, sample{outcome: served})
	if old := tallyOf(samples); !old.recovered() {
		t.Error("the server has not recovered, although it has served its clients for 9 s")
	}
}

func TestEvidenceNamesTheStage(t *testing.T) {
	for want, e := range map[string]exchange{
		"in the TLS handshake":                            sides(overTLS(0, 0), unseen),
		"after the TLS handshake":                         hangsBehindTLS,
		"after the server's first data":                   isCutOff,
		"before the server's greeting":                    sides(mute, unseen),
		"with a request that does not reach the director": losesRequest,
		"before the server's first byte":                  givesUp,
	} {
		c := sampleOf(e, farAway, time.Now().Add(-time.Minute))
		if got := stageOf(sample{Sample: &c, outcome: outcomeOf(&c, time.Now())}).english; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestChanceBeside begins with Fisher's eight cups of tea.
func TestChanceBeside(t *testing.T) {
	for _, row := range []struct {
		mine, theirs share
		want         float64
	}{
		{share{suspects: 3, all: 4}, share{suspects: 1, all: 4}, 17.0 / 70},
		{share{suspects: 4, all: 4}, share{all: 4}, 1.0 / 70},
		{share{all: 4}, share{suspects: 2, all: 4}, 1},
		{share{suspects: 9, all: 9}, share{}, 1},
	} {
		if got := row.mine.chanceBeside(row.theirs); math.Abs(got-row.want) > 1e-9 {
			t.Errorf("%v beside %v: got %v, want %v", row.mine, row.theirs, got, row.want)
		}
	}
}

//go:build kernel61

package cards

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the seed of the first layout; the next layouts have the next seeds")
	layouts   = flag.Uint64("layouts", 6, "how many layouts to draw; only those of this kernel run")
	onlyJudge = flag.Bool("ip_vs", false, "run the layouts with ip_vs alone, to test the test")
)

const howToRepeat = "to repeat it: test/cards/run.sh %s -test.run=TestLayouts -seed=%d -layouts=1"

// TestLayouts runs the layouts that are drawn for this kernel, all with one loaded data path.
//
// Where Drover delivers everything, the judge can't disagree. So ip_vs runs only after a failure, and in the first
// layout, which shows that it works.
func TestLayouts(t *testing.T) {
	if !*onlyJudge {
		addDrover(t, "drover")
	}

	release := string(must.Get(os.ReadFile("/proc/sys/kernel/osrelease")))
	ran, unjudged := 0, 0
	for seed := *firstSeed; seed < *firstSeed+*layouts; seed++ {
		l := Draw(seed)
		if !strings.HasPrefix(release, l.Kernel+".") {
			continue
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			ran++
			t.Log(l)
			t.Cleanup(func() {
				if t.Failed() {
					t.Logf(howToRepeat, l.Kernel, seed)
				}
			})

			if !judge(t, l, ran == 1) {
				unjudged++
			}
		})
	}

	if ran == 0 {
		t.Error("no layout was drawn for this kernel")
	}
	if unjudged > ran/10 {
		t.Errorf("ip_vs failed in %d of %d layouts, which therefore say little about Drover", unjudged, ran)
	}
}

// judge fails the test if Drover delivers less than ip_vs. It returns false if ip_vs has run and failed.
func judge(t *testing.T, l Layout, alwaysAsk bool) (judged bool) {
	var ours, theirs result

	if !*onlyJudge {
		t.Run("drover", func(t *testing.T) {
			s := newSite(t, l, "drover")
			ours = play(s, drover{})
			if ours.err != nil || t.Failed() {
				s.logState()
			}
		})

		checkKernelLog(t)
	}
	if ours.err == nil && !alwaysAsk && !*onlyJudge {
		return true
	}

	t.Run("ip_vs", func(t *testing.T) {
		addNodes(t, "ipvs")
		theirs = play(newSite(t, l, "ipvs"), ipvs{})
	})

	if theirs.err != nil {
		t.Logf("ip_vs fails: %v\nDrover's error: %v", theirs.err, ours.err)
	}
	if ours.err != nil && ours.passed < theirs.passed {
		t.Errorf("Drover fails where ip_vs delivers: %v", ours.err)
	}
	return theirs.err == nil
}

// A result says how far a balancer has come in a layout.
type result struct {
	passed int   // steps
	err    error // of the next one
}

// play takes a balancer through the steps of a layout, up to the first that fails.
func play(s *site, b balancer) (r result) {
	hooksAre := func(want Hooks) func() error {
		return func() error {
			b.checkHooks(s, want)
			return nil
		}
	}

	steps := []struct {
		name string
		run  func() error
	}{
		{"load", func() error {
			b.serve(s)
			return s.awaitLinks()
		}},
		{"TCP", s.checkTCP},
		{"UDP", s.checkUDP},
		{"hooks", hooksAre(s.layout.HooksAtLoad())},
		{"checksums", s.checkSums},
		{string(s.layout.Event), func() error { return s.underTraffic(func() error { return s.playEvent(b) }) }},
		{"TCP afterwards", s.checkTCP},
		{"UDP afterwards", s.checkUDP},
		{"hooks afterwards", hooksAre(s.layout.HooksAfterEvent())},
		{"checksums afterwards", s.checkSums},
	}

	var times []string
	for _, step := range steps {
		began := time.Now()
		err := step.run()
		times = append(times, fmt.Sprintf("%s %.1f s", step.name, time.Since(began).Seconds()))

		if err != nil {
			r.err = fmt.Errorf("%s: %w", step.name, err)
			break
		}
		r.passed++
	}

	s.Log(strings.Join(times, ", "))
	return r
}

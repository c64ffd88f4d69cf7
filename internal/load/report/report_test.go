package report

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/load/site"
)

const markup = `<script>"x"</script>`

var request = Request{URL: "http://site.example/" + markup, Target: limit.Target{Latency: 500 * time.Millisecond}}

func step(rate int, p99 time.Duration) limit.Step {
	latency := load.Percentiles{P50: p99 / 2, P99: p99, Max: p99}
	m := &site.Measurement{
		Result:   &load.Result{Rate: rate, Duration: time.Second, Requests: 10, Succeeded: 10, Latency: latency, Response: latency, Seconds: []load.Second{{}}},
		Machines: []site.Machine{{Name: markup, Role: site.RoleWeb, Usage: &status.Usage{}}},
	}
	return limit.Step{Measurement: m, Missed: request.Target.Missed(m.Result)}
}

func search() *limit.Search {
	return &limit.Search{Limit: 200, BreaksAt: 400, Steps: []limit.Step{step(100, time.Millisecond), step(400, time.Second), step(200, 10*time.Millisecond)}}
}

func TestOutcomeOfSearch(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*limit.Search)
		want   Outcome
	}{
		"found":      {func(*limit.Search) {}, Passed},
		"generator":  {func(s *limit.Search) { s.Steps[1].GeneratorCPU = 1 }, AtLeast},
		"one server": {func(s *limit.Search) { s.Steps[1].PinnedBy = "persistence" }, AtLeast},
		"never broke": {func(s *limit.Search) {
			s.BreaksAt = 0
			s.Steps = s.Steps[2:]
		}, AtLeast},
		"never held": {func(s *limit.Search) {
			s.Limit = 0
			s.Steps = s.Steps[1:2]
		}, Failed},
		"interrupted": {func(s *limit.Search) { s.Interrupted = true }, Interrupted},
	} {
		s := search()
		row.change(s)
		if OfSearch(request, s).Outcome != row.want {
			t.Errorf("%s: got %s, want %s", name, OfSearch(request, s).Outcome, row.want)
		}
	}
}

func TestSiteThatIsDownHasNoBottleneck(t *testing.T) {
	m := step(50, time.Second).Measurement
	m.Succeeded = 0
	m.Failed = 10
	m.GeneratorCPU = 1
	if r := OfTest(request, m); r.Outcome != Failed || r.Bottleneck != nil {
		t.Errorf("got %s with %+v", r.Outcome, r.Bottleneck)
	}
}

func TestCurve(t *testing.T) {
	var marks []string
	for _, line := range OfSearch(request, search()).Curve()[1:] {
		if len(line) > 80 {
			t.Errorf("too wide: %s", line)
		}
		if i := strings.IndexAny(line, "ox"); i >= 0 {
			marks = append(marks, strings.TrimSpace(line[:labelColumns])+" "+strings.Repeat(">", (i-labelColumns-2)/15)+line[i:i+1])
		}
	}

	if diff := cmp.Diff([]string{"1 s >>>>x", "10 ms >>o", "1 ms >o"}, marks); diff != "" { // > is 100 requests a second
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestPageEscapesAndStandsAlone(t *testing.T) {
	for plots, r := range map[int]*Report{3: OfSearch(request, search()), 2: OfTest(request, step(1, 0).Measurement)} {
		page, err := r.HTML()
		if err != nil {
			t.Fatal(err)
		}

		for text, want := range map[string]int{"<svg": plots, "<script": 0, "src=": 0, "href=": 0, "url(": 0, "NaN": 0, "Zgotmpl": 0} {
			if got := strings.Count(string(page), text); got != want {
				t.Errorf("the page has %q %d times, want %d", text, got, want)
			}
		}
	}
}

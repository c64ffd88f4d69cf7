package twin

import (
	"embed"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

//go:embed testdata
var testdata embed.FS

// Kept returns the scenarios of testdata.
func Kept(t *testing.T) []Scenario {
	t.Helper()

	entries, err := testdata.ReadDir("testdata")
	must.NoError(t, err)

	var all []Scenario
	for _, entry := range entries {
		text, err := testdata.ReadFile("testdata/" + entry.Name())
		must.NoError(t, err)
		all = append(all, Parse(strings.TrimSuffix(entry.Name(), ".txt"), string(text)))
	}

	return all
}

// A Judge plays scenarios with the keepalived in PATH and with Drover.
type Judge struct {
	Drover   string        // the program's path
	Advert   time.Duration // the advert interval of a scenario's first run
	Parallel int           // how many runs go on at once
	Shrink   int           // how many differences are shrunk; the others are printed whole
	// Repeats is how often a difference must show again, each time with an advert interval twice as
	// long. A busy machine can delay an advert or a script, but not at the same step at every pace.
	Repeats int

	version string // keepalived's
	slots   chan struct{}

	mu      sync.Mutex // protects what follows
	steps   int
	noise   []string // differences that did not repeat
	shrunk  int
	allowed map[string]int
}

// Run plays the scenarios that next returns, and fails the test for each unlisted difference. next gets the number of
// steps compared so far, and reports false when there are enough.
func (j *Judge) Run(t *testing.T, next func(steps int) (Scenario, bool)) {
	t.Helper()

	version, err := exec.Command("keepalived", "--version").CombinedOutput()
	if err != nil {
		t.Fatalf("keepalived --version: %v", err)
	}

	j.version = strings.Fields(string(version))[1]
	j.slots = make(chan struct{}, j.Parallel)
	j.allowed = map[string]int{}

	begin := time.Now()
	var workers sync.WaitGroup
	for range j.Parallel {
		workers.Go(func() {
			for {
				j.mu.Lock()
				s, ok := next(j.steps)
				j.mu.Unlock()

				if !ok {
					return
				}

				j.try(t, s)
			}
		})
	}

	workers.Wait()
	for _, entry := range slices.Sorted(maps.Keys(j.allowed)) {
		t.Logf("%5d steps: %s", j.allowed[entry], entry)
	}

	for _, line := range j.noise {
		t.Log("did not repeat:", line)
	}

	t.Logf("compared %d steps with keepalived %s in %.0f s; %d differences did not repeat",
		j.steps, j.version, time.Since(begin).Seconds(), len(j.noise))
	if j.steps == 0 {
		t.Error("no step was compared")
	}
}

// All returns a function for Run that returns each of the scenarios.
func All(scenarios []Scenario) func(int) (Scenario, bool) {
	return func(int) (s Scenario, ok bool) {
		ok = len(scenarios) > 0
		if ok {
			s = scenarios[0]
			scenarios = scenarios[1:]
		}
		return s, ok
	}
}

// Fresh returns a function for Run that generates scenarios from seed on, until this many steps are compared.
func Fresh(seed uint64, steps int) func(int) (Scenario, bool) {
	return func(compared int) (Scenario, bool) {
		seed++
		return Generate(seed-1, Length), compared < steps
	}
}

// Length is the usual number of steps of a generated scenario.
const Length = 20

func (j *Judge) play(s Scenario, advert time.Duration) (outcome, error) {
	j.slots <- struct{}{}
	defer func() { <-j.slots }()
	return play(s, j.Drover, j.version, advert)
}

// try plays a scenario until a run finds no unlisted difference, or all have found one. What a
// later run gets past is timing noise.
func (j *Judge) try(t *testing.T, s Scenario) {
	var out outcome
	var err error
	var earlier []string
	for run := 0; run <= j.Repeats; run++ {
		out, err = j.play(s, j.Advert<<run)
		if err == nil && len(out.differences) == 0 {
			break
		}

		found := fmt.Sprint(out.differences)
		if err != nil {
			found, _, _ = strings.Cut(err.Error(), "\n")
		}

		earlier = append(earlier, fmt.Sprintf("%s, step %d (%s): %s",
			s.Name, out.steps, s.Steps[max(out.steps, 1)-1].Line, found))
	}

	j.mu.Lock()
	if len(earlier) <= j.Repeats {
		j.noise = append(j.noise, earlier...)
	}

	j.steps += max(out.steps, 1)
	for entry, n := range out.allowed {
		j.allowed[entry] += n
	}

	shrinks := len(out.differences) > 0 && j.shrunk < j.Shrink
	if shrinks {
		j.shrunk++
	}

	j.mu.Unlock()
	if err != nil {
		t.Errorf("%s: %v", s.Name, err)
	} else if len(out.differences) > 0 {
		s.Steps = s.Steps[:out.steps]
		if shrinks {
			s, out = j.shrink(s, out)
		}
		t.Errorf("%s: the last step differs. Keep it as test/twin/testdata/NAME.txt:\n%s%s",
			s.Name, indent(s.String()), out.report())
	}
}

// shrink returns the smallest scenario that it finds with the same kinds of differences in its last
// step, and its outcome.
func (j *Judge) shrink(s Scenario, first outcome) (Scenario, outcome) {
	var outcomes sync.Map
	outcomes.Store(s.String(), first)

	s = shrink(s, func(trials []Scenario) []bool {
		differs := make([]bool, len(trials))
		var runs sync.WaitGroup
		for i, trial := range trials {
			runs.Go(func() {
				out, err := j.play(trial, j.Advert)
				differs[i] = err == nil && out.steps == len(trial.Steps) && out.kinds() == first.kinds()
				if differs[i] {
					outcomes.Store(trial.String(), out)
				}
			})
		}

		runs.Wait()
		return differs
	})

	out, _ := outcomes.Load(s.String())
	return s, out.(outcome)
}

func (o *outcome) report() string {
	var out strings.Builder
	for _, d := range o.differences {
		fmt.Fprintln(&out, "differs:", d)
	}
	return out.String() + o.logs
}

package verdict

import (
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	trials    = flag.Int("trials", 1, "how many seeds to run")
	harmful   = flag.Int("harmful", 0, "run further seeds until clients have failed in this many trials")
	seedList  = flag.String("seeds", "", "run these seeds, separated by commas, in place of -seed and -trials")
	onlyBlock = flag.String("block", "", "skip the seeds that don't draw this block; \"reported\" takes the reported blocks in turn, and no others")
	atOnce    = flag.Int("labs", 30, "how many labs run at once")
	check     = flag.String("client-check", "never", "which services have a client_check: always, never, or odd for those of odd seeds")
	shrink    = flag.Bool("shrink", true, "after a miss with two changes, run each alone")
	showAll   = flag.Bool("all", false, "print every trial, not only the misses")
)

var program string // drover

// begin installs the program, in a run that ends with the test.
func begin(t *testing.T) {
	t.Helper()
	need.Root(t)
	run := must.Get(leftover.Begin())
	t.Cleanup(func() { must.NoError(t, run.End()) })
	program = filepath.Join(run.Folder(), "drover")
	must.NoError(t, binary.Install(program))
}

// TestSoakVerdict runs the seeds that the flags name, and checks each row's share.
func TestSoakVerdict(t *testing.T) {
	tier.Slow(t)

	begin(t)
	scenarios := chosen(t, *firstSeed, *trials)
	report := judge(t, scenarios)
	for round := 0; round < 3 && report.count(Failing) < *harmful; round++ {
		scenarios = chosen(t, scenarios[len(scenarios)-1].Seed+1, 3*(*harmful-report.count(Failing))+5)
		report = append(report, judge(t, scenarios)...)
	}

	fmt.Print(report)
	for _, shortfall := range report.Shortfalls() {
		t.Error(shortfall)
	}

	if failing := report.count(Failing); failing < *harmful {
		t.Errorf("clients failed in %d of %d trials, want %d", failing, len(report), *harmful)
	}
}

// known has the scenarios of TestSlowVerdict, by seed.
var known = map[uint64]struct {
	truth   Truth
	changes string
}{
	5:  {Served, "nat v4 [noise on client: SYNs from forged addresses, 200/s]"},
	6:  {Served, "dr v6 [noise on client: SYNs to all ports, 156/s]"},
	8:  {Served, "fnat v6 [neighbour on rs1,rs2: ip neighbour replace 2001:db8:3::1 lladdr 02:00:00:00:03:0b nud permanent dev eth0]"},
	15: {Failing, "nat v6 [application on rs1,rs2: stops listening]"},
}

// TestKnownSeeds fails if an edit of the blocks changes the scenarios of TestSlowVerdict.
func TestKnownSeeds(t *testing.T) {
	for seed, want := range known {
		s := Draw(seed, false)
		if got := fmt.Sprint(s.Site.Mode, " ", s.Site.Family, " ", s.Changes); got != want.changes {
			t.Errorf("seed %d draws %s, want %s", seed, got, want.changes)
		}
	}
}

// TestSlowVerdict plays scenarios whose truth is known, so it also tests the rig. The verdict must meet every row.
func TestSlowVerdict(t *testing.T) {
	tier.Slow(t)

	begin(t)
	var scenarios []Scenario
	for seed := range known {
		scenarios = append(scenarios, Draw(seed, false))
	}

	for _, trial := range judge(t, scenarios) {
		if trial.Truth() != known[trial.Seed].truth || len(trial.Missed()) > 0 {
			t.Errorf("want the clients %s, and no miss: %s", known[trial.Seed].truth, headed(trial))
		}
	}
}

// chosen returns the scenarios of -seeds, or else n from the seed first on.
func chosen(t *testing.T, first uint64, n int) (all []Scenario) {
	t.Helper()

	if !slices.Contains([]string{"always", "never", "odd"}, *check) {
		t.Fatalf("-client-check=%s: expected always, never or odd", *check)
	}
	if *onlyBlock != "" && *onlyBlock != allReported && !hasBlock(slices.Concat(blocks, reported), *onlyBlock) {
		t.Fatalf("-block=%s: no such block", *onlyBlock)
	}

	draw := func(seed uint64) Scenario { return Draw(seed, *check == "always" || *check == "odd" && seed%2 == 1) }
	if *seedList != "" {
		for seed := range strings.SplitSeq(*seedList, ",") {
			all = append(all, draw(must.Get(strconv.ParseUint(seed, 10, 64))))
		}
		return all
	}

	for seed := first; len(all) < n; seed++ {
		if s := draw(seed); selects(*onlyBlock, s, len(all)) {
			all = append(all, s)
		}
	}

	return all
}

// allReported is the value of -block for all reported blocks.
const allReported = "reported"

// selects reports whether this value of -block accepts s as its scenario number i.
func selects(name string, s Scenario, i int) bool {
	if name != allReported {
		return name == "" || s.draws(name)
	}
	return s.draws(reported[i%len(reported)].name) &&
		!slices.ContainsFunc(s.Changes, func(c Change) bool { return !hasBlock(reported, c.Block) })
}

// judge plays the scenarios side by side, and prints each miss.
func judge(t *testing.T, scenarios []Scenario) (report Report) {
	t.Helper()

	var (
		mu    sync.Mutex // protects report
		group sync.WaitGroup
	)

	slots := make(chan struct{}, *atOnce)
	for _, s := range scenarios {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()

			trial, ok := playSoundly(t, s)
			if !ok {
				return
			}

			fmt.Print(describe(t, trial))

			mu.Lock()
			defer mu.Unlock()

			report = append(report, trial)
		})
	}

	group.Wait()
	return report
}

// playSoundly plays a scenario, and repeats a trial that proves nothing. The test fails if none of three does.
func playSoundly(t *testing.T, s Scenario) (Trial, bool) {
	for try := 1; ; try++ {
		trial, err := play(t.Context(), s)
		if err == nil {
			for _, code := range trial.UnknownCodes() {
				t.Errorf("seed %d: add the code %s to claims or symptoms", s.Seed, code)
			}
			return trial, true
		}

		if try == 3 {
			t.Errorf("%v\n%v", err, trial)
			return trial, false
		}

		fmt.Printf("REPEAT seed %d: %v\n", s.Seed, err)
		if errors.Is(err, errClash) { // such as a route through a link that is down
			s = s.Alone(0)
		}
	}
}

// describe returns the text for a miss. It shrinks one with two changes.
func describe(t *testing.T, trial Trial) string {
	text := headed(trial)
	switch {
	case len(trial.Missed()) == 0 && !*showAll:
		return ""
	case len(trial.Missed()) == 0 || len(trial.Changes) == 1 || !*shrink:
		return text
	}

	alone := make([]string, len(trial.Changes))
	var group sync.WaitGroup
	for i := range alone {
		group.Go(func() {
			if part, ok := playSoundly(t, trial.Alone(i)); ok {
				alone[i] = "  alone: " + strings.ReplaceAll(strings.TrimSpace(headed(part)), "\n", "\n    ") + "\n"
			}
		})
	}

	group.Wait()
	return text + strings.Join(alone, "")
}

func headed(trial Trial) string {
	if missed := trial.Missed(); len(missed) > 0 {
		return fmt.Sprint("MISS ", missed, " ", trial)
	}
	return fmt.Sprint("met ", trial)
}

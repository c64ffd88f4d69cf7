package verdict

import (
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

var (
	firstSeed   = flag.Uint64("seed", 1, "the first seed")
	trials      = flag.Int("trials", 1, "how many seeds to run, without -healthy and -failing")
	wantHealthy = flag.Int("healthy", 0, "run seeds until this many trials were healthy")
	wantFailing = flag.Int("failing", 0, "run seeds until clients have failed in this many trials")
	seedList    = flag.String("seeds", "", "run these seeds, separated by commas, in place of -seed and -trials")
	onlyBlock   = flag.String("block", "", "skip the seeds that don't draw this block; \"reported\" takes the reported blocks in turn, and no others")
	onlySpeaks  = flag.String("protocol", "", "skip the seeds of other protocols: http, https, websocket, mariadb or dns")
	onlyHabit   = flag.String("habit", "", "skip the seeds that don't draw this habit")
	atOnce      = flag.Int("labs", 30, "how many labs run at once")
	check       = flag.String("client-check", "never", "which services have a client_check: always, never, or odd for those of odd seeds")
	longHistory = flag.Duration("history", 11*time.Minute, "how long clients come before the change, in a long scenario")
	incidents   = flag.Bool("incidents", true, "write \"alerts incidents\"; without it the web hook gets every event")
	shrink      = flag.Bool("shrink", true, "after a miss with two changes, run each alone, unless the scenario is long")
	showAll     = flag.Bool("all", false, "print every trial, not only the misses")
)

var program string // drover

// begin installs the program, in a run that ends with the test.
func begin(t *testing.T) {
	t.Helper()
	need.Root(t)
	need.Programs(t, "nft", "mariadbd", "mariadb-install-db")

	run := must.Get(leftover.Begin())
	t.Cleanup(func() { must.NoError(t, run.End()) })

	program = filepath.Join(run.Folder(), "drover")
	must.NoError(t, binary.Install(program))
	dataFolder = sync.OnceValues(func() (string, error) { return makeDataFolder(run.Folder()) })
}

// TestSoakVerdict runs the seeds that the flags name, and checks each row's share.
func TestSoakVerdict(t *testing.T) {
	tier.Slow(t)
	must.NoError(t, checkFlags())

	begin(t)
	seeds := &source{next: *firstSeed}

	var report Report
	switch {
	case *seedList != "":
		report = judge(t, listedScenarios())
	case *wantHealthy == 0 && *wantFailing == 0:
		report = judge(t, seeds.take(*trials))
	}

	for range maxRounds {
		more := seeds.takeFor(*wantHealthy-report.healthy(), *wantFailing-report.count(Failing))
		report = append(report, judge(t, more)...)
	}

	fmt.Print(report)
	for _, shortfall := range report.Shortfalls() {
		t.Error(shortfall)
	}

	if report.healthy() < *wantHealthy || report.count(Failing) < *wantFailing {
		t.Errorf("%d trials were healthy and %d failing, want %d and %d", report.healthy(), report.count(Failing), *wantHealthy, *wantFailing)
	}
}

// known has the scenarios of TestSlowVerdict, by seed.
var known = map[uint64]struct {
	truth   Truth
	changes string
}{
	17: {Served, "websocket fnat v6 [long polls, 1/s, time 29s] []"},
	46: {Served, "https fnat v6 [batch, 5/s, time 10s preconnects, 2/s, time 5s, from the change on] " +
		"[noise on client: SYNs from forged addresses, 200/s]"},
	70:   {Served, "dns nat v6 [junk, 2/s, count 1] []"},
	1374: {Failing, "mariadb nat v6 [] [application on rs1,rs2,rs3: stops listening]"},
	8886: {Failing, "https nat v4 [] [plain-port on director: port 80 for [rs2]]"},
}

// TestKnownSeeds fails if an edit of the blocks changes the scenarios of TestSlowVerdict, or makes one long.
func TestKnownSeeds(t *testing.T) {
	for seed, want := range known {
		s := Draw(seed, false)
		if got := fmt.Sprint(s.Site.Protocol, " ", s.Site.Mode, " ", s.Site.Family, " ", s.Site.Habits, " ", s.Changes); got != want.changes {
			t.Errorf("seed %d draws %s, want %s", seed, got, want.changes)
		}
		if s.Long {
			t.Errorf("seed %d is long", seed)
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

// judge plays the scenarios side by side, and prints each miss.
func judge(t *testing.T, scenarios []Scenario) (report Report) {
	t.Helper()

	var (
		mu    sync.Mutex // protects report
		group sync.WaitGroup
	)

	slots := make(chan struct{}, *atOnce)
	for _, s := range longFirst(scenarios) {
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
	case len(trial.Missed()) == 0 || len(trial.Changes) == 1 || trial.Long || !*shrink:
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

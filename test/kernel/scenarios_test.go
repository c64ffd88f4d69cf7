//go:build kernel61

package kernel

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/test/must"
)

var (
	freshSteps = flag.Int("scenario-steps", 0, "compare this many steps of fresh scenarios with keepalived (with -soak: 5000)")
	replay     = flag.String("scenario", "", "play only the fixed and kept scenarios whose names begin with this")
	recheck    = flag.Int("recheck", 3, "how many scenarios that differ from keepalived are played again alone")
	shrinking  = flag.Bool("shrink-scenarios", false, "shrink the scenarios that still differ, which takes minutes for each")
	atOnce     = flag.Int("scenarios-at-once", 64, "how many fresh scenarios share the daemons")
	checkRate  = flag.Float64("check-rate", 24, "how many scenarios run their checks in a second; lower it on a busy machine")
)

// scenarioSteps is the length of a seed's schedule.
const scenarioSteps = 12

// The first scenarios of this seed have no unlisted difference. More would keep a slow machine busy with checks alone.
const (
	fixedSeed      = 1
	fixedScenarios = 8
)

// A referee has keepalived and Drover play scenarios, and counts the steps.
type referee struct {
	kernel, drover *director
	steps          int
	kinds          map[string]int // steps
	allowed        map[string]int // steps, by entry of docs/features.md
	rechecked      int
}

// A story is a scenario, or the sequel of one in which the daemons have gone separate ways.
type story struct {
	scenario
	writer *writer // of a fresh one
	parted *player // that a sequel follows
}

// compareScenarios plays a fixed seed and the kept scenarios, or else fresh seeds.
func compareScenarios(t *testing.T, kernel, drover *director) {
	kernel.ip(t, "link add front up type dummy", "link set front multicast on", "address add "+directorAddresses[0].String()+" dev front")
	t.Cleanup(func() { kernel.ip(t, "link del front") })

	for _, d := range []*director{kernel, drover} {
		servers := strings.Join(poolServers, "|")
		d.ip(t, each("address add %s/32 dev lo", servers)...)
		t.Cleanup(func() { d.ip(t, each("address del %s/32 dev lo", servers)...) })
	}

	defer datapath.KeepOpen()() // opening the table for each look takes longer than a round of checks
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	t.Setenv("GOMAXPROCS", "1") // threads that wake each other are dear under emulation
	r := &referee{kernel: kernel, drover: drover, kinds: map[string]int{}, allowed: map[string]int{}}
	begin := time.Now()
	if *soak && *freshSteps == 0 {
		*freshSteps = 5000
	}

	if *freshSteps == 0 {
		r.playFixed(t)
	} else {
		r.playFresh(t)
	}

	for _, a := range allowances {
		t.Logf("%5d steps: %s", r.allowed[a.entry], a.entry)
		if r.allowed[a.entry] == 0 && *freshSteps == 0 && *replay == "" {
			t.Errorf("no scenario needs the allowance %q: remove it, or keep one in testdata/scenarios", a.entry)
		}
	}

	t.Logf("scenarios: %d steps in %.0f s: %v", r.steps, time.Since(begin).Seconds(), r.kinds)
	stepsDone += r.steps
}

func (r *referee) playFixed(t *testing.T) {
	var stories []story
	for _, s := range append(generateScenarios(fixedSeed, fixedScenarios, scenarioSteps), must.Get(readCases("testdata/scenarios"))...) {
		if strings.HasPrefix(s.name, *replay) {
			stories = append(stories, story{scenario: s})
		}
	}

	if len(stories) == 0 {
		t.Fatalf("no scenario's name begins with %q", *replay)
	}

	for len(stories) > 0 {
		stories = r.judge(t, stories[0].name, stories)
	}
}

// playFresh plays seeds until it has compared enough steps. Only every fourth seed has VRRP
// instances, so that the others needn't pay for adverts and lists of processes. A sequel takes a
// place in the next seed of its kind, and follows that schedule.
func (r *referee) playFresh(t *testing.T) {
	sequels := map[bool][]story{}
	for seed := seedOf(t); r.steps < *freshSteps; seed++ {
		instances := seed%4 == 3
		stories := sequels[instances]
		for i := 0; len(stories) < *atOnce; i++ {
			stories = append(stories, story{writer: newWriter(seed, i, instances)})
		}

		for i, s := range stories {
			if s.parted != nil {
				s.writer.lines = s.parted.sequel()
				s.writer.draft = s.parted.file
			}
			stories[i].scenario = s.writer.follow(seed, scenarioSteps)
		}

		sequels[instances] = r.judge(t, fmt.Sprint("seed-", seed), stories)
	}

	stories := slices.Concat(sequels[false], sequels[true])
	for i, s := range stories {
		stories[i].lines = s.parted.sequel()
	}

	if len(stories) > 0 {
		r.judge(t, "last sequels", stories)
	}
}

// play plays scenarios in a subtest. It returns nothing if that has failed.
func (r *referee) play(t *testing.T, name string, scenarios ...[]string) (players []*player) {
	t.Run(name, func(t *testing.T) { players = play(t, r.kernel, r.drover, scenarios) })
	return players
}

// judge fails the test for each story with an unlisted difference, and returns the sequels.
func (r *referee) judge(t *testing.T, name string, stories []story) (sequels []story) {
	var all [][]string
	for _, s := range stories {
		all = append(all, s.lines)
	}

	players := r.play(t, name, all...)
	if players == nil {
		t.FailNow()
	}

	for i, p := range players {
		s := stories[i]
		for kind, n := range p.steps {
			r.kinds[kind] += n
			r.steps += n
		}

		for _, entry := range p.allowed {
			r.allowed[entry]++
		}

		if s.parted != nil {
			r.report(t, s.name+" against a fresh start", s.parted, func(before *player) string { return before.unlikeFresh(p.resumed) })
		}

		r.report(t, s.name, p, func(p *player) string { return p.describe(p.unlisted) })
		if p.parted && len(p.unlisted) == 0 && p.step() != "resume" { // after resume, another start would change nothing
			sequels = append(sequels, story{scenario{s.name, append(p.sequel(), p.left...)}, s.writer, p})
		}
	}

	return sequels
}

// report fails the test with the scenario if wrong describes a difference, unless that is gone when
// the scenario plays alone. A busy machine can delay both daemons' reactions until the next step,
// and the two events then race.
func (r *referee) report(t *testing.T, name string, p *player, wrong func(*player) string) {
	if wrong(p) == "" {
		return
	}

	if r.rechecked < *recheck {
		again := r.play(t, name+" again", p.history)
		if again != nil && len(again[0].left) == 0 && wrong(again[0]) == "" {
			t.Logf("%s differed once after %q, and not alone:\n%s", name, p.step(), wrong(p))
			return
		}

		r.rechecked++
		if *shrinking && len(p.unlisted) > 0 {
			p = r.shrink(t, name, p)
		}
	}

	t.Errorf("%s: a scenario to keep in test/kernel/testdata/scenarios:\n%s\n%s%s",
		name, indent(strings.Join(p.history, "\n")), wrong(p), p.logs)
}

func (r *referee) shrink(t *testing.T, name string, first *player) *player {
	results := map[string]*player{fmt.Sprint(first.history): first}
	lines := shrinkAtOnce(first.history, func(trials [][]string) []bool {
		differs := make([]bool, len(trials))
		for i, p := range r.play(t, name+" shorter", trials...) {
			differs[i] = len(p.left) == 0 && slices.Equal(p.unlisted, first.unlisted)
			results[fmt.Sprint(trials[i])] = p
		}
		return differs
	})

	return results[fmt.Sprint(lines)]
}

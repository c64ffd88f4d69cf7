//go:build kernel61

package kernel

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

var (
	freshSteps = flag.Int("scenario-steps", 0, "compare this many steps of fresh scenarios with keepalived (with -soak: 5000)")
	replay     = flag.String("scenario", "", "play only the fixed and kept scenarios whose names begin with this")
	recheck    = flag.Int("recheck", 3, "how many scenarios that differ from keepalived are played again at a slower pace")
	shrinking  = flag.Bool("shrink-scenarios", false, "shrink the scenarios that still differ, which takes minutes for each")
)

// The scenarios of one seed.
const (
	scenariosAtOnce = 12
	scenarioSteps   = 12
)

// The first scenarios of this seed have no unlisted difference. More would keep a slow machine busy with checks alone.
const (
	fixedSeed      = 1
	fixedScenarios = 8
)

// checkLoop is the usual interval of checks, in seconds.
const checkLoop = 1.0

// A referee has keepalived and Drover play scenarios, and counts the steps.
type referee struct {
	kernel, drover *director
	steps          int
	allowed        map[string]int // steps, by entry of docs/features.md
	rechecked      int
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
	r, begin := &referee{kernel: kernel, drover: drover, allowed: map[string]int{}}, time.Now()
	if *soak && *freshSteps == 0 {
		*freshSteps = 5000
	}
	if *freshSteps == 0 {
		kept, err := readCases("testdata/scenarios")
		must.NoError(t, err)
		all := append(generateScenarios(fixedSeed, fixedScenarios, scenarioSteps), kept...)
		if all = slices.DeleteFunc(all, func(s scenario) bool { return !strings.HasPrefix(s.name, *replay) }); len(all) == 0 {
			t.Fatalf("no scenario's name begins with %q", *replay)
		}
		r.judge(t, all)
	}
	for seed := seedOf(t); r.steps < *freshSteps; seed++ {
		r.judge(t, generateScenarios(seed, scenariosAtOnce, scenarioSteps))
	}
	for _, entry := range slices.Sorted(maps.Keys(r.allowed)) {
		t.Logf("%5d steps: %s", r.allowed[entry], entry)
	}
	t.Logf("scenarios: %d steps in %.0f s", r.steps, time.Since(begin).Seconds())
	stepsDone += r.steps
}

// play plays scenarios in a subtest. It returns nothing if that has failed.
func (r *referee) play(t *testing.T, name string, scenarios [][]string, loop float64) (players []*player) {
	t.Run(name, func(t *testing.T) { players = play(t, r.kernel, r.drover, scenarios, loop) })
	return players
}

// judge fails the test for each scenario with an unlisted difference.
func (r *referee) judge(t *testing.T, scenarios []scenario) {
	var all [][]string
	for _, s := range scenarios {
		all = append(all, s.lines)
	}
	players := r.play(t, scenarios[0].name, all, checkLoop)
	if players == nil {
		r.steps += len(scenarios) // so that a search ends
	}
	for i, p := range players {
		r.steps += p.steps
		for _, entry := range p.allowed {
			r.allowed[entry]++
		}
		switch {
		case len(p.unlisted) == 0:
		case r.restartAgrees(t, scenarios[i].name, p):
			r.allowed[restartEntry]++
		default:
			r.report(t, scenarios[i].name, p)
		}
	}
}

// restartAgrees reports whether keepalived has Drover's table when it starts with the scenario's last file and servers. The
// difference then comes from keepalived's reloads.
func (r *referee) restartAgrees(t *testing.T, name string, p *player) bool {
	lines := p.restart(p.unlisted)
	if lines == nil {
		return false
	}
	fresh := r.play(t, name+" restarted", [][]string{lines}, checkLoop)
	if fresh == nil || !maps.Equal(fresh[0].keepalived.table(), p.drover.table()) {
		return false
	}
	t.Logf("%s differs only until keepalived restarts:\n%s", name, p.describe(p.unlisted))
	return true
}

// report fails the test with the scenario, unless the difference is gone at a slower pace. A busy machine can delay
// both daemons' reactions until the next step, and the two events then race.
func (r *referee) report(t *testing.T, name string, p *player) {
	if r.rechecked < *recheck {
		again := r.play(t, name+" again", [][]string{p.history}, 2*checkLoop)
		if again != nil && len(again[0].unlisted) == 0 {
			t.Logf("%s differed once, and not at a slower pace:\n%s", name, p.describe(p.unlisted))
			return
		}
		r.rechecked++
		if *shrinking {
			p = r.shrink(t, name, p)
		}
	}
	t.Errorf("a scenario to keep as test/kernel/testdata/scenarios/%s.txt:\n%s\n%s%s",
		name, indent(strings.Join(p.history, "\n")), p.describe(p.unlisted), p.logs)
}

func (r *referee) shrink(t *testing.T, name string, first *player) *player {
	results := map[string]*player{fmt.Sprint(first.history): first}
	lines := shrinkAtOnce(first.history, func(trials [][]string) []bool {
		differs := make([]bool, len(trials))
		for i, p := range r.play(t, name+" shorter", trials, checkLoop) {
			differs[i] = len(p.left) == 0 && slices.Equal(p.unlisted, first.unlisted)
			results[fmt.Sprint(trials[i])] = p
		}
		return differs
	})
	return results[fmt.Sprint(lines)]
}

package verdict

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/test/must"
)

// allReported is the value of -block for all reported blocks.
const allReported = "reported"

// maxRounds is how often a run draws scenarios to reach -healthy and -failing.
const maxRounds = 3

// checkFlags returns an error for a flag that selects nothing.
func checkFlags() error {
	switch {
	case !slices.Contains([]string{"always", "never", "odd"}, *check):
		return fmt.Errorf("-client-check=%s: expected always, never or odd", *check)
	case *onlyBlock != "" && *onlyBlock != allReported && !hasBlock(slices.Concat(blocks, reported), *onlyBlock):
		return fmt.Errorf("-block=%s: no such block", *onlyBlock)
	case *onlySpeaks != "" && !slices.Contains(anyProtocol, Protocol(*onlySpeaks)):
		return fmt.Errorf("-protocol=%s: expected one of %v", *onlySpeaks, anyProtocol)
	case *onlyHabit != "" && habitProtocols[HabitKind(*onlyHabit)] == nil:
		return fmt.Errorf("-habit=%s: no such habit", *onlyHabit)
	}

	return nil
}

func drawByFlags(seed uint64) Scenario {
	return Draw(seed, *check == "always" || *check == "odd" && seed%2 == 1)
}

// listedScenarios returns those of -seeds.
func listedScenarios() (all []Scenario) {
	for seed := range strings.SplitSeq(*seedList, ",") {
		all = append(all, drawByFlags(must.Get(strconv.ParseUint(seed, 10, 64))))
	}
	return all
}

// A source draws the scenarios that the flags select, seed after seed.
type source struct {
	next  uint64
	taken int
}

// take returns the next n scenarios.
func (c *source) take(n int) []Scenario {
	return c.takeIf(n, func(Scenario) bool { return true })
}

// takeFor returns scenarios that will most likely yield this many healthy and failing trials. It errs on the high side,
// because each further round has to wait for its long scenarios. Clients fail in about half of the trials with a fault.
func (c *source) takeFor(healthy, failing int) (all []Scenario) {
	if healthy > 0 {
		all = c.takeIf(healthy+healthy/20, Scenario.harmless)
	}
	if failing > 0 {
		reserve := int(4 * math.Sqrt(float64(failing))) // against bad luck
		all = append(all, c.takeIf(failing*9/4+reserve, func(s Scenario) bool { return !s.harmless() })...)
	}

	return all
}

// takeIf returns the next n scenarios that fit. It returns fewer if the flags contradict each other.
func (c *source) takeIf(n int, fits func(Scenario) bool) (all []Scenario) {
	const maxSkipped = 100_000

	for skipped := 0; len(all) < n && skipped < maxSkipped; c.next++ {
		s := drawByFlags(c.next)
		if !fits(s) || !c.selects(s) {
			skipped++
			continue
		}

		all = append(all, s)
		c.taken++
	}

	return all
}

// selects reports whether the flags accept s as the next scenario.
func (c *source) selects(s Scenario) bool {
	hasHabit := slices.ContainsFunc(s.Site.Habits, func(h Habit) bool { return h.Kind == HabitKind(*onlyHabit) })

	switch {
	case *onlySpeaks != "" && s.Site.Protocol != Protocol(*onlySpeaks):
		return false
	case *onlyHabit != "" && !hasHabit:
		return false
	case *onlyBlock == allReported:
		onlyReported := !slices.ContainsFunc(s.Changes, func(c Change) bool { return !hasBlock(reported, c.Block) })
		return onlyReported && s.draws(reported[c.taken%len(reported)].name)
	}

	return *onlyBlock == "" || s.draws(*onlyBlock)
}

// longFirst orders scenarios so that the short ones fill the time in which the last long ones wait.
func longFirst(scenarios []Scenario) []Scenario {
	var long, short []Scenario
	for _, s := range scenarios {
		if s.Long {
			long = append(long, s)
		} else {
			short = append(short, s)
		}
	}

	return append(long, short...)
}

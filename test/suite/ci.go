package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// CI has 50 minutes. It starts a rotating slice only if its measured time ends by ciTarget, and stops it at
// ciDeadline. The time between is for a slice that first has to install or compile something.
const (
	ciTarget   = 36 * time.Minute
	ciDeadline = 47 * time.Minute
	ciSetup    = 7 * time.Minute // what a slice's timeout allows for that
)

func (r *runner) ci(ctx context.Context, begin time.Time) error {
	h, err := readHistory()
	if err != nil {
		return err
	}
	results, leftOut := runCI(ctx, plan, r.times, h, begin, r.run)
	err = r.report(results)
	for _, res := range results {
		err = errors.Join(err, r.store(res))
	}

	var touched, others []string
	for _, s := range leftOut {
		if h.age(s) < len(h.changes) {
			touched = append(touched, s.name)
		} else {
			others = append(others, s.name)
		}
	}
	printNames(r.out, "Left out, although recent commits touched them:", touched)
	printNames(r.out, "Left out:", others)
	fmt.Fprintf(r.out, "CI took %s. To run a slice by hand: make test-NAME\n", minutes(time.Since(begin)))

	r.repeatFirstFailure(results)
	return errors.Join(err, ctx.Err())
}

// runCI runs all that is required. If that passes, it runs the rotating slices that fit into the time.
func runCI(
	ctx context.Context, all []slice, measured times, h history, begin time.Time, run func(context.Context, slice) result,
) (results []result, leftOut []slice) {
	for _, s := range inTiers(all, check, required) {
		results = append(results, run(ctx, s))
	}
	red := slices.ContainsFunc(results, func(res result) bool { return res.Outcome != passed })

	ctx, cancel := context.WithDeadline(ctx, begin.Add(ciDeadline))
	defer cancel()

	for i, s := range h.order(inTiers(all, rotating)) {
		// A slice without a time counts as short: it starts, and the deadline bounds it.
		took, isMeasured := measured.of(s)

		// Only the first slice may plan to end after the target. A long slice would otherwise never get its turn.
		endBy := ciTarget
		if i == 0 {
			endBy = ciDeadline
		}

		elapsed := time.Since(begin)
		fits := elapsed <= ciTarget && elapsed+took <= endBy
		if red || ctx.Err() != nil || !fits {
			leftOut = append(leftOut, s)
			continue
		}

		// A slice that hangs should fail before the deadline merely stops it.
		if isMeasured {
			s.timeout = min(s.timeout, 3*took+ciSetup)
		}

		res := run(ctx, s)
		if res.Outcome == stopped {
			leftOut = append(leftOut, s)
		} else {
			results = append(results, res)
		}
	}

	return results, leftOut
}

// order puts the slices that the newest commits touched first. Among equals, each commit starts at the next slice.
func (h history) order(all []slice) []slice {
	turn := h.commits % len(all)
	all = slices.Concat(all[turn:], all[:turn])
	ages := map[string]int{}
	for _, s := range all {
		ages[s.name] = h.age(s)
	}

	slices.SortStableFunc(all, func(a, b slice) int { return cmp.Compare(ages[a.name], ages[b.name]) })
	return all
}

// age returns how many commits ago the slice was touched, or the number of recent commits if none touched it.
func (h history) age(s slice) int {
	for i, files := range h.changes {
		if slices.ContainsFunc(files, s.covers) {
			return i
		}
	}
	return len(h.changes)
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// CI has 50 minutes. It starts a rotating slice only if that usually ends by ciTarget, and stops it at ciDeadline. The time
// between is for a slice that first has to install or compile something.
const (
	ciTarget   = 36 * time.Minute
	ciDeadline = 47 * time.Minute
)

func (r *runner) ci(ctx context.Context, begin time.Time) error {
	h, err := readHistory()
	if err != nil {
		return err
	}
	results, leftOut := runCI(ctx, plan, h, begin, r.run)
	err = r.report(results)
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
	return errors.Join(err, ctx.Err())
}

// runCI runs all that is required. If that passes, it runs the rotating slices that fit into the time.
func runCI(
	ctx context.Context, all []slice, h history, begin time.Time, run func(context.Context, slice, time.Duration) result,
) (results []result, leftOut []slice) {
	for _, s := range inTiers(all, check, required) {
		results = append(results, run(ctx, s, sliceTimeout))
	}
	red := slices.ContainsFunc(results, func(res result) bool { return res.Outcome != passed })
	ctx, cancel := context.WithDeadline(ctx, begin.Add(ciDeadline))
	defer cancel()
	for _, s := range h.order(inTiers(all, rotating)) {
		if red || ctx.Err() != nil || time.Since(begin)+s.usual() > ciTarget {
			leftOut = append(leftOut, s)
		} else if res := run(ctx, s, 3*s.usual()+7*time.Minute); res.Outcome == stopped {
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

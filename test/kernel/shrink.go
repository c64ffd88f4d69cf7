package kernel

import "slices"

// shrink returns a shorter list of steps that still fails: parts are left out, first large ones and then
// smaller ones, as long as fails says so and no more than trials times (each takes its time).
func shrink(lines []string, trials int, fails func([]string) bool) []string {
	for size := len(lines) / 2; size > 0 && trials > 0; {
		shorter := false
		for from := 0; from < len(lines) && trials > 0; {
			to := min(from+size, len(lines))
			rest := slices.Concat(lines[:from], lines[to:])
			trials--

			if len(rest) > 0 && fails(rest) {
				lines = rest
				shorter = true
			} else {
				from = to
			}
		}

		if size > 1 {
			size /= 2
		} else if !shorter {
			break
		}
	}

	return lines
}

// shrinkAtOnce returns a shorter scenario that still differs at its last line. differs plays many
// scenarios side by side in about the time of one. So each round tries to leave out every line
// alone, and then ever more of the lines that could go.
func shrinkAtOnce(lines []string, differs func([][]string) []bool) []string {
	for range 3 {
		var candidates, spare []int
		var trials [][]string
		for i, line := range lines[:len(lines)-1] {
			if !startsOrEnds(line) {
				candidates = append(candidates, i)
				trials = append(trials, without(lines, i))
			}
		}

		var together [][]string
		for i, still := range differs(trials) {
			if still {
				spare = append(spare, candidates[i])
				together = append(together, without(lines, spare...))
			}
		}

		if len(spare) == 0 {
			break
		}

		for i, still := range differs(together) {
			if still {
				lines = together[i]
			}
		}
	}

	return lines
}

// without returns lines without those at the indexes, which must ascend.
func without(lines []string, indexes ...int) []string {
	lines = slices.Clone(lines)
	for _, i := range slices.Backward(indexes) {
		lines = slices.Delete(lines, i, i+1)
	}
	return lines
}

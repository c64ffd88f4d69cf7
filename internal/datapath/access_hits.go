package datapath

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// The short path counts a rule's hits per CPU, in the map rule_hits (bpf/quick/quick_access.h).
// They add to the rule's own count.
const (
	hitsPerRow    = uint32(len(directorRuleHits{}.Of))
	hitRows       = 1 + 2*maxAccessRules/hitsPerRow // row 0 is not used
	admissionRows = 1 << 16                         // ADMISSION_BITS
)

// firstHitRow returns the row of rule_hits at which one half of the rules begins.
func firstHitRow(half uint32) uint32 { return 1 + half*maxAccessRules/hitsPerRow }

// quickHits returns the hits on the short path for rules 0 to n of one half, summed over all CPUs.
func quickHits(m *ebpf.Map, half, n uint32) ([]uint64, error) {
	hits := make([]uint64, (n/hitsPerRow+1)*hitsPerRow)
	for row := range n/hitsPerRow + 1 {
		each, err := perCPU[directorRuleHits](m, firstHitRow(half)+row)
		if err != nil {
			return nil, fmt.Errorf("read the hits of the access rules: %w", err)
		}

		for cpu := range each {
			for i, count := range each[cpu].Of {
				hits[row*hitsPerRow+uint32(i)] += uint64(count)
			}
		}
	}

	return hits, nil
}

// clearQuickHits zeroes the counts that quickHits reads.
func clearQuickHits(m *ebpf.Map, half, n uint32) error {
	cpus, err := ebpf.PossibleCPU()
	if err != nil {
		return fmt.Errorf("count the CPUs: %w", err)
	}

	zeros := make([]directorRuleHits, cpus)
	for row := range n/hitsPerRow + 1 {
		if err := m.Put(firstHitRow(half)+row, zeros); err != nil {
			return fmt.Errorf("clear the hits of the access rules: %w", err)
		}
	}

	return nil
}

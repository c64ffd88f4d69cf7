package firewall

import "fmt"

// The limits of an import. The guide's page on access states them.
const (
	maxDump     = 32 << 20  // bytes that one program prints
	maxLine     = 64 << 10  // bytes in a line of iptables-save
	maxRules    = 100_000   // rules and chains that one program prints
	maxValues   = 500_000   // conditions and their addresses, ports and names, in all rules and sets
	maxParts    = 4_000_000 // commas in nft's JSON; the limits above need fewer
	maxDepth    = 64        // nested jumps; nftables allows 16
	maxFindings = 100
	maxText     = 300     // bytes of a rule or a reason in a finding
	maxImported = 131_071 // rules that an import makes; the data path holds this many access rules

	// A step is about the work of testing one condition. Jumps can multiply the work without limit.
	maxSteps        = 60_000_000
	maxServiceSteps = 20_000_000
)

var (
	errTooManyRules  = fmt.Errorf("more than %d rules and chains, which is the limit", maxRules)
	errTooManyValues = fmt.Errorf("more than %d addresses, ports and other values, which is the limit", maxValues)
	errTooDeep       = fmt.Errorf("the jumps nest more than %d deep, which is the limit", maxDepth)
	errTooComplex    = fmt.Errorf("the chains have too many paths to follow: the limit is %d million steps",
		maxServiceSteps/1_000_000)
	errTooMuchWork = fmt.Errorf("too many services for this firewall: the limit is %d million steps",
		maxSteps/1_000_000)
	errTooManyMade = fmt.Errorf("the import would make more than %d rules, which is the limit", maxImported)
)

// A budget is the number of steps or values that are left.
type budget int

// spend subtracts n, and reports whether the budget covered it.
func (b *budget) spend(n int) bool {
	*b -= budget(n)
	return *b >= 0
}

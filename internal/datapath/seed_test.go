package datapath

import (
	"flag"
	"strconv"
)

var runSeed = flag.Uint64("seed", 1, "the seed of the random tests")

// newSeed returns the seed for a random test.
func newSeed() uint64 { return *runSeed * 0x9e3779b97f4a7c15 }

// seedRapid passes -seed on to the tests that use rapid, unless -rapid.seed is set. Call it before the tests run.
func seedRapid() error {
	flag.Parse()
	seed := flag.Lookup("rapid.seed").Value
	if seed.String() != "0" {
		return nil
	}
	return seed.Set(strconv.FormatUint(*runSeed, 10))
}

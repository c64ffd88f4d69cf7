package pool

import "github.com/drover-lvs/drover/internal/net/checker"

// Health is what the checks of a server have shown so far. A greater value is better.
type Health int

// The values of Health.
const (
	Down      Health = iota - 1
	Unchecked        // a check has no result yet
	Up
)

// HealthOf returns the health of the server that has the given checks.
func HealthOf(keys []checker.Key, states map[checker.Key]checker.State) Health {
	health := Up
	for _, key := range keys {
		if state := states[key]; !state.HasRun {
			health = Unchecked
		} else if !state.Up {
			return Down
		}
	}

	return health
}

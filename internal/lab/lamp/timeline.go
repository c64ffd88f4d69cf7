package lamp

import (
	"slices"
	"time"
)

// A Tally summarizes requests: how many there were, how many failed, how long they took, and which servers answered.
type Tally struct {
	Requests, Failed int
	Median, Slowest  time.Duration  // durations of the successful requests
	Answers          map[string]int // successful requests, by server
}

// Count returns the Tally of the requests.
func Count(requests []Request) Tally {
	t := Tally{Requests: len(requests), Answers: map[string]int{}}
	var times []time.Duration
	for _, r := range requests {
		if r.Error != "" {
			t.Failed++
			continue
		}
		t.Answers[r.Server]++
		times = append(times, r.Took)
	}

	slices.Sort(times)
	if len(times) > 0 {
		t.Median = times[len(times)/2]
		t.Slowest = times[len(times)-1]
	}

	return t
}

// Timeline divides the scene's duration into equal time slots, and returns a Tally of the requests
// that began in each slot. The parameter most limits the number of slots. The second result is the
// length of a slot.
func (s Scene) Timeline(most int) (slots []Tally, each time.Duration) {
	length := s.At + s.Took
	for _, r := range s.Requests {
		length = max(length, r.At)
	}

	const least = 3 * visitEvery // enough requests for each server to get one
	each = (length / time.Duration(most)).Truncate(least) + least
	groups := make([][]Request, max(1, (length+visitEvery)/each))
	for _, r := range s.Requests {
		i := min(int(r.At/each), len(groups)-1) // a short last slot would look like a server that has stopped
		groups[i] = append(groups[i], r)
	}

	for _, group := range groups {
		slots = append(slots, Count(group))
	}

	return slots, each
}

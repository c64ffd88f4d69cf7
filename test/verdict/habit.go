package verdict

import (
	"fmt"
	"slices"
	"time"
)

// A Habit is healthy traffic that comes beside a site's steady visitors, or in their place.
type Habit struct {
	Kind     HabitKind
	AtChange bool          // it begins at the change, and not with the trial
	Rate     float64       // a second; for Pools, that of each pool
	Count    int           // the connections of a pool, or the strangers that send junk
	Time     time.Duration // see the kinds
}

// A HabitKind is a way in which real clients differ from a steady stream of short requests.
type HabitKind string

// The kinds of habit.
const (
	Pools       HabitKind = "pools"       // a few applications each open Count connections, and mostly use the first
	Preconnects HabitKind = "preconnects" // browsers open a spare connection, which a server closes unused after Time
	LongPolls   HabitKind = "long polls"  // visitors fetch a page, and then wait for an answer that takes Time
	Batch       HabitKind = "batch"       // one client works until Time after the change, and then stops
	Junk        HabitKind = "junk"        // strangers send what the protocol does not allow
	Vanishing   HabitKind = "vanishing"   // clients lose their network, or leave before the answer
)

// habitProtocols lists the protocols that have each habit.
var habitProtocols = map[HabitKind]protocols{
	Pools:       anyProtocol,
	Preconnects: pages,
	LongPolls:   overTCP,
	Batch:       anyProtocol,
	Junk:        anyProtocol,
	Vanishing:   anyProtocol,
}

// maxStrangers is how many addresses send junk, at most.
const maxStrangers = 3

// drawHabits draws n habits of different kinds.
func drawHabits(d dice, s Site, n int) []Habit {
	seconds := func(low, high int) time.Duration { return time.Duration(d.between(low, high)) * time.Second }
	all := []Habit{
		{Kind: Pools, Rate: pick(d, 0.1, 0.5, 1), Count: d.between(4, 10)},
		{Kind: Preconnects, Rate: pick(d, 1.0, 2), Time: pick(d, 5*time.Second, time.Minute)},
		{Kind: LongPolls, Rate: pick(d, 0.5, 1, 2), Time: seconds(10, 30)},
		{Kind: Batch, Rate: pick(d, 3.0, 5, 10), Time: seconds(4, 25)},
		{Kind: Junk, Rate: pick(d, 0.5, 2, 4), Count: d.between(1, maxStrangers)},
		{Kind: Vanishing, Rate: pick(d, 0.1, 0.2, 0.5)},
	}

	all = slices.DeleteFunc(all, func(h Habit) bool { return !s.speaks(habitProtocols[h.Kind]) })
	d.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

	for i := range all {
		all[i].AtChange = d.percent(40)
	}

	return all[:n]
}

// carriesSite reports whether the habit has clients served from the start, so that a site needs no other visitors.
func (h Habit) carriesSite() bool { return !h.AtChange && h.Kind != Junk && h.Kind != Vanishing }

func (h Habit) String() string {
	text := fmt.Sprintf("%s, %v/s", h.Kind, h.Rate)
	if h.Count > 0 {
		text += fmt.Sprint(", count ", h.Count)
	}
	if h.Time > 0 {
		text += fmt.Sprint(", time ", h.Time)
	}
	if h.AtChange {
		text += ", from the change on"
	}

	return text
}

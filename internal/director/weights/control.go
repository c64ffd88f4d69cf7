package weights

import (
	"math"
	"slices"
)

// A server's weight has 20 levels. The lowest keeps some traffic on it, so that its load shows when it has recovered.
const (
	floor = 1
	full  = 20
)

// Loads run from 0 to 1. Between calm and busy, no weight changes.
const (
	calm = 0.55
	busy = 0.75
	// margin is the least lead over the other servers that is more than noise.
	margin = 0.1
)

// These count reports, of which a server sends one a second.
const (
	lowerAfter  = 3   // in a row that show an overload
	raiseAfter  = 6   // before a server with much room gets more; twice as many if it has little
	probeAfter  = 60  // before a calm server gets one more level, although that may be too much
	regretFor   = 300 // after a rise, in which an overload counts as its result
	mostRegrets = 4   // each doubles the wait before a rise
)

// A reading is what the controller knows of a server in one round.
type reading struct {
	weight float64 // before its load counts; 0 if it takes no new connections
	fixed  bool    // an operator has set its weight
	known  bool    // its reports arrive
	fresh  bool    // this report is new
	load   float64
}

// A control is the controller's state for one server. It has no clock, and its zero value is not valid: use newControl.
type control struct {
	level           int
	seen            int     // reports since the level changed
	recent, lasting average // over a few reports since then, and over many
	over            int     // reports in a row that show an overload
	trial           int     // reports until the last rise counts as a success
	regrets         int     // rises in a row that ended in an overload
}

// An average is a moving average of a server's load, and of the others' load.
type average struct{ own, others float64 }

func (a *average) add(own, others float64, over int) {
	a.own += (own - a.own) / float64(over)
	a.others += (others - a.others) / float64(over)
}

func newControl() control { return control{level: full} }

// step returns the controls of a pool's servers after one round of reports. It also returns, for
// each server, the average load of the others, or NaN if none of them serves and reports.
func step(was []control, readings []reading) (is []control, others []float64) {
	// Larger servers count for more, because they would take more of the connections.
	size := func(i int) float64 {
		if !readings[i].known {
			return 0
		}
		return readings[i].weight * float64(was[i].level)
	}

	var sizes, loads float64
	for i, r := range readings {
		sizes, loads = sizes+size(i), loads+size(i)*r.load
	}

	is = slices.Clone(was)
	others = make([]float64, len(was))
	for i, r := range readings {
		others[i] = math.NaN()
		if sizes > size(i) {
			others[i] = (loads - size(i)*r.load) / (sizes - size(i))
		}

		switch c := &is[i]; {
		case r.fixed:
			*c = newControl()
		case r.known && r.weight == 0: // it returns with the level that it left with
			c.moveTo(c.level)
		case !r.known || math.IsNaN(others[i]):
			*c = control{level: min(2*c.level, full)}
		case r.fresh:
			c.observe(r.load, others[i])
		}
	}

	normalize(is, readings)
	return is, others
}

// normalize scales the levels so that a serving server is at the top, which changes no share. Otherwise the levels of a
// busy pool would sink to the floor together.
func normalize(controls []control, readings []reading) {
	top := 0
	for i, r := range readings {
		if r.weight > 0 {
			top = max(top, controls[i].level)
		}
	}

	for i, r := range readings {
		if r.weight > 0 {
			controls[i].level = (controls[i].level*full + top/2) / top
		}
	}
}

// overloaded reports whether a server is busy, and has less than half the headroom of the others.
// By queueing theory, its requests then take twice as long. If all servers are equally busy, no
// weight can help.
func overloaded(own, others float64) bool {
	return own > busy && own > others+margin && 1-own < (1-others)/2
}

// observe takes one report. A step at most halves the level, or raises it by half, rounded up.
func (c *control) observe(own, others float64) {
	if c.trial == 1 {
		c.regrets = max(0, c.regrets-1)
	}

	c.trial = max(0, c.trial-1)
	c.seen++
	if c.seen == 1 { // it was partly measured at the level before
		return
	}

	c.recent.add(own, others, min(c.seen-1, 2*lowerAfter))
	c.lasting.add(own, others, min(c.seen-1, probeAfter/2))

	c.over++
	if !overloaded(own, others) {
		c.over = 0
	}

	switch {
	case c.over >= lowerAfter && c.level > floor && overloaded(c.recent.own, c.recent.others):
		c.lower()
	case c.over == 0 && c.level < full && c.seen > raiseAfter<<c.regrets:
		c.raise()
	}
}

// lower aims at the others' load, assuming that a server's load is proportional to its weight.
func (c *control) lower() {
	if c.trial > 0 {
		c.trial = 0
		c.regrets = min(c.regrets+1, mostRegrets)
	}
	level := int(math.Round(float64(c.level) * max(calm, c.recent.others) / c.recent.own))
	c.moveTo(min(max(level, (c.level+1)/2), c.level-1))
}

// raise goes as far as the server is expected to stay calm, or no busier than the others. That expectation is too
// cautious if some of its load does not come from the pool, so a calm server also rises by one level now and then.
func (c *control) raise() {
	own := max(c.recent.own, c.lasting.own, 0.01)
	goal := max(calm, c.lasting.others)
	if own <= goal/3 { // whatever overloaded it is over
		c.regrets = 0
	} else if c.seen <= 2*raiseAfter<<c.regrets {
		return
	}

	level := int(min(float64(c.level)*goal/own, math.Ceil(1.5*float64(c.level)), full))
	if level <= c.level && own <= goal && c.seen > probeAfter<<c.regrets {
		level = c.level + 1
	}

	if level > c.level {
		c.moveTo(level)
		c.trial = regretFor
	}
}

func (c *control) moveTo(level int) { *c = control{level: level, trial: c.trial, regrets: c.regrets} }

package schedule

// WRRParameters returns wrr's step, which is the GCD of the weights, and its maximum, which is the largest weight minus
// (step-1). A round starts with the servers whose weight reaches the maximum, and lowers that threshold by one step per
// pass, down to 1. If no weight is above 0, the step is 1 and the maximum 0.
func WRRParameters(weights []int32) (step, maximum int32) {
	var largest int32
	for _, w := range weights {
		if w > 0 {
			step = gcd(step, w)
			largest = max(largest, w)
		}
	}

	step = max(step, 1)
	return step, largest - (step - 1)
}

func gcd(a, b int32) int32 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// A WRR holds the falling weight threshold by which the weighted round robin scheduler, wrr, picks
// servers. The zero value suits a service without servers, although WRRParameters gives such a
// service a Step of 1.
type WRR struct {
	Step    int32 // how much Current falls between two passes
	Maximum int32 // Current in the first pass of a round; 0: no server is usable
	Current int32 // the minimum weight that the current pass accepts
}

// Changed returns wrr's state after a server was added, edited or deleted, given the new weights.
// The caller must go back to the head of the list, even if the state is the same. Current, the
// lowest weight that this pass over the list accepts, is kept, but starts again at the new maximum
// if it is 0 or above that maximum. With a step above 1, a kept Current is aligned so that the
// round's last pass accepts weight 1.
func (w WRR) Changed(weights []int32) WRR { return w.Adjusted(WRRParameters(weights)) }

// Adjusted returns wrr's state after the server list has changed, given the new step and maximum from WRRParameters.
// Current, the lowest weight that this pass over the list accepts, restarts at the maximum if it is 0 or above it.
// Otherwise, with a step above 1, it is aligned so that the last pass accepts weight 1.
func (w WRR) Adjusted(step, maximum int32) WRR {
	w.Step = step
	w.Maximum = maximum
	switch {
	case w.Current > w.Maximum || w.Current == 0:
		w.Current = w.Maximum
	case w.Step > 1:
		w.Current = w.Current/w.Step*w.Step + 1
	}

	return w
}

// lastPass reports whether this pass over the server list has the lowest weight threshold. wrr
// lowers the threshold with each pass, and starts again at the maximum after the last.
func (w WRR) lastPass() bool { return w.Current <= w.Step }

// next lowers the weight threshold for the next pass over the servers. It reports whether that pass starts a new round.
func (w *WRR) next() (restarted bool) {
	w.Current -= w.Step
	if w.Current > 0 {
		return false
	}
	w.Current = w.Maximum
	return true
}

// weightedRoundRobin implements wrr: it makes passes over the server list, and each pass picks the servers whose weight
// reaches a threshold (WRR.Current). The threshold falls with each pass, so heavier servers are picked more often.
type weightedRoundRobin struct {
	WRR
	last int // position of the server picked last, or Head
}

func newWeightedRoundRobin() *weightedRoundRobin { return &weightedRoundRobin{last: Head} }

// Pick returns the next server that is not overloaded and reaches the weight threshold, starting
// after the last pick. It gives up once it has tried every server with the threshold at 1. That
// happens only under overload, because otherwise any pass over the list finds the heaviest server.
// The next Pick continues where this one gave up.
func (r *weightedRoundRobin) Pick(servers []Server, _ Packet) (int, bool) {
	if r.Maximum == 0 {
		return 0, false
	}

	start := r.last
	triedAll := false // all servers were tried at weight 1
	restarted := false
	for {
		if i, ok := r.find(servers, r.last+1); ok {
			r.last = i
			return i, true
		}

		r.last = Head

		if r.next() {
			if triedAll || start == Head {
				return 0, false
			}
			restarted = true
		}

		triedAll = r.lastPass()
		if triedAll && restarted && start != Head {
			return r.pickUpTo(servers, start)
		}
	}
}

// pickUpTo is the last step of a search that has wrapped around the list: it tries the servers up to and including
// position start. The search has already tried those after start at the lowest weight threshold, 1.
func (r *weightedRoundRobin) pickUpTo(servers []Server, start int) (int, bool) {
	i, ok := r.find(servers[:start+1], 0)
	r.last = start
	if ok {
		r.last = i
	}
	return i, ok
}

// find returns the index of the first server, from index i on, that is not overloaded and weighs at least r.Current.
func (r *weightedRoundRobin) find(servers []Server, i int) (int, bool) {
	for ; i < len(servers); i++ {
		if servers[i].Weight >= r.Current && !servers[i].Overloaded {
			return i, true
		}
	}
	return 0, false
}

// Changed adapts wrr to a new server list. It recomputes its state from the new weights, and
// restarts at the first server.
func (r *weightedRoundRobin) Changed(_, after []Server) {
	r.WRR = r.WRR.Changed(weightsOf(after))
	r.last = Head
}

func weightsOf(servers []Server) []int32 {
	weights := make([]int32, 0, len(servers))
	for _, s := range servers {
		weights = append(weights, s.Weight)
	}
	return weights
}

package connsync

// A replayWindow detects repeated datagram numbers, as in RFC 6479. A number too old for the window counts as a repeat.
type replayWindow struct {
	highest uint64
	seen    [windowBits / 64]uint64
}

const windowBits = 8192

// accept marks datagram number n as seen, and reports whether it is new. It rejects 0, and a number
// too old for the window.
func (w *replayWindow) accept(n uint64) bool {
	if n+windowBits <= w.highest || n == 0 {
		return false
	}

	if n > w.highest {
		for i := max(w.highest, n-min(n, windowBits)) + 1; i <= n; i++ {
			w.seen[i%windowBits/64] &^= 1 << (i % 64)
		}
		w.highest = n
	}

	word := &w.seen[n%windowBits/64]
	bit := uint64(1) << (n % 64)
	if *word&bit != 0 {
		return false
	}

	*word |= bit
	return true
}

// markAllSeen makes accept reject every number up to the highest seen so far.
func (w *replayWindow) markAllSeen() {
	for i := range w.seen {
		w.seen[i] = ^uint64(0)
	}
}

package verdict

import (
	"io"
	"math/rand/v2"
	"net/netip"
	"time"
)

// startHabits starts the habits that begin at the change, or else the others.
func (r *rig) startHabits(atChange bool) {
	for i, h := range r.Site.Habits {
		if h.AtChange != atChange {
			continue
		}

		d := dice{rand.New(rand.NewPCG(r.Seed, uint64(10+i)))}
		r.tasks.Go(func() { r.follow(d, h) })
	}
}

// follow makes the traffic of a habit.
func (r *rig) follow(d dice, h Habit) {
	switch h.Kind {
	case Pools:
		r.startPools(d, h)
	case Batch:
		r.runBatch(d, h)
	case Preconnects:
		r.arrive(d, h, r.Site.clients(), r.preconnect)
	case LongPolls:
		r.arrive(d, h, r.Site.clients(), func(_ dice, from netip.Addr) { r.longPoll(from, h.Time) })
	case Junk:
		r.arrive(d, h, r.Site.strangers()[:h.Count], r.sendJunk)
	case Vanishing:
		r.arrive(d, h, r.Site.clients(), r.vanish)
	}
}

// arrive starts clients at the habit's rate. Each has dice of its own, because they run side by side.
func (r *rig) arrive(d dice, h Habit, addresses []netip.Addr, client func(dice, netip.Addr)) {
	r.repeat(d, h.Rate, func() bool {
		from := pick(d, addresses...)
		own := d.split()

		r.tasks.Go(func() { client(own, from) })
		return true
	})
}

func (d dice) split() dice { return dice{rand.New(rand.NewPCG(d.Uint64(), 0))} }

// runBatch is a job on one client.
func (r *rig) runBatch(d dice, h Habit) {
	from := pick(d, r.Site.clients()...)
	r.repeat(d, h.Rate, func() bool {
		q := r.drawQuestion(d)
		r.tasks.Go(func() { r.record(func() error { return r.visit(from, q) }) })

		return time.Since(r.began) < r.history+h.Time
	})
}

// preconnect opens two connections, as a browser does, and uses only the first. With rr and two servers, one server
// then gets all the spare ones.
func (r *rig) preconnect(d dice, from netip.Addr) {
	const spareLife = 10 * time.Second // as in Chrome

	r.record(func() error {
		used, err := r.open(from, soon())
		if err != nil {
			return err
		}
		defer used.close()

		r.tasks.Go(func() {
			spare, err := r.open(from, soon())
			if err != nil {
				return // it has asked nothing, so nothing has failed
			}
			defer spare.close()

			spare.awaitClose(spareLife)
		})

		return used.ask(r.drawQuestion(d), soon())
	})
}

// awaitClose waits until the server closes, or the time is over.
func (s *session) awaitClose(limit time.Duration) {
	_ = s.socket.SetDeadline(time.Now().Add(limit)) // fails only if the socket is closed
	_, _ = io.Copy(io.Discard, s.socket)
}

// longPoll fetches a page, and then waits on a second connection for an answer that the server holds back.
func (r *rig) longPoll(from netip.Addr, hold time.Duration) {
	r.record(func() error { return r.visit(from, smallQuestion) })
	r.record(func() error { return r.visit(from, question{down: pageSize, hold: hold}) })
}

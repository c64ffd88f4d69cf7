package verdict

import (
	"net/netip"
	"time"
)

// Applications with a pool start one after another.
const (
	poolCount = 4
	poolGap   = 4 * time.Second
)

func (r *rig) startPools(d dice, h Habit) {
	for range poolCount {
		from := pick(d, r.Site.clients()...)
		own := d.split()
		r.tasks.Go(func() { r.runPool(own, h, from) })

		if !r.pause(poolGap) {
			return
		}
	}
}

// runPool fills a pool, and then asks one question at a time. The last connections are hardly ever used.
func (r *rig) runPool(d dice, h Habit, from netip.Addr) {
	pool := make([]*session, h.Count)
	for i := range pool {
		pool[i] = r.prepare(from)
	}

	for {
		i := min(int(d.ExpFloat64()/2), len(pool)-1)
		r.record(func() (err error) {
			pool[i], err = r.reuse(pool[i], from, r.drawQuestion(d))
			return err
		})

		if !r.pause(time.Duration(d.ExpFloat64() / h.Rate * float64(time.Second))) {
			return
		}
	}
}

// prepare opens a session for a pool. If that fails it returns nil, and the first use tries again.
func (r *rig) prepare(from netip.Addr) (s *session) {
	if r.firstRequestDeadline().IsZero() {
		s, _ = r.open(from, soon())
		return s
	}

	// These servers close a connection that has never asked, and its first use would fail.
	s, _ = r.reuse(nil, from, smallQuestion)
	return s
}

// reuse asks a question in a session, which it opens if s is nil. It returns the session if that is still of use.
func (r *rig) reuse(s *session, from netip.Addr, q question) (_ *session, err error) {
	if s == nil {
		s, err = r.open(from, soon())
		if err != nil {
			return nil, err
		}
	}

	if err := s.ask(q, soon()); err != nil {
		s.close()
		return nil, err
	}

	return s, nil
}

package lamp

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	visitEvery = 100 * time.Millisecond
	// GiveUp is how long a visitor waits for a page.
	GiveUp = 5 * time.Second
)

// A Request is what a visitor saw of one page or order.
type Request struct {
	At     time.Duration `json:"at_ns"` // when it began, since the start of the scene
	Took   time.Duration `json:"took_ns"`
	Server string        `json:"server,omitempty"`
	Error  string        `json:"error,omitempty"`
	Order  string        `json:"order,omitempty"` // its token, if the shop has confirmed one
}

// A crowd simulates visitors, who each load the product page and place an order. Visits start at a fixed rate, even if
// the site is slow.
type crowd struct {
	browser  Browser
	began    time.Time
	browsing atomic.Bool  // visitors order nothing for now
	ordering atomic.Int32 // visits that may be sending an order
	leave    chan struct{}
	visits   sync.WaitGroup

	mu       sync.Mutex // protects requests
	requests []Request
}

func newCrowd(ctx context.Context, b Browser) *crowd {
	c := &crowd{browser: b, began: time.Now(), leave: make(chan struct{})}
	c.visits.Go(func() {
		for tick := time.Tick(visitEvery); ; {
			c.visits.Go(func() { c.visit(ctx) })
			select {
			case <-tick:
			case <-c.leave:
				return
			}
		}
	})

	return c
}

func (c *crowd) visit(ctx context.Context) {
	page, ok := c.note(ctx, "", func(ctx context.Context) (Page, error) { return c.browser.Get(ctx, Shop+"/") })
	c.ordering.Add(1)
	defer c.ordering.Add(-1)

	form := page.Form()
	if ok && !c.browsing.Load() {
		c.note(ctx, form.Get("token"), func(ctx context.Context) (Page, error) {
			return c.browser.Post(ctx, Shop+"/orders", form)
		})
	}
}

func (c *crowd) note(ctx context.Context, order string, send func(context.Context) (Page, error)) (Page, bool) {
	ctx, stop := context.WithTimeout(ctx, GiveUp)
	defer stop()

	began := time.Now()
	page, err := send(ctx)
	r := Request{At: began.Sub(c.began), Took: time.Since(began), Server: page.Server, Order: order}
	if err != nil {
		r.Error = err.Error()
		r.Order = ""
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.requests = append(c.requests, r)
	return page, err == nil
}

// confirmedSince counts the confirmed orders that were sent after a moment.
func (c *crowd) confirmedSince(t time.Time) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, r := range c.requests {
		if r.Order != "" && r.At > t.Sub(c.began) {
			n++
		}
	}

	return n
}

// end stops new visitors from arriving, waits for the current ones, and returns all requests in the order in which they
// began.
func (c *crowd) end() []Request {
	close(c.leave)
	c.visits.Wait()
	slices.SortFunc(c.requests, func(a, b Request) int { return int(a.At - b.At) })
	return c.requests
}

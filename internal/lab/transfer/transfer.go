// Package transfer keeps slow downloads and uploads open through a lab's VIPs, and reports how many break or stall
// during a failure.
package transfer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// stallTimeout is how long a transfer may stall before it counts as broken.
const stallTimeout = 20 * time.Second

// A Set holds a fixed number of open downloads and uploads for each of its services.
type Set struct {
	lab      *lab.Lab
	services []netip.AddrPort
	each     int // downloads, and as many uploads

	mu        sync.Mutex // protects what follows
	transfers []*transfer
	broken    map[string]int // since the last Tally, by what has happened
	longest   time.Duration  // the longest stall since the last Tally
}

// A transfer is one open download or upload.
type transfer struct {
	at       netip.AddrPort
	upload   bool
	conn     *net.TCPConn
	end      chan struct{} // closed to make the transfer finish
	finished chan struct{} // closed when the transfer has ended, with or without an error

	moved time.Time // when it last made progress; Set.mu protects it
}

// Tally summarizes the downloads and uploads of a Set: how many are open, how many broke and why,
// and the longest stall.
type Tally struct {
	Open    int            `json:"open"`
	Broken  map[string]int `json:"broken"`             // since the last Tally, by what has happened
	Longest time.Duration  `json:"longest_standstill"` // of one that went on, in nanoseconds
}

// Lost returns the number of broken transfers.
func (t Tally) Lost() int {
	n := 0
	for _, broken := range t.Broken {
		n += broken
	}
	return n
}

// New returns a Set with no open transfers. each is the number of downloads, and also of uploads, that Fill opens per
// service. The services must lead to the lab's built-in servers.
func New(l *lab.Lab, each int, services ...netip.AddrPort) *Set {
	return &Set{lab: l, services: services, each: each, broken: map[string]int{}}
}

// Fill opens the missing transfers: all at first, and later replacements for broken transfers. When it returns nil,
// each new transfer has carried data.
func (s *Set) Fill(ctx context.Context) error {
	var opening sync.WaitGroup
	failed := make(chan error, len(s.services)*s.each*2)
	turns := make(chan struct{}, 32) // so many at a time
	for _, at := range s.services {
		for _, upload := range []bool{false, true} {
			for range s.each - s.open(at, upload) {
				opening.Go(func() {
					turns <- struct{}{}
					defer func() { <-turns }()
					failed <- s.begin(ctx, at, upload)
				})
			}
		}
	}

	opening.Wait()
	close(failed)

	for err := range failed {
		if err != nil {
			return err
		}
	}

	return nil
}

func (s *Set) open(at netip.AddrPort, upload bool) int {
	s.mu.Lock()
	defer s.mu.Unlock()

	n := 0
	for _, t := range s.transfers {
		if t.at == at && t.upload == upload {
			n++
		}
	}

	return n
}

func (s *Set) begin(ctx context.Context, at netip.AddrPort, upload bool) error {
	t := &transfer{at: at, upload: upload, end: make(chan struct{}), finished: make(chan struct{}), moved: time.Now()}
	err := s.lab.Do(lab.Client, func() error {
		conn, err := (&net.Dialer{Timeout: stallTimeout}).DialContext(ctx, "tcp", at.String())
		if err == nil {
			t.conn = conn.(*net.TCPConn)
		}
		return err
	})
	if err != nil {
		return err
	}

	carry := s.download
	if upload {
		carry = s.upload
	}

	s.mu.Lock()
	s.transfers = append(s.transfers, t)
	s.mu.Unlock()

	started := make(chan struct{})
	go func() {
		err := carry(t, sync.OnceFunc(func() { close(started) }))
		s.ended(t, err)
	}()

	select {
	case <-started:
		return nil
	case <-t.finished:
		return fmt.Errorf("open a transfer with %v: it ended at once", at)
	}
}

// moves records that a transfer made progress, and updates the longest stall. ago is how long ago
// the progress happened.
func (s *Set) moves(t *transfer, ago time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if at := time.Now().Add(-ago); at.After(t.moved) {
		s.longest = max(s.longest, at.Sub(t.moved))
		t.moved = at
	}
}

// ended closes t and removes it from the Set. If err is not nil, it counts t as broken.
func (s *Set) ended(t *transfer, err error) {
	t.conn.Close()

	s.mu.Lock()
	defer s.mu.Unlock()
	defer close(t.finished)

	s.transfers = slices.DeleteFunc(s.transfers, func(other *transfer) bool { return other == t })
	if err != nil {
		s.broken[reason(err)]++
	}
}

func reason(err error) string {
	switch {
	case errors.Is(err, unix.ECONNRESET), errors.Is(err, unix.EPIPE):
		return "reset"
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, unix.ETIMEDOUT):
		return "stood still"
	}

	return err.Error()
}

// Standing returns how many open transfers are stalled: they have made no progress since the given time.
func (s *Set) Standing(since time.Time) int {
	s.mu.Lock()
	defer s.mu.Unlock()

	n := 0
	for _, t := range s.transfers {
		if !t.moved.After(since) {
			n++
		}
	}

	return n
}

// Tally returns the number of open transfers, and the breaks and the longest stall since the previous call.
func (s *Set) Tally() Tally {
	s.mu.Lock()
	defer s.mu.Unlock()

	tally := Tally{Open: len(s.transfers), Broken: s.broken, Longest: s.longest}
	for _, t := range s.transfers {
		tally.Longest = max(tally.Longest, time.Since(t.moved))
	}

	s.broken = map[string]int{}
	s.longest = 0
	return tally
}

// End finishes all open transfers, which verifies their bytes, and returns the Tally since the previous call of Tally.
func (s *Set) End() Tally {
	s.mu.Lock()
	open := slices.Clone(s.transfers)
	s.mu.Unlock()

	for _, t := range open {
		close(t.end)
	}

	for _, t := range open {
		<-t.finished
	}

	tally := s.Tally()
	tally.Open = len(open) - tally.Lost()
	return tally
}

// Close aborts all open transfers.
func (s *Set) Close() {
	s.mu.Lock()
	open := slices.Clone(s.transfers)
	s.mu.Unlock()

	for _, t := range open {
		t.conn.Close()
	}

	for _, t := range open {
		<-t.finished
	}
}

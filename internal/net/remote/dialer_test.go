package remote

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A strictServer refuses every login, and adds up penalties as OpenSSH's srclimit.c does.
type strictServer struct {
	logins int
	expiry time.Time
	barred bool
}

func (s *strictServer) login() error {
	s.logins++
	time.Sleep(20 * time.Millisecond)
	if s.expiry.Before(time.Now()) {
		s.expiry = time.Now()
	}

	s.expiry = s.expiry.Add(5 * time.Second)
	s.barred = s.barred || time.Until(s.expiry) > 15*time.Second
	return ErrDenied
}

func TestRefusedLoginsEarnNoBan(t *testing.T) {
	for name, c := range map[string]struct {
		retry       bool
		least, most int // logins in ten minutes
	}{
		"in the background":       {false, 4, 4},
		"an operator who insists": {true, 100, 125},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var d Dialer
				var server strictServer
				var callers sync.WaitGroup
				end := time.Now().Add(10 * time.Minute)
				for range 20 {
					callers.Go(func() {
						for ; time.Now().Before(end); time.Sleep(time.Second) {
							if c.retry {
								d.Retry(Address{})
							}
							if err := d.gate(Address{}).pass(t.Context(), server.login); !errors.Is(err, ErrDenied) {
								t.Errorf("got %v", err)
							}
						}
					})
				}

				callers.Wait()
				if server.barred || server.logins < c.least || server.logins > c.most {
					t.Errorf("barred: %t after %d logins; want no ban, and %d to %d",
						server.barred, server.logins, c.least, c.most)
				}
			})
		})
	}
}

func TestRetryEndsThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d Dialer
		web1 := Address{Host: "web1"}
		web2 := Address{Host: "web2"}
		accept := func() error { return nil }

		_ = d.gate(web1).pass(t.Context(), func() error { return ErrDenied })
		if err := d.gate(web1).pass(t.Context(), accept); !errors.Is(err, ErrDenied) {
			t.Errorf("during the pause: %v", err)
		}
		if err := d.gate(web2).pass(t.Context(), accept); err != nil {
			t.Errorf("another server: %v", err)
		}

		d.Retry(web1)
		if err := d.gate(web1).pass(t.Context(), accept); err != nil {
			t.Errorf("after Retry: %v", err)
		}
	})
}

func TestDeadServerCostsOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := new(Dialer).gate(Address{})
		began := time.Now()

		var callers sync.WaitGroup
		for range 10 {
			callers.Go(func() {
				_ = g.pass(t.Context(), func() error {
					time.Sleep(5 * time.Second)
					return os.ErrDeadlineExceeded
				})
			})
		}

		callers.Wait()
		if time.Since(began) != 5*time.Second {
			t.Errorf("ten callers took %v", time.Since(began))
		}
		if err := g.pass(t.Context(), func() error { return nil }); err != nil {
			t.Errorf("the next caller: %v", err)
		}
	})
}

func TestCancellationIsNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := new(Dialer).gate(Address{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		go func() {
			_ = g.pass(ctx, func() error {
				<-ctx.Done()
				return ctx.Err()
			})
		}()

		synctest.Wait()
		if err := g.pass(t.Context(), func() error { return nil }); err != nil {
			t.Error(err)
		}
	})
}

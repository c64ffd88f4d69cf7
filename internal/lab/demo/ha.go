package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// The keepalived.conf of the failover demo, and the real server that the demo stops.
const (
	haConfig = `drover {
    connection_sync {
        interface eth0
        no_key
    }
}
virtual_server 192.0.2.100 80 {
    delay_loop 6
    lvs_sched rr
    lvs_method DR
    protocol TCP
    quick_probe

    real_server 192.0.2.11 80 {
        TCP_CHECK {
            connect_timeout 3
        }
    }
    real_server 192.0.2.12 80 {
        TCP_CHECK {
            connect_timeout 3
        }
    }
    real_server 192.0.2.13 80 {
        TCP_CHECK {
            connect_timeout 3
        }
    }
}
`
	haServer = "rs2"
)

// haDirector is the active director, which the demo kills. haOther takes over.
var haDirector, haOther = lab.Directors[0], lab.Directors[1]

// haQuiet is how long the load runs between steps. haTimeout is the timeout for a director to react.
const (
	haQuiet   = 2 * time.Second
	haTimeout = 15 * time.Second
)

// RunHA runs the failover demo under load, in mode DR with IPv4. A server's web process dies, no
// new connection fails, and the server comes back. Then the active director dies, the other
// director takes over, and the first comes back. RunHA removes the lab at the end, unless Keep is
// set.
func RunHA(ctx context.Context, cfg Config, show func(Event)) (result Result, err error) {
	folder, err := os.MkdirTemp("", "drover-demo-")
	if err != nil {
		return Result{}, err
	}

	file := filepath.Join(folder, "keepalived.conf")
	if err := os.WriteFile(file, []byte(haConfig), 0o644); err != nil {
		return Result{}, errors.Join(err, os.RemoveAll(folder))
	}

	show(Waiting{Text: "bringing the lab up"})

	l, err := lab.Up(ctx, lab.Config{Name: cfg.Name, Mode: lab.DR, Family: lab.V4, Keepalived: file, Directors: 2})
	if err != nil {
		return Result{}, errors.Join(err, os.RemoveAll(folder))
	}

	result = Result{Lab: cfg.Name, Mode: lab.DR, Family: lab.V4}
	defer func() {
		if err == nil && cfg.Keep { // with its file, which the director reads again
			result.Kept = true
			return
		}
		show(Waiting{Text: "taking the lab down"})
		err = errors.Join(err, l.Down(), os.RemoveAll(folder))
	}()

	s := &haStage{stage: stage{lab: l, family: lab.V4, show: show}}
	result.Checks, err = s.perform(ctx)
	return result, err
}

// An haStage holds the state of the failover demo (RunHA).
type haStage struct {
	stage
	load *load
}

func (s *haStage) perform(ctx context.Context) ([]Check, error) {
	s.show(Scene{Lab: s.lab.Status()})
	s.show(Command{Node: haDirector, Line: "cat keepalived.conf", Output: haConfig})

	for _, rs := range lab.Servers {
		if _, err := s.typed(ctx, rs, "drover realserver up --vip 192.0.2.100 --quiet-port 80"); err != nil {
			return nil, err
		}
	}

	s.load = startLoad(ctx, s.lab)
	defer s.load.stop()

	if err := s.pass(ctx, "requests on "+fmt.Sprint(loadRate)+" new connections a second", haQuiet); err != nil {
		return nil, err
	}

	if _, err := s.typed(ctx, haDirector, "drover status --wide=false"); err != nil {
		return nil, err
	}

	if err := s.lab.KillServer(ctx, haServer); err != nil {
		return nil, err
	}

	stopped := time.Now()
	s.show(Command{Node: haServer, Line: "kill -9 the web server"})

	left, err := s.event(ctx, haDirector, "Removing service [192.0.2.12]:tcp:80")
	if err != nil {
		return nil, err
	}

	settled := time.Now()
	if err := s.pass(ctx, "requests without "+haServer, haQuiet); err != nil {
		return nil, err
	}

	if _, err := s.typed(ctx, haDirector, "drover status --wide=false"); err != nil {
		return nil, err
	}

	without := s.load.between(settled, time.Now())
	back := time.Now()

	if err := s.lab.StartServer(ctx, haServer); err != nil {
		return nil, err
	}

	s.show(Command{Node: haServer, Line: "start the web server"})

	returned, err := s.event(ctx, haDirector, "Adding service [192.0.2.12]:tcp:80")
	if err != nil {
		return nil, err
	}

	again := time.Now()
	if err := s.pass(ctx, "requests with "+haServer+" again", haQuiet); err != nil {
		return nil, err
	}

	if _, err := s.typed(ctx, haDirector, "drover logs"); err != nil {
		return nil, err
	}

	// A request that still hangs is in no tally yet.
	if err := s.pass(ctx, "requests with "+haServer+" again", loadTimeout-time.Since(back)); err != nil {
		return nil, err
	}

	checks := append([]Check{
		checkNoneFailed(s.load.between(stopped, back)),
		verdict("the failed server left the pool", "", fmt.Sprintf("%.1f s after its web server was killed",
			left.Sub(stopped).Seconds())),
		verdict("it came back by itself", "", fmt.Sprintf("%.1f s after its web server was started",
			returned.Sub(back).Seconds())),
	}, haChecks(without, s.load.between(again, time.Now()))...)

	more, err := s.loseDirector(ctx)
	if err != nil {
		return nil, err
	}

	checks = append(checks, more...)
	for _, c := range checks {
		s.show(c)
	}

	return checks, nil
}

// checkNoneFailed checks the requests that began while a server was dead.
func checkNoneFailed(dead tally) Check {
	lost := ""
	if dead.failed > 0 || dead.all() == 0 {
		lost = fmt.Sprintf("%d of %d failed: %s", dead.failed, dead.all(), dead.reason)
	}
	return verdict("no new connection failed", lost, fmt.Sprintf("%d; the slowest took %.1f s",
		dead.all(), dead.longest.Seconds()))
}

// haChecks checks the requests that began while a real server was out of the pool, and after it had rejoined.
func haChecks(without, after tally) []Check {
	lost := ""
	if without.failed > 0 {
		lost = fmt.Sprintf("%d of %d failed: %s", without.failed, without.all(), without.reason)
	}

	shrunk := ""
	if without.servers[haServer] > 0 || without.all() == 0 {
		shrunk = fmt.Sprintf("%s answered %d", haServer, without.servers[haServer])
	}

	served := ""
	if after.servers[haServer] == 0 || after.failed > 0 {
		served = fmt.Sprintf("%s answered %d of %d, %d failed",
			haServer, after.servers[haServer], after.all(), after.failed)
	}

	return []Check{
		verdict("no request failed after the check", lost, fmt.Sprintf("%d requests", without.all())),
		verdict("the others answered them all", shrunk, without.text()),
		verdict("the server that came back serves", served, after.text()),
	}
}

// pass waits for the duration d while the background requests go on. Meanwhile it shows text as a progress message.
func (s *haStage) pass(ctx context.Context, text string, d time.Duration) error {
	for begin := time.Now(); time.Since(begin) < d; {
		s.show(Waiting{
			Text: text,
			Done: int(time.Since(begin) / (100 * time.Millisecond)),
			Of:   int(d / (100 * time.Millisecond)),
		})

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}

	return nil
}

// event waits until the director's log contains text, and returns the time at which it saw that.
func (s *haStage) event(ctx context.Context, director, text string) (time.Time, error) {
	return s.await(ctx, "the director: "+text, func() (bool, error) {
		output, err := s.run(ctx, director, "drover logs")
		if err != nil {
			return false, fmt.Errorf("drover logs: %w: %s", err, strings.TrimSpace(output))
		}
		return strings.Contains(output, text), nil
	})
}

// await polls until done reports true, and returns that time.
func (s *haStage) await(ctx context.Context, what string, done func() (bool, error)) (time.Time, error) {
	s.show(Waiting{Text: "waiting for " + what})

	for begin := time.Now(); time.Since(begin) < haTimeout; {
		if ok, err := done(); ok || err != nil {
			return time.Now(), err
		}

		select {
		case <-ctx.Done():
			return time.Time{}, ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}

	return time.Time{}, fmt.Errorf("wait for %s: timeout after %v", what, haTimeout)
}

package urgency

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/priority"
)

func TestPart(t *testing.T) {
	t.Parallel()

	both := config.Process{Nice: -5, RealTime: 9}
	for _, c := range []struct {
		name    string
		process config.Process
		most    priority.Level // that the kernel allows
		busy    time.Duration  // how long the process uses a whole CPU
		want    []string       // the calls, with their seconds; a reload removes the settings at 20.5
	}{
		{"nothing", config.Process{}, priority.Level{}, time.Minute, nil},
		{"no_swap", config.Process{NoSwap: true}, priority.Level{}, 0, []string{"0 lock true", "20 lock false"}},
		{"nice", config.Process{Nice: -5}, priority.Level{Nice: -20}, time.Minute, []string{"0 {-5 0}", "20 {0 0}"}},
		{"calm", both, priority.Level{Nice: -20, RealTime: 99}, time.Second / 2, []string{"0 {-5 9}", "20 {0 0}"}},
		{"busy", both, priority.Level{Nice: -20, RealTime: 99}, 3 * time.Second, []string{"0 {-5 9}", "1 {-10 0}", "13 {-5 9}", "20 {0 0}"}},
		{"no real time", both, priority.Level{Nice: -20}, time.Minute, []string{"0 {-5 9}", "0 {-5 0}", "20 {0 0}"}},
		{"no capability", both, priority.Level{}, 0, []string{"0 {-5 9}", "0 {-5 0}"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var got []string
			began := time.Now()
			p := New(slog.New(slog.DiscardHandler))

			note := func(what ...any) {
				mu.Lock()
				defer mu.Unlock()
				got = append(got, fmt.Sprintf("%d %s", time.Since(began)/time.Second, fmt.Sprint(what...)))
			}

			p.cpuTime = func() time.Duration { return min(time.Since(began), c.busy) }
			p.lockMemory = func(lock bool) error {
				note("lock ", lock)
				return nil
			}

			p.setLevel = func(l priority.Level) error {
				note(l)
				if l.Nice < c.most.Nice || l.RealTime > c.most.RealTime {
					return errors.ErrUnsupported
				}
				return nil
			}

			go p.Run(t.Context()) //nolint:errcheck // it has none
			synctest.Wait()
			p.Set(&config.Config{Global: config.Global{Process: c.process}})
			time.Sleep(20500 * time.Millisecond)
			p.Set(&config.Config{})
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", c.name, diff)
			}
		})
	}
}

func TestRefusalsShow(t *testing.T) {
	t.Parallel()

	p := New(slog.New(slog.DiscardHandler))
	p.lockMemory = func(bool) error { return errors.ErrUnsupported }
	p.setLevel = func(priority.Level) error { return errors.ErrUnsupported }

	var got []string
	for _, process := range []config.Process{{NoSwap: true, Nice: -5, RealTime: 9}, {}} {
		p.Set(&config.Config{Global: config.Global{Process: process}})
		var s status.Snapshot
		p.Status().(status.Section)(&s)
		for _, part := range s.Parts {
			got = append(got, part.Name+" "+part.State)
		}
	}

	if diff := cmp.Diff([]string{"no_swap failed", "rt_priority failed", "priority failed"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

//go:build bench

package failure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/test/must"
)

const (
	delayLoop = 6 * time.Second
	lead      = delayLoop / 2    // from a check to the fault: the average case for the checks
	window    = 10 * time.Second // after the fault; the connections that begin in it are counted
	timeout   = 10 * time.Second // of a client
	slow      = 1500 * time.Millisecond
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

func TestDrover(t *testing.T) {
	printTable(t, balancer{name: "quick_probe", rate: 100, quickProbe: true}, balancer{name: "checks alone", rate: 100})
}

// TestKeepalived needs ip_vs. Its rate is low, because the virtual machine is emulated.
func TestKeepalived(t *testing.T) {
	printTable(t, balancer{name: "keepalived", rate: 10, keepalived: true},
		balancer{name: "with expire_nodest", rate: 10, keepalived: true, expire: true})
}

// A trial is one fault in a lab of its own, and what the connections in the window have met.
type trial struct {
	mode     lab.Mode
	powerCut bool

	begun, failed int
	late          int           // failed, or answered later than slow
	longest       time.Duration // of those that were answered
}

// printTable runs the four trials of each balancer side by side. They are mostly idle.
func printTable(t *testing.T, balancers ...balancer) {
	const format = "%-19s %-4s %-10s %6v %7v %15v %10v\n"
	fmt.Printf("\n"+format, "balancer", "mode", "fault", "begun", "failed", "failed or >1.5s", "longest")

	for _, b := range balancers {
		t.Run(b.name, func(t *testing.T) {
			trials := []trial{{mode: lab.DR}, {mode: lab.DR, powerCut: true}, {mode: lab.NAT}, {mode: lab.NAT, powerCut: true}}
			var labs []*lab.Lab
			for _, r := range trials {
				labs = append(labs, newSite(t, b, r.mode))
			}

			var running sync.WaitGroup
			failures := make([]error, len(trials))
			for i := range trials {
				running.Go(func() { failures[i] = trials[i].run(t.Context(), labs[i], b.rate) })
			}

			running.Wait()
			must.NoError(t, errors.Join(failures...))

			for _, r := range trials {
				fault := "killed"
				if r.powerCut {
					fault = "power cut"
				}
				fmt.Printf(format, b.name, strings.ToUpper(string(r.mode)), fault, r.begun, r.failed,
					fmt.Sprintf("%.1f %%", 100*float64(r.late)/float64(r.begun)), fmt.Sprintf("%.2f s", r.longest.Seconds()))
			}
		})
	}
}

// run starts the load right after a check, causes the fault, and counts.
func (r *trial) run(ctx context.Context, l *lab.Lab, rate int) error {
	if err := awaitCheck(l); err != nil {
		return err
	}

	var from, to time.Time // of the fault
	done := make(chan error, 1)
	time.AfterFunc(lead, func() {
		var err error
		from = time.Now()
		if r.powerCut {
			err = l.Unplug(victim)
		} else {
			err = l.KillServer(ctx, victim)
		}

		to = time.Now()
		done <- err
	})

	var samples []load.Sample
	url, _ := l.URL(lab.V4, "/") // the lab has IPv4
	result, err := load.Run(ctx, load.Options{
		URL: url, Rate: rate, Duration: lead + window + time.Second, Timeout: timeout, Dial: dialer(l), ServerHeader: lab.ServerHeader,
		Each: func(s load.Sample) { samples = append(samples, s) },
	})

	if err := errors.Join(err, <-done); err != nil {
		return err
	}

	return r.count(samples, from.Sub(result.Started), to.Sub(result.Started))
}

// count adds up the window after a fault that lasted from one time to the other. It fails unless the victim had served.
func (r *trial) count(samples []load.Sample, from, to time.Duration) error {
	served := false
	for _, s := range samples {
		sent := s.Due + s.Wait
		served = served || sent < from && s.Server == victim
		if sent < to || sent >= to+window {
			continue
		}

		r.begun++
		if s.Cause != "" {
			r.failed++
		} else {
			r.longest = max(r.longest, s.Latency)
		}

		if s.Cause != "" || s.Latency > slow {
			r.late++
		}
	}

	if !served || r.begun == 0 {
		return fmt.Errorf("%s: %s served before the fault: %t; connections after it: %d",
			r.mode, victim, served, r.begun)
	}

	return nil
}

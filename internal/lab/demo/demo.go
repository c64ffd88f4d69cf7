// Package demo runs an LVS tutorial in a lab. It runs the ipvsadm commands, sends requests, and verifies from the
// recorded packets that the director forwarded them correctly. It prints nothing, and passes each step to a callback as
// an Event.
package demo

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/capture"
)

// requests is how many HTTP requests Run sends to the VIP. It is a multiple of the sum of the servers' weights in each
// forwarding mode's demo, so each server's expected share is a whole number.
const requests = 12

// Config selects the lab that a demo runs in.
type Config struct {
	Name   string     // of the lab
	Mode   lab.Mode   // DR, NAT, TUN or FNAT
	Family lab.Family // V4 or V6
	Keep   bool       // leave the lab up at the end
}

// Result is the outcome of a demo: the lab that it ran in, each server's share of the answers, and the checks.
type Result struct {
	Lab     string     `json:"lab"`
	Mode    lab.Mode   `json:"mode"`
	Family  lab.Family `json:"family"`
	Kept    bool       `json:"kept"` // the lab is still up
	Servers []Share    `json:"servers"`
	Checks  []Check    `json:"checks"`
}

// Failed returns the checks that failed.
func (r Result) Failed() []Check {
	var failed []Check
	for _, c := range r.Checks {
		if !c.OK {
			failed = append(failed, c)
		}
	}

	return failed
}

// stage is a running demo: the mode's parameters, the lab, and the callback for events.
type stage struct {
	play
	lab    *lab.Lab
	family lab.Family
	show   func(Event)
}

// Run runs the demo of one mode in a new lab. It removes the lab afterwards, even after an error or when ctx ends,
// unless Keep is set and the demo finished. A failed check is no error. Run returns the errors of lab.Up and of steps
// that could not run.
func Run(ctx context.Context, cfg Config, show func(Event)) (result Result, err error) {
	p, ok := plays[cfg.Mode]
	if !ok {
		return Result{}, fmt.Errorf("%w: mode %q: expected dr, nat, tun or fnat", lab.ErrConfig, cfg.Mode)
	}

	show(Waiting{Text: "bringing the lab up"})

	l, err := lab.Up(ctx, lab.Config{Name: cfg.Name, Mode: cfg.Mode, Family: cfg.Family})
	if err != nil {
		return Result{}, err
	}
	defer func() {
		if err == nil && cfg.Keep {
			result.Kept = true
			return
		}

		show(Waiting{Text: "taking the lab down"})
		if failed := l.Down(); failed != nil {
			err = errors.Join(err, failed)
		}
	}()

	s := &stage{play: p, lab: l, family: cfg.Family, show: show}
	result = Result{Lab: cfg.Name, Mode: cfg.Mode, Family: cfg.Family}
	result.Servers, result.Checks, err = s.perform(ctx)

	return result, err
}

func (s *stage) perform(ctx context.Context) ([]Share, []Check, error) {
	s.show(Scene{Lab: s.lab.Status()})
	for _, line := range s.commands(s.lab.Topology, s.family) {
		if _, err := s.typed(ctx, lab.Director, line); err != nil {
			return nil, nil, err
		}
	}

	recording, err := capture.Start(s.lab, s.networks...)
	if err != nil {
		return nil, nil, err
	}
	defer recording.Close()

	shares, failure, err := s.sendRequests(ctx)
	if err != nil {
		return nil, nil, err
	}

	s.show(Waiting{Text: "reading the recording"})
	if err := s.awaitClose(ctx, recording, shares); err != nil {
		return nil, nil, err
	}

	packets, err := recording.Stop()
	if err != nil {
		return nil, nil, err
	}

	listing, err := s.typed(ctx, lab.Director, "ipvsadm -Ln --stats")
	if err != nil {
		return nil, nil, err
	}

	e := newEvidence(s.play, s.lab.Topology, s.family, packets)
	for _, event := range e.exhibits() {
		s.show(event)
	}

	checks := append(checkAnswers(shares, failure), e.checks(listing)...)
	for _, c := range checks {
		s.show(c)
	}

	return shares, checks, nil
}

// sendRequests sends the demo's HTTP requests from the client to the VIP with curl, and counts the answers
// of each real server. It stops at the first failed request, and returns curl's output in the
// result named failure.
func (s *stage) sendRequests(ctx context.Context) (shares []Share, failure string, err error) {
	url, err := s.lab.URL(s.family, "/")
	if err != nil {
		return nil, "", err
	}

	line := "curl -sS -m 5 " + url
	shares = s.shares()
	for n := range requests {
		s.show(Waiting{Text: "sending requests", Done: n, Of: requests})
		output, err := s.run(ctx, lab.Client, line)

		if ctx.Err() != nil {
			return nil, "", ctx.Err()
		}
		if n == 0 || err != nil {
			s.show(Command{Node: lab.Client, Line: line, Output: output})
		}

		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			failure = strings.TrimSpace(output)
			break
		}
		if err != nil {
			return nil, "", err
		}

		server, _, _ := strings.Cut(output, ":")
		for i := range shares {
			if shares[i].Server == server {
				shares[i].Answers++
			}
		}
	}

	s.show(Answers{Requests: requests, Servers: shares})
	return shares, failure, nil
}

// typed runs a command line in a node, shows it with its output, and returns the output. It returns an error if the
// command fails.
func (s *stage) typed(ctx context.Context, node, line string) (output string, err error) {
	s.show(Waiting{Text: line})
	output, err = s.run(ctx, node, line)

	if ctx.Err() != nil {
		return "", ctx.Err()
	}

	s.show(Command{Node: node, Line: line, Output: output})
	if err != nil {
		return "", fmt.Errorf("run %s on the %s: %w: %s", line, node, err, strings.TrimSpace(output))
	}

	return output, nil
}

// run runs a command line in a node, and returns its combined output. It sets no_proxy, so that no request goes to the
// host's proxy.
func (s *stage) run(ctx context.Context, node, line string) (string, error) {
	words := strings.Fields(line)
	cmd := s.lab.Command(ctx, words[0], words[1:]...)
	if cmd.Env == nil {
		cmd.Env = os.Environ()
	}

	cmd.Env = append(cmd.Env, "no_proxy=*")
	var output strings.Builder
	cmd.Stdout = &output
	cmd.Stderr = &output

	err := s.lab.Start(node, cmd)
	if err == nil {
		err = cmd.Wait()
	}

	return output.String(), err
}

// service returns the VIP and port that clients connect to.
func service(t *lab.Topology, f lab.Family) netip.AddrPort { return netip.AddrPortFrom(t.VIP(f), 80) }

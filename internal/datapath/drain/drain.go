// Package drain takes real servers out of service without breaking their connections, and brings them back slowly.
package drain

import (
	"cmp"
	"context"
	"errors"
	"time"
)

// Errors returned by Run and Start.
var (
	// ErrLast says that no other server of the service takes connections.
	ErrLast = errors.New("it is the last server that accepts connections")
	// ErrNotDraining says that the server still takes new connections.
	ErrNotDraining = errors.New("it still accepts connections: drain it first")
	// ErrWeightChanged means that another command or the director changed the server's weight meanwhile.
	ErrWeightChanged = errors.New("somebody else has changed its weight: leaving it unchanged")
)

// Steps are the data path operations that a drain or a slow start needs. An implementation either
// calls Target's methods of the same names, or sends the requests to a director.
type Steps interface {
	Stop(ctx context.Context, s Target, last bool) error
	Look(ctx context.Context, s Target) (State, error)
	Finish(ctx context.Context, s Target) (Result, error)
	SetWeight(ctx context.Context, s Target, from *int32, to int32) error
}

// Config configures Run.
type Config struct {
	Target
	Steps    Steps
	Deadline time.Duration  // when the remaining connections are reset; 0: never
	Last     bool           // allow draining the last server that accepts connections
	Progress func(left int) // called when the number of open connections changes
	Interval time.Duration  // between polls; 0: one second
}

// Result is the outcome of a drain.
type Result struct {
	Left  int `json:"left"`  // connections that are still open: UDP, or clients that don't answer
	Reset int `json:"reset"` // connections that were reset at the deadline
}

// resetAttempts is the maximum number of rounds of probes when a server's connections are reset. A probe makes an idle
// client send a packet, which the data path answers with RST.
const resetAttempts = 5

// Run drains a server. The server gets no new connections, and each persistent client leaves it once its last
// connection has ended. Run returns when no connection is open, or after resetting the rest at the deadline. If ctx
// ends first, the server keeps draining and Run can be called again.
func Run(ctx context.Context, c Config) (Result, error) {
	c.Interval = cmp.Or(c.Interval, time.Second)
	if err := c.Steps.Stop(ctx, c.Target, c.Last); err != nil {
		return Result{}, err
	}

	var deadline <-chan time.Time
	if c.Deadline > 0 {
		timer := time.NewTimer(c.Deadline)
		defer timer.Stop()
		deadline = timer.C
	}

	tick := time.NewTicker(c.Interval)
	defer tick.Stop()

	for reported := -1; ; {
		left, err := stillOpen(c.Steps.Look(ctx, c.Target))
		if err != nil {
			return Result{Left: max(reported, 0)}, err
		}
		if left != reported && c.Progress != nil {
			c.Progress(left)
		}

		reported = left
		if left == 0 {
			return Result{}, nil
		}

		select {
		case <-ctx.Done():
			return Result{Left: left}, ctx.Err()

		case <-deadline:
			result, err := c.Steps.Finish(ctx, c.Target)
			if err != nil {
				return Result{Left: left}, err
			}

			if c.Progress != nil {
				c.Progress(result.Left)
			}

			return result, nil

		case <-tick.C:
		}
	}
}

package anycast

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// BGPDrainRequest asks a director to withdraw all its VIPs.
type BGPDrainRequest struct {
	Force  bool   `json:"force,omitempty"` // skip the check that another director can carry our clients
	Reason string `json:"reason,omitempty"`
}

var errOff = control.Conflict("the configuration has no bgp block")

// Routes returns the API routes of BGP.
func (p *Part) Routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "POST /v1/bgp/drain",
			Name:    "drainDirector",
			Role:    control.Operator,
			Summary: "Withdraw this director's routes, so that the others get its clients",
		}, p.drainDirector),
		control.Typed(control.Op{
			Pattern: "POST /v1/bgp/resume",
			Name:    "resumeDirector",
			Role:    control.Operator,
			Summary: "Let this director announce its routes again",
		}, p.resumeDirector),
	}
}

// drainDirector returns when the routers have had their time to follow. With FULLNAT, the result may still be Draining.
func (p *Part) drainDirector(ctx context.Context, r BGPDrainRequest) (*status.BGP, error) {
	caller := control.CallerOf(ctx)
	delay, err := p.setDrain(&status.BGPDrain{Since: time.Now(), By: caller.Name, Reason: caller.Reason}, r.Force)
	if err != nil {
		return nil, err
	}

	control.Did(ctx, "drained the director")
	_ = sleep.For(ctx, delay) // the drain holds anyway
	return p.published.Load(), nil
}

func (p *Part) resumeDirector(ctx context.Context, _ control.None) (*status.BGP, error) {
	if _, err := p.setDrain(nil, true); err != nil {
		return nil, err
	}
	control.Did(ctx, "resumed the director")
	return p.published.Load(), nil
}

// setDrain stores a drain or its end, and then puts it into effect. It returns the withdraw_delay.
func (p *Part) setDrain(drain *status.BGPDrain, force bool) (time.Duration, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.config == nil {
		return 0, errOff
	}

	if !force && p.attractsClients() {
		if !p.synced {
			return 0, control.Conflict("without connection_sync, open connections would break: use --force")
		}
		if err := p.options.Sync.CanDrain(); err != nil {
			return 0, control.Conflict("%v; use --force to drain anyway", err)
		}
	}

	if err := writeDrain(p.options.DrainFile, drain); err != nil {
		return 0, fmt.Errorf("store the drain: %w", err)
	}

	if p.drain == nil {
		p.local.recount(p.config.WithdrawDelay)
	}

	p.drain = drain
	p.reconcile()
	return p.config.WithdrawDelay, nil
}

// readDrain returns the stored drain, or nil. The file's existence is the drain; its content only explains it.
func readDrain(path string) *status.BGPDrain {
	drain := &status.BGPDrain{}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || json.Unmarshal(text, drain) != nil {
		return &status.BGPDrain{Reason: "can't read " + path}
	}

	return drain
}

func writeDrain(path string, drain *status.BGPDrain) error {
	if drain == nil {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}

	text, err := json.Marshal(drain)
	if err != nil {
		return err
	}

	return atomicfile.Write(path, append(text, '\n'), 0o600)
}

package daemon

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Config returns the configuration in effect. The caller must not modify it.
func (d *Director) Config(ctx context.Context) (c *config.Config, err error) {
	err = d.inTurn(ctx, func() { c = d.config })
	return c, err
}

// Reload reads the configuration again and passes it to every part. If it can't be used, the old one stays in effect.
func (d *Director) Reload(ctx context.Context, cause status.Cause) error {
	if _, err := d.Config(ctx); err != nil { // the first Load is Run's
		return err
	}

	d.reloading.Lock()
	defer d.reloading.Unlock()

	began := time.Now()
	c, refusal := d.options.Load()

	// A file that Load has accepted takes effect, even if the caller has left.
	err := d.inTurn(context.WithoutCancel(ctx), func() {
		e := status.Event{Kind: status.KindReload, By: cause.By, From: cause.From, Reason: cause.Reason}
		if refusal == nil {
			e.State = "DONE"
			e.Message = d.use(c, began)
		} else {
			d.reloaded.Rejected++
			d.reloaded.At = began
			d.reloaded.Error = refusal.Error()
			e.State = "REFUSED"
			e.Level = slog.LevelError
			e.Reason = refusal.Error()
			e.Message = "The new configuration is refused, the old one stays in force"
		}

		d.Emit(e)
	})

	return cmp.Or(refusal, err)
}

// use applies a configuration, and returns a summary of the changes.
func (d *Director) use(c *config.Config, began time.Time) (message string) {
	c = d.adopt(c)
	for _, p := range d.vital {
		p.Set(c)
	}

	for _, r := range d.runners {
		r.guard("Set", func() { r.part.set(c) })
	}

	d.reloaded = status.Reloaded{At: began, Took: time.Since(began), Rejected: d.reloaded.Rejected}
	for _, s := range partsThatAre[Summarizer](d) {
		message, d.reloaded.Added, d.reloaded.Removed = s.Summary()
	}

	return cmp.Or(message, "The configuration was read")
}

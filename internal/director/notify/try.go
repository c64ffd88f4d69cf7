package notify

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A Delivery is the result of a test message to one receiver. It has no secrets.
type Delivery struct {
	Receiver string `json:"receiver"`
	Error    string `json:"error,omitempty"`
}

// Try sends a test message to each mail recipient and web hook of a configuration, without retries.
func Try(ctx context.Context, c *config.Config) (all []Delivery, err error) {
	e := status.Event{
		Time:    time.Now(),
		Kind:    "test",
		State:   "TEST",
		Message: "This is a test of Drover's alerts. Nothing is wrong.",
	}

	try := func(name string, r receiver) {
		d := Delivery{Receiver: name}
		if _, err := r.send(ctx, []*notice{{Event: e, router: c.Global.RouterID}}, false); err != nil {
			d.Error = brief(err).Error()
		}
		all = append(all, d)
	}

	for _, to := range c.Global.NotificationEmail {
		if g := c.Global; g.SMTPHost != "" {
			g.NotificationEmail = []string{to} // alone, so that a rejection is an error
			r := &relay{log: slog.New(slog.DiscardHandler), failures: new(failures), lost: func(int) {}}
			r.settings.Store(&g)
			try("mail to "+to, r)
		}
	}

	for _, hook := range c.Drover.Webhooks {
		try(hook.Kind+" "+config.MaskURL(hook.URL), &webhook{hook, http.DefaultTransport})
	}

	if len(all) == 0 {
		return nil, errors.New("no alerts are set up: expected smtp_server with notification_email, or a webhook")
	}

	return all, nil
}

package notify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/smtp"
	"net/textproto"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/drover-lvs/drover/internal/config"
)

const (
	// Up to maxSingleMails waiting events get a mail each, as in keepalived. More than that share one.
	maxSingleMails = 5
	// maxMailEvents is how many events one mail lists.
	maxMailEvents = 500
)

// mailLimiter allows 10 mails at once, and then 10 a minute.
func mailLimiter() *rate.Limiter { return rate.NewLimiter(rate.Every(6*time.Second), 10) }

// A relay sends mail through the configured SMTP server. A reload replaces its settings, also for the mails that are
// waiting.
type relay struct {
	settings atomic.Pointer[config.Global]
	log      *slog.Logger
	failures *failures // of single recipients
	lost     func(events int)
}

func (r *relay) send(ctx context.Context, waiting []*notice, throttled bool) (int, error) {
	n := 1
	if throttled || len(waiting) > maxSingleMails {
		for n < min(len(waiting), maxMailEvents) && slices.Equal(waiting[n].served, waiting[0].served) {
			n++
		}
	}

	g := r.settings.Load()
	conn, err := (&net.Dialer{Timeout: g.SMTPTimeout}).DialContext(ctx, "tcp", g.SMTPHost)
	if err != nil {
		return n, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	client, err := greet(conn, g)
	if err != nil {
		return n, err
	}

	err = r.transfer(client, g, waiting[:n])
	_ = client.Quit() // the outcome is known, so an error here must not cause a resend
	return n, err
}

// greet begins an SMTP session (RFC 5321). Like keepalived, it doesn't authenticate.
func greet(conn net.Conn, g *config.Global) (*smtp.Client, error) {
	if err := conn.SetDeadline(time.Now().Add(max(g.SMTPTimeout, time.Second) * 4)); err != nil {
		return nil, err
	}

	host, _, _ := net.SplitHostPort(g.SMTPHost)
	client, err := smtp.NewClient(&limitedConn{Conn: conn}, host)
	if err != nil {
		return nil, fmt.Errorf("greeting: %w", err)
	}

	name := g.SMTPHelo
	if name == "" {
		name = fullHostName()
	}

	if err := client.Hello(name); err != nil {
		return nil, fmt.Errorf("HELO: %w", err)
	}

	if err := client.Mail(parseAddress(sender(g)).Address); err != nil {
		return nil, fmt.Errorf("MAIL FROM: %w", err)
	}

	return client, nil
}

// transfer sends a batch of events as one mail, to the recipients that don't have it yet. It fails
// if the SMTP server defers a recipient, or if no recipient has the mail. Otherwise a permanently
// rejected recipient is a failure of its own, and the events count as lost too.
func (r *relay) transfer(client *smtp.Client, g *config.Global, batch []*notice) error {
	served := slices.Clone(batch[0].served)
	var accepted int
	outcomes := map[string]error{} // of the recipients that need no further attempt
	var rejected, deferred error
	for _, to := range g.NotificationEmail {
		if slices.Contains(served, to) {
			continue
		}

		err := client.Rcpt(parseAddress(to).Address)
		reply, answered := errors.AsType[*textproto.Error](err)
		switch {
		case err == nil:
			accepted++
			served = append(served, to)
			outcomes[to] = nil
		case !answered:
			return fmt.Errorf("RCPT TO %s: %w", to, err)
		case reply.Code >= 500:
			rejected = errors.Join(rejected, fmt.Errorf("%s: %w", to, err))
			served = append(served, to)
			outcomes[to] = brief(err)
		default:
			deferred = errors.Join(deferred, fmt.Errorf("%s: %w", to, err))
		}
	}

	if accepted > 0 {
		if err := writeData(client, formatMail(g, batch)); err != nil {
			return err
		}
	} else if len(batch[0].served) == 0 {
		return errors.Join(rejected, deferred)
	}

	for _, n := range batch {
		n.served = served
	}

	for to, err := range outcomes {
		r.failures.record("mail to "+to, err)
	}

	if rejected != nil {
		r.lost(len(batch))
		r.log.Error("the mail server rejects a recipient: the others got the mail", "error", brief(rejected))
	}

	if deferred != nil {
		return refusal{deferred}
	}

	return nil
}

func writeData(client *smtp.Client, text string) error {
	w, err := client.Data()
	if err == nil {
		_, err = io.WriteString(w, text)
		err = errors.Join(err, w.Close())
	}
	if err == nil {
		return nil
	}

	err = fmt.Errorf("DATA: %w", err)
	if reply, answered := errors.AsType[*textproto.Error](err); answered && reply.Code >= 500 { // such as a spam filter
		return refusal{err}
	}

	return err
}

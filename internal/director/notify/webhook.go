package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// hookTimeout is the timeout of one call to a web hook.
	hookTimeout = 10 * time.Second
	// drainTimeout is how long the body of a generic hook's answer may take, once the status has reported success.
	drainTimeout = 250 * time.Millisecond
	// maxRedirects is how many redirects one call follows.
	maxRedirects = 10
)

// callHooks queues an event for each web hook that wants it. A hook gets either incidents or events.
//
// The events leave out the results of single health checks, changes made through the API, and VRRP
// events that are not state changes. For chat robots, whose messages people read, they also leave out
// a problem if an earlier event has said the same, or if the problem is another director's.
func (n *Notifier) callHooks(e status.Event) {
	if e.Kind == status.KindCheck || e.Kind == status.KindChange || e.Kind == status.KindVRRPNews {
		return
	}

	for hook, o := range n.hooks {
		if n.getsIncidents(hook) != (e.Kind == status.KindIncident) {
			continue
		}
		if !isRobot(hook) || !o.repeats.Repeats(&e) {
			o.add(e, n.config.Global.RouterID)
		}
	}
}

// getsIncidents reports whether a web hook is for people. A generic one may feed a program that needs every event.
func (n *Notifier) getsIncidents(hook config.Webhook) bool {
	alerts := n.config.Drover.Alerts
	return alerts == config.AlertIncidents || alerts == "" && isRobot(hook)
}

func isRobot(hook config.Webhook) bool { return robotTextLimits[hook.Kind] > 0 }

// A webhook is a URL that receives events. A chat robot gets them as lines of text. A generic hook gets one JSON object
// per call.
type webhook struct {
	config.Webhook
	transport http.RoundTripper
}

func (h *webhook) send(ctx context.Context, waiting []*notice, _ bool) (int, error) {
	if !isRobot(h.Webhook) {
		_, err := h.post(ctx, h.URL, struct {
			Director string `json:"director"`
			*status.Event
		}{waiting[0].router, &waiting[0].Event})
		return 1, err
	}

	text, n := robotText(waiting, robotTextLimits[h.Kind])
	address, body, err := robotRequest(&h.Webhook, text, time.Now())
	if err != nil {
		return n, h.masked(err)
	}

	answer, err := h.post(ctx, address, body)
	if err == nil {
		return n, h.masked(robotError(answer))
	}

	if refused, ok := errors.AsType[refusal](err); ok { // all messages have the same form, so the next would fail too
		err = refused.error
	}

	return n, err
}

// post sends body as JSON, and returns the start of a robot's answer. Its errors have no secrets.
func (h *webhook) post(ctx context.Context, address string, body any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, hookTimeout)
	defer cancel()

	content, err := json.Marshal(body)
	if err != nil {
		return nil, refusal{err}
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(content))
	if err != nil {
		return nil, h.masked(err)
	}

	request.Header.Set("Content-Type", "application/json")

	response, err := (&http.Client{Transport: h.transport, CheckRedirect: keepPost}).Do(request)
	if err != nil {
		return nil, h.masked(err)
	}
	defer response.Body.Close()

	accepted := response.StatusCode/100 == 2
	rest := io.LimitReader(response.Body, 4096)
	if accepted && !isRobot(h.Webhook) { // the status decides, unless a prompt body reports an error
		defer time.AfterFunc(drainTimeout, cancel).Stop()
		answer, _ := io.ReadAll(rest)
		return nil, h.genericError(answer)
	}

	answer, err := io.ReadAll(rest)
	if accepted {
		return answer, h.masked(err)
	}

	err = h.masked(fmt.Errorf("%s: %s", response.Status, oneLine(string(answer))))
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return nil, slowDown{err, retryAfter(response.Header.Get("Retry-After"))}
	case http.StatusRequestTimeout, http.StatusBadGateway, http.StatusGatewayTimeout:
		return nil, err
	}

	return nil, refusal{err}
}

// keepPost is the HTTP client's redirect policy: it follows only 307 and 308. Other redirects turn the POST into a GET
// without the event, which could succeed and hide the loss.
func keepPost(request *http.Request, via []*http.Request) error {
	if request.Method != http.MethodPost || len(via) > maxRedirects {
		return http.ErrUseLastResponse
	}
	return nil
}

// retryAfter parses a Retry-After header (RFC 9110, Section 10.2.3). The result is at most retryPeriod.
func retryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return min(time.Duration(seconds)*time.Second, retryPeriod)
	}

	if at, err := http.ParseTime(value); err == nil {
		return min(time.Until(at), retryPeriod)
	}

	return 0
}

// masked returns err without the web hook's secrets. Errors from net/http contain the URL, and a
// server may echo the request.
func (h *webhook) masked(err error) error {
	if err == nil {
		return nil
	}

	for e := (*url.Error)(nil); errors.As(err, &e); {
		err = e.Err
	}

	secrets := []string{h.URL, h.Secret}
	if u, parsed := url.Parse(h.URL); parsed == nil {
		password, _ := u.User.Password()
		secrets = append(secrets, u.RequestURI(), u.Path, password)
		for _, values := range u.Query() {
			secrets = append(secrets, values...)
		}
		secrets = append(secrets, strings.Split(u.Path, "/")...)
	}

	text := err.Error()
	for _, secret := range secrets {
		if len(secret) >= minSecretLength {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}

	return errors.New(text)
}

// minSecretLength is the length in bytes of the shortest URL part that is masked. Shorter ones
// would match ordinary words.
const minSecretLength = 8

package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// longestWait is how long a request may wait for new events.
const longestWait = 30 * time.Second

// The patterns of the API's routes.
const (
	getStatus   = "GET /v1/status"
	getEvents   = "GET /v1/events"
	postReload  = "POST /v1/reload"
	postUpgrade = "POST /v1/upgrade"
	putOverride = "PUT /v1/override"
)

func (p *Proxy) routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: getStatus,
			Name:    "getStatus",
			Role:    control.Reader,
			Summary: "Show the proxy and its pools",
		},
			func(context.Context, control.None) (*Status, error) { return p.Status(), nil }),
		control.Typed(control.Op{Pattern: getSummary, Name: "getSummary", Role: control.Reader, Summary: "Show the proxy's problems and rates"}, p.getSummary),
		control.Typed(control.Op{Pattern: getSites, Name: "getSites", Role: control.Reader, Summary: "Show the statistics of the sites"}, p.getSites),
		control.Typed(control.Op{Pattern: getEvents, Name: "listEvents", Role: control.Reader, Summary: "List the proxy's events"}, p.getEvents),
		control.Typed(control.Op{Pattern: postReload, Name: "reloadConfig", Role: control.Administrator, Summary: "Read the configuration again"}, p.postReload),
		control.Typed(control.Op{Pattern: postUpgrade, Name: "upgrade", Role: control.Administrator, Summary: "Hand over to the installed program"}, p.postUpgrade),
		control.Typed(control.Op{Pattern: putOverride, Name: "setOverride", Role: control.Operator, Summary: "Set or clear the override of a server"}, p.putOverride),
		control.Typed(control.Op{Pattern: postPurge, Name: "purgeCache", Role: control.Operator, Summary: "Remove responses from the cache"}, p.postPurge),
		control.Typed(control.Op{Pattern: postForget, Name: "forgetServer", Role: control.Administrator, Summary: "Remove a server that the guard holds"}, p.postForget),
	}
}

// listenControl opens the control socket. The proxy's group may read, and its user and root may make changes.
func listenControl(path string) (*socket, error) {
	l, err := control.Listen(path)
	if errors.Is(err, control.ErrRunning) {
		return nil, errors.New(`this proxy is running already: use "drover proxy reload", or start another with --name`)
	}
	if err != nil {
		return nil, fmt.Errorf("open the control socket: %w", err)
	}

	if err := os.Chmod(path, 0o660); err != nil {
		return nil, errors.Join(err, l.Close())
	}

	l.(*net.UnixListener).SetUnlinkOnClose(false)
	return socketOf(l)
}

// serveControl serves the API on the control socket.
func (p *Proxy) serveControl() error {
	l, err := net.FileListener(p.control.file)
	if err != nil {
		return err
	}

	gate := control.Gate{Routes: p.routes(), Fail: translate, Grants: p.access.Grants, Record: p.recorder()}.Handler()
	p.control.serve(l, service{serve: func(l net.Listener) func() {
		ctx, leave := context.WithCancel(context.Background())
		handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			p.calls.RLock()
			defer p.calls.RUnlock()

			waiting, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(ctx, cancel)()

			w.Header().Set("Connection", "close") // the next call may be for a successor
			gate.ServeHTTP(w, r.WithContext(waiting))
			_ = http.NewResponseController(w).Flush()
		})

		go func() { _ = control.Serve(context.Background(), l, handler) }() // it ends when l is closed
		return leave
	}})

	return nil
}

func translate(err error) *control.Error {
	switch {
	case errors.Is(err, errEnded):
		return control.Refuse(http.StatusServiceUnavailable, err.Error())
	case errors.Is(err, status.ErrNoVirtualServer):
		return control.NotFound("virtual_server", "%v", err)
	case errors.Is(err, status.ErrNoServer):
		return control.NotFound("real_server", "%v", err)
	}

	return nil
}

// recorder returns the function that writes changes to the audit files.
func (p *Proxy) recorder() func(control.Change) {
	add := audit.In(p.options.State).Add
	if h := p.options.helper; h != nil {
		add = func(c control.Change) error {
			_, err := addToAudit.Call(context.Background(), h, c)
			return err
		}
	}

	return func(c control.Change) {
		if err := add(c); err != nil && c.Error == "" {
			p.emit(status.Event{
				Kind:    status.KindChange,
				State:   "UNAUDITED",
				Level:   slog.LevelError,
				By:      c.Name,
				From:    c.From,
				Reason:  err.Error(),
				Message: c.Name + " " + c.What + ", but the audit file can't be written",
			})
		}
	}
}

func causeOf(ctx context.Context) status.Cause {
	c := control.CallerOf(ctx)
	return status.Cause{By: c.Name, From: c.From, Reason: c.Reason}
}

type eventsQuery struct {
	After uint64 `json:"after,omitempty"`
	Wait  bool   `json:"wait,omitempty"`
}

func (p *Proxy) getEvents(ctx context.Context, q eventsQuery) ([]status.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, longestWait)
	defer cancel()
	return p.events.Events(ctx, q.After, q.Wait), nil
}

func (p *Proxy) postReload(ctx context.Context, _ control.None) (*Status, error) {
	if err := p.Reload(causeOf(ctx)); err != nil {
		return nil, control.Refuse(http.StatusUnprocessableEntity, err.Error())
	}
	control.Did(ctx, "reloaded the configuration")
	return p.Status(), nil
}

func (p *Proxy) postUpgrade(ctx context.Context, _ control.None) (Successor, error) {
	next, err := p.Upgrade(causeOf(ctx))
	if err != nil {
		return next, control.Refuse(http.StatusUnprocessableEntity, err.Error())
	}
	control.Did(ctx, "upgraded the proxy")
	return next, nil
}

// An OverrideRequest sets or clears overrides, as the director's does. Its virtual_server is the name of a pool.
type OverrideRequest struct {
	status.ServerQuery
	Disabled *bool     `json:"disabled,omitempty"`
	Weight   *int32    `json:"weight,omitempty"`
	Clear    bool      `json:"clear,omitempty"` // first remove the server's existing override
	Reason   string    `json:"reason,omitempty"`
	Until    time.Time `json:"until,omitzero"` // when the override expires
}

func (p *Proxy) putOverride(ctx context.Context, r OverrideRequest) ([]status.ServerID, error) {
	if r.Weight != nil && (*r.Weight < 0 || *r.Weight > 65535) {
		return nil, control.Invalid("weight", "weight %d: expected 0 to 65535", *r.Weight)
	}

	p.changing.Lock()
	defer p.changing.Unlock()

	if p.ended {
		return nil, errEnded
	}

	var result status.Override
	servers, err := p.pools.Override(r.ServerQuery, causeOf(ctx), func(o status.Override) status.Override {
		if r.Clear {
			o = status.Override{}
		}
		if r.Disabled != nil {
			o.Disabled = *r.Disabled
		}
		if r.Weight != nil {
			o.Weight = r.Weight
		}

		o.Until = r.Until
		result = o
		return o
	}, p.saveOverrides)
	if err == nil {
		control.Did(ctx, "set %s to %s", r.RealServer, cmp.Or(result.Text(), "as configured"))
	}

	return servers, err
}
